/**
 * Small keys on their way into a database, some dozens at a time.
 *
 * Storing a key means to look whether it is there, which waits for two or three loads from memory, one
 * after the other. If many keys are looked for at once those loads overlap: so keys and values are
 * gathered here, the dict is warmed for all of them (see Dict.warm), and only then they are stored. It
 * takes a second copy of some bytes and saves about a fifth of a load's time.
 */
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import type { Database } from '../../keyspace/database.js';
import { stringKind } from '../../keyspace/database.js';
import { isString } from '../../keyspace/kinds.js';

const ENTRIES_MAX = 64;
const BYTES_MAX = 32 * 1024;
/** A key with its value of more than this is stored at once. */
export const BATCHED_MAX_BYTES = 1024;
/** Instead of a clock: the one that new keys get. */
export const FRESH_CLOCK = -1;

export class EntryBatch {
  /** How many are gathered. */
  count = 0;
  private readonly bytes = new Uint8Array(BYTES_MAX);
  private used = 0;
  private readonly hashes = new Int32Array(ENTRIES_MAX);
  private readonly kinds = new Uint8Array(ENTRIES_MAX);
  private readonly offs = new Int32Array(ENTRIES_MAX);
  private readonly keyLens = new Int32Array(ENTRIES_MAX);
  private readonly valueLens = new Int32Array(ENTRIES_MAX);
  private readonly clocks = new Int32Array(ENTRIES_MAX);
  /** Unix ms; NaN: none. */
  private readonly expiries = new Float64Array(ENTRIES_MAX);

  /** Whether there is room for no more. */
  get isFull(): boolean {
    return this.count === ENTRIES_MAX || this.used + BATCHED_MAX_BYTES > BYTES_MAX;
  }

  /**
   * Gathers a key with a value that is no object, BATCHED_MAX_BYTES together at most.
   * @param expiry NaN: none @param clock the key's access clock, or FRESH_CLOCK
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
   * Stores what was gathered.
   * @param replaces whether keys that are there already are removed first
   * @returns the first key that is there already, if it must not be
   */
  flush(db: Database, replaces: boolean): Buffer | undefined {
    const { bytes, count, hashes, keyLens, offs } = this;
    const { dict } = db;
    this.count = 0;
    this.used = 0;
    dict.prefetch(hashes, count);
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
