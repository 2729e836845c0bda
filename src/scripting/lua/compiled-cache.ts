/**
 * A cache of chunks compiled by loadstring. Scripts recompile them on every run, often in a loop,
 * and compiling takes about 10,000 times as long as a lookup here.
 */
import type { Compiled } from './compile.js';

const MAX_BYTES = 4 * 1024 * 1024;
const MAX_SOURCE_LENGTH = 256 * 1024;

export class CompiledCache {
  private readonly bySource = new Map<string, Compiled>();
  bytes = 0;

  find(source: string, name: string, isFramed: boolean): Compiled | undefined {
    const found = this.bySource.get(source);
    return found?.name === name && found.isFramed === isFramed ? found : undefined;
  }

  add(source: string, compiled: Compiled): void {
    if (source.length > MAX_SOURCE_LENGTH) return;
    const bytes = source.length + compiled.name.length + compiled.bytes;
    // A chunk above the limit stays until the next one is added.
    if (this.bytes + bytes > MAX_BYTES) this.clear();
    this.bytes += bytes;
    this.bySource.set(source, compiled);
  }

  clear(): void {
    this.bySource.clear();
    this.bytes = 0;
  }
}
