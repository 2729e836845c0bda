/**
 * Maps the keys of a dict to their slots. V8's Map doubles in a single step, which blocks for about
 * 100 ms with a few million keys. Above WHOLE_MAX keys, strings and numbers are therefore sharded
 * over PARTS maps that grow independently.
 */
import { isLongKey, LongKeys } from '../datastructs/long-keys.js';

const WHOLE_MAX = 1 << 13;
const PARTS = 64;
/** The number of trailing characters that select the shard: numbered keys differ at the end. */
const LOOKED_AT = 6;

export class KeyIndex {
  /** All keys; after sharding, only those that are neither short strings nor numbers. */
  private whole = new Map<unknown, number>();
  private parts: Map<unknown, number>[] | undefined = undefined;
  private long: LongKeys | undefined = undefined;

  get(key: unknown): number | undefined {
    if (isLongKey(key)) return this.whole.get(this.long?.find(key));
    return this.parts === undefined ? this.whole.get(key) : this.mapOf(key).get(key);
  }

  set(key: unknown, slot: number): void {
    if (isLongKey(key)) this.whole.set((this.long ??= new LongKeys()).add(key), slot);
    else this.mapOf(key).set(key, slot);
    if (this.parts === undefined && this.whole.size > WHOLE_MAX) this.split();
  }

  delete(key: unknown): void {
    if (isLongKey(key)) this.whole.delete(this.long?.remove(key));
    else this.mapOf(key).delete(key);
  }

  private mapOf(key: unknown): Map<unknown, number> {
    const { parts } = this;
    if (parts === undefined) return this.whole;
    if (typeof key === 'string') return parts[partOf(key)];
    return typeof key === 'number' ? parts[(key | 0) & (PARTS - 1)] : this.whole;
  }

  private split(): void {
    const all = this.whole;
    this.whole = new Map();
    this.parts = Array.from({ length: PARTS }, () => new Map<unknown, number>());
    for (const [key, slot] of all) this.mapOf(key).set(key, slot);
  }
}

function partOf(key: string): number {
  const { length } = key;
  let hash = length;
  for (let i = Math.max(0, length - LOOKED_AT); i < length; i++) {
    hash = (hash * 31 + key.charCodeAt(i)) | 0;
  }
  return (hash ^ (hash >>> 6)) & (PARTS - 1);
}
