/**
 * The exact length of one database's plain strings that compression has yet to try. It exists only
 * while `value-compression` is on, and the database reports each value that comes or goes.
 *
 * The keys that the database had before are counted in steps, in the order of their entries. Until
 * then, changes to them are ignored.
 */
import type { Dict } from '../../datastructs/dict.js';
import { INCOMPRESSIBLE, KIND_MASK, Kind } from '../kinds.js';

const COUNTED_AT_ONCE = 512;
const MIN_BYTES = 128;
/** Reading a compressed string of this length takes about 2 ms. */
export const MAX_BYTES = 1024 * 1024;

export function isWorthTrying(length: number): boolean {
  return length >= MIN_BYTES && length <= MAX_BYTES;
}

interface Strings {
  readonly dict: Dict;
  buf: Uint8Array;
  off: number;
  len: number;
  stringLength(e: number): number;
}

export class PlainStrings {
  bytes = 0;
  /** The entries below this one are counted. */
  private countedTo = 1;

  constructor(private readonly db: Strings) {
    this.countMore();
  }

  get isComplete(): boolean {
    return this.countedTo === Number.POSITIVE_INFINITY;
  }

  /** Counts some of the entries that existed before. */
  countMore(): void {
    const { dict } = this.db;
    const end = Math.min(this.countedTo + COUNTED_AT_ONCE, dict.entryTop);
    for (let e = this.countedTo; e < end; e++) if (dict.isUsed(e)) this.bytes += this.bytesOf(e);
    this.countedTo = end < dict.entryTop ? end : Number.POSITIVE_INFINITY;
  }

  /** Must be called with -1 before a value goes or changes, and with 1 for the new one. */
  count(e: number, sign: 1 | -1): void {
    if (e < this.countedTo) this.bytes += sign * this.bytesOf(e);
  }

  /** Must be called after an entry has moved to a lower number. */
  renumbered(from: number, to: number): void {
    if (from >= this.countedTo) this.count(to, 1);
  }

  /** @returns 0 unless the entry is such a string */
  private bytesOf(e: number): number {
    const { db } = this;
    const kind = db.dict.meta(e) & (KIND_MASK | INCOMPRESSIBLE);
    if (kind !== Kind.StringRaw && kind !== Kind.StringLarge) return 0;
    // The running command may have another value open.
    const { buf, len, off } = db;
    const length = db.stringLength(e);
    db.buf = buf;
    db.off = off;
    db.len = len;
    return isWorthTrying(length) ? length : 0;
  }
}
