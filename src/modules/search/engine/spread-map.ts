/**
 * A map that is sharded into 256 Maps. A single Map rehashes in one step, which blocks for tens of
 * milliseconds at a million keys.
 */

const PARTS = 256;
/** The shard is chosen by a hash of this many characters at the end of the key. */
const TAIL = 32;

function partOf(key: string): number {
  let hash = 0;
  for (let i = Math.max(0, key.length - TAIL); i < key.length; i++)
    hash = (hash * 31 + key.charCodeAt(i)) % PARTS;
  return hash;
}

export class SpreadMap<T> {
  size = 0;
  private readonly parts: (Map<string, T> | undefined)[] = [];

  get(key: string): T | undefined {
    return this.parts[partOf(key)]?.get(key);
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  set(key: string, value: T): void {
    const part = (this.parts[partOf(key)] ??= new Map());
    const before = part.size;
    this.size += part.set(key, value).size - before;
  }

  delete(key: string): void {
    if (this.parts[partOf(key)]?.delete(key)) this.size--;
  }

  *keys(): Generator<string> {
    for (const part of this.parts) yield* part?.keys() ?? [];
  }

  *values(): Generator<T> {
    for (const part of this.parts) yield* part?.values() ?? [];
  }
}
