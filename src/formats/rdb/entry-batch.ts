/**
 * Inserts small keys into a database in batches while loading.
 *
 * Each insert first looks the key up, which takes two or three dependent cache misses. Prefetching
 * a batch (dict-prefetch.ts) lets those misses overlap. This costs an extra copy of the bytes,
 * and saves about a fifth of the load time.
 */
import { prefetch } from '../../datastructs/dict-prefetch.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { withView } from '../../datastructs/memory/views.js';
import type { Database } from '../../keyspace/database.js';
import { stringKind } from '../../keyspace/database.js';
import { isString } from '../../keyspace/kinds.js';

const ENTRIES_MAX = 64;
const BYTES_MAX = 32 * 1024;
/** A key and value larger than this together are not batched. */
export const BATCHED_MAX_BYTES = 1024;
/** In place of an access clock: use the default for new keys. */
export const FRESH_CLOCK = -1;

export class EntryBatch {
  /** Number of keys in the batch. */
  count = 0;
  private readonly bytes = withView(new Uint8Array(BYTES_MAX));
  private used = 0;
  private readonly hashes = new Int32Array(ENTRIES_MAX);
  private readonly kinds = new Uint8Array(ENTRIES_MAX);
  private readonly offs = new Int32Array(ENTRIES_MAX);
  private readonly keyLens = new Int32Array(ENTRIES_MAX);
  private readonly valueLens = new Int32Array(ENTRIES_MAX);
  private readonly clocks = new Int32Array(ENTRIES_MAX);
  /** Expiry times in Unix ms; NaN for none. */
  private readonly expiries = new Float64Array(ENTRIES_MAX);

  /** Whether the batch must be flushed before the next `add`. */
  get isFull(): boolean {
    return this.count === ENTRIES_MAX || this.used + BATCHED_MAX_BYTES > BYTES_MAX;
  }

  /**
   * Adds a key with a non-object value, at most BATCHED_MAX_BYTES together.
   * @param expiry NaN for none
   * @param clock the key's access clock, or FRESH_CLOCK
   */
  add(
    key: Uint8Array,
    keyOff: number,
    keyLen: number,
    hash: number,
    kind: number,
    value: Uint8Array,
    off: number,
    len: number,
    expiry: number,
    clock: number,
  ): void {
    const { bytes, count, used } = this;
    copyBytes(key, keyOff, keyLen, bytes, used);
    copyBytes(value, off, len, bytes, used + keyLen);
    this.hashes[count] = hash;
    this.kinds[count] = kind;
    this.offs[count] = used;
    this.keyLens[count] = keyLen;
    this.valueLens[count] = len;
    this.clocks[count] = clock;
    this.expiries[count] = expiry;
    this.used = used + keyLen + len;
    this.count = count + 1;
  }

  /**
   * Inserts the batch into `db`.
   * @param replaces whether existing keys are replaced
   * @returns the first duplicate key, if `replaces` is false
   */
  flush(db: Database, replaces: boolean): Buffer | undefined {
    const { bytes, count, hashes, keyLens, offs } = this;
    const { dict } = db;
    this.count = 0;
    this.used = 0;
    prefetch(dict, hashes, count);
    for (let i = 0; i < count; i++) {
      const existing = dict.find(bytes, offs[i]!, keyLens[i]!, hashes[i]!);
      if (existing !== 0) {
        if (!replaces) return Buffer.from(bytes.subarray(offs[i]!, offs[i]! + keyLens[i]!));
        db.remove(existing);
      }
      this.store(db, i);
    }
    return undefined;
  }

  private store(db: Database, i: number): void {
    const { bytes } = this;
    const off = this.offs[i]!;
    const keyLen = this.keyLens[i]!;
    const len = this.valueLens[i]!;
    const hash = this.hashes[i]!;
    const value = off + keyLen;
    let kind = this.kinds[i]!;
    if (isString(kind)) kind = stringKind(bytes, value, len);
    const expiry = this.expiries[i]!;
    const e = Number.isNaN(expiry)
      ? db.addRaw(bytes, off, keyLen, hash, kind, bytes, value, len)
      : db.addVolatile(bytes, off, keyLen, hash, kind, bytes, value, len, expiry);
    if (this.clocks[i] !== FRESH_CLOCK) db.setClock(e, this.clocks[i]!);
  }
}
