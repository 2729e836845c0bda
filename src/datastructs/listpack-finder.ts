/**
 * Finds members in the listpack of a hash or set, for the duration of one command.
 *
 * A linear search for each of many members would be quadratic. After `expect`, the members that a
 * search passes are therefore entered into a chained hash table, and the next search that misses
 * there continues where the last one stopped. The hash is weak, since colliding members only make
 * the search linear again.
 *
 * Appending to the listpack needs no notice. Other changes need `shift`, `removed` or `reset`.
 */
import { parseInteger } from '../text/int64.js';
import { elementBytes, LISTPACK_HEADER_BYTES, type Listpack } from './listpack.js';

/** With fewer lookups or members, linear searches are faster. */
const MIN_LOOKUPS = 8;
const MIN_MEMBERS = 12;
/** Further members are searched linearly. */
export const INDEXED_MAX_MEMBERS = 1024;
const BUCKET_BITS = 8;
const BUCKETS = 1 << BUCKET_BITS;
/** Only the end of a string is hashed. */
const HASHED_BYTES = 8;

/** The words of an entry. */
const POSITION = 0;
const HASH = 1;
const NEXT = 2;
const ENTRY_WORDS = 3;
const TABLE_WORDS = BUCKETS + INDEXED_MAX_MEMBERS * ENTRY_WORDS;
/** The hash of a removed member. Real hashes are odd. */
const REMOVED = 0;
const NO_TABLE = new Int32Array(0);

export function newFinderTable(): Int32Array<ArrayBuffer> {
  return new Int32Array(TABLE_WORDS);
}

export class ListpackFinder {
  /** The buckets, then the entries in the listpack's order. A link is an offset; 0 ends a chain. */
  private table = NO_TABLE;
  /** The offset of the next entry; 0 while the table is not in use. */
  private top = 0;
  /** The position of the first member that has no entry. */
  private scanned = 0;

  constructor(private readonly pack: Listpack) {}

  /** Returns to linear searches. */
  reset(): void {
    this.top = 0;
  }

  /**
   * Prepares for this many calls of `find`.
   * @param table for a short-lived finder, from `newFinderTable`. No other finder may be using it.
   */
  expect(lookups: number, table = this.table): void {
    if (lookups < MIN_LOOKUPS || this.top !== 0) return;
    this.table = table === NO_TABLE ? newFinderTable() : table;
    this.table.fill(0, 0, BUCKETS);
    this.top = BUCKETS;
    this.scanned = LISTPACK_HEADER_BYTES;
  }

  /**
   * @param stride elements per member, of which the first is compared
   * @returns the position of the first member with these bytes, 0 if there is none
   */
  find(bytes: Uint8Array, off: number, len: number, stride: number): number {
    const { pack } = this;
    if (this.top === 0 || pack.count < MIN_MEMBERS * stride) {
      return pack.find(pack.first(), bytes, off, len, stride - 1);
    }
    const n = parseInteger(bytes, off, len);
    const hash = Number.isNaN(n) ? hashOfString(bytes, off, len) : mix(n);
    return this.lookUp(hash, n, bytes, off, len) || this.scan(hash, n, bytes, off, len, stride);
  }

  /** Reports that the member at `p` has grown by `bytes`, which may be negative. */
  shift(p: number, bytes: number): void {
    if (this.top !== 0 && p < this.scanned) this.shiftAfter(p, bytes);
  }

  /** Reports the removal of the member at `p`, which took `bytes`. */
  removed(p: number, bytes: number): void {
    if (this.top !== 0 && p < this.scanned) this.table[this.shiftAfter(p, -bytes) + HASH] = REMOVED;
  }

  /** @returns the entry of the member at `p` */
  private shiftAfter(p: number, bytes: number): number {
    const { table } = this;
    let e = this.top - ENTRY_WORDS;
    for (; table[e + POSITION]! > p; e -= ENTRY_WORDS) table[e + POSITION]! += bytes;
    this.scanned += bytes;
    return e;
  }

  private lookUp(hash: number, n: number, bytes: Uint8Array, off: number, len: number): number {
    const { pack, table } = this;
    let found = 0;
    // RESTORE may have accepted duplicates. The first of them is the last in its chain.
    for (let e = table[bucketOf(hash)]!; e !== 0; e = table[e + NEXT]!) {
      const p = table[e + POSITION]!;
      if (table[e + HASH] === hash && pack.matches(p, n, bytes, off, len)) found = p;
    }
    return found;
  }

  private scan(
    hash: number,
    n: number,
    bytes: Uint8Array,
    off: number,
    len: number,
    stride: number,
  ): number {
    const { pack, table } = this;
    const { buf, off: base, len: size } = pack.range;
    while (this.scanned < size - 1) {
      const { scanned: p, top: e } = this;
      if (e === TABLE_WORDS) return pack.find(p, bytes, off, len, stride - 1);
      const own = hashAt(pack, p);
      table[e + POSITION] = p;
      table[e + HASH] = own;
      table[e + NEXT] = table[bucketOf(own)]!;
      table[bucketOf(own)] = e;
      this.top = e + ENTRY_WORDS;
      let at = base + p;
      for (let i = 0; i < stride; i++) at += elementBytes(buf, at);
      this.scanned = at - base;
      if (own === hash && pack.matches(p, n, bytes, off, len)) return p;
    }
    return 0;
  }
}

function hashAt(pack: Listpack, p: number): number {
  if (pack.isInteger(p)) return mix(pack.integer(p));
  pack.read(p);
  return hashOfString(pack.buf, pack.off, pack.len);
}

function hashOfString(bytes: Uint8Array, off: number, len: number): number {
  const end = off + len;
  let sum = len;
  for (let i = Math.max(off, end - HASHED_BYTES); i < end; i++) {
    sum = (Math.imul(sum, 31) + bytes[i]!) | 0;
  }
  return mix(sum);
}

/** Fibonacci hashing of the lower 32 bits. */
function mix(n: number): number {
  return Math.imul(n, 0x9e3779b1) | 1;
}

function bucketOf(hash: number): number {
  return hash >>> (32 - BUCKET_BITS);
}
