/**
 * A cache of chunks compiled by loadstring. Scripts recompile them on every run, often in a loop,
 * and compiling takes about 10,000 times as long as a lookup here.
 */
import type { Compiled } from './compile.js';

/** The limit on cached source in characters, both in total and for one chunk. */
const MAX_SOURCE = 256 * 1024;
const MAX_CHUNKS = 200;

export class CompiledCache {
  private readonly bySource = new Map<string, Compiled>();
  private size = 0;

  find(source: string, name: string, isFramed: boolean): Compiled | undefined {
    const found = this.bySource.get(source);
    return found?.name === name && found.isFramed === isFramed ? found : undefined;
  }

  add(source: string, compiled: Compiled): void {
    if (source.length > MAX_SOURCE) return;
    if (this.size + source.length > MAX_SOURCE || this.bySource.size >= MAX_CHUNKS) {
      this.bySource.clear();
      this.size = 0;
    }
    if (!this.bySource.has(source)) this.size += source.length;
    this.bySource.set(source, compiled);
  }
}
