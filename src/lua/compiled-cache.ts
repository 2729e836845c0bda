/**
 * A cache of chunks compiled by loadstring. Scripts recompile them on every run, often in a loop,
 * and compiling takes about 10,000 times as long as a lookup here.
 */
import { CappedCache } from '../platform/capped-cache.js';
import type { Compiled } from './compile.js';

const MAX_BYTES = 4 * 1024 * 1024;
const MAX_SOURCE_LENGTH = 256 * 1024;

export class CompiledCache {
  private readonly bySource = new CappedCache<string, Compiled>(
    MAX_BYTES,
    (source, { bytes, name }) => source.length + name.length + bytes,
  );

  get bytes(): number {
    return this.bySource.weight;
  }

  find(source: string, name: string, isFramed: boolean): Compiled | undefined {
    const found = this.bySource.get(source);
    return found?.name === name && found.isFramed === isFramed ? found : undefined;
  }

  add(source: string, compiled: Compiled): void {
    if (source.length <= MAX_SOURCE_LENGTH) this.bySource.offer(source, compiled);
  }

  clear(): void {
    this.bySource.clear();
  }
}
