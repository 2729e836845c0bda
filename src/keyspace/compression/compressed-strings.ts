/**
 * The layout of a compressed string (Kind.StringCompressed), and the totals of those in one database. The form
 * exists only in memory, inline in the key's block:
 *
 *     [ length of the string: 3 bytes ] [ dictionary: 1 byte ] [ recent reads: 1 byte ] [ raw deflate ]
 */
import type { ZlibStream } from './deflate.js';

/** By dictionary. */
export type Inflaters = ReadonlyMap<number, ZlibStream>;

export const DICTIONARY_AT = 3;
export const READS_AT = 4;
export const HEADER_BYTES = 5;
/** Dictionary 0 stands for none. */
export const DICTIONARY_SLOTS = 8;

export function plainLength(buf: Uint8Array, off: number): number {
  return buf[off]! | (buf[off + 1]! << 8) | (buf[off + 2]! << 16);
}

export function writeHeader(buf: Buffer, length: number, dictionary: number): void {
  buf.writeUIntLE(length, 0, DICTIONARY_AT);
  buf[DICTIONARY_AT] = dictionary;
  buf[READS_AT] = 0;
}

export class CompressedStrings<D> {
  /** The number of strings that use each dictionary. */
  readonly counts: number[] = Array(DICTIONARY_SLOTS).fill(0);
  plainBytes = 0;
  storedBytes = 0;

  /**
   * @param inflate decompresses the value at `buf`, `off` and `len` of a database, to the start of a buffer
   * @param inflaters a flushed database that a snapshot still needs keeps those that it had
   */
  constructor(
    readonly inflate: (db: D, e: number, usesScratch: boolean) => Uint8Array,
    public inflaters: Inflaters,
  ) {}

  count(buf: Uint8Array, off: number, len: number, sign: 1 | -1): void {
    this.counts[buf[off + DICTIONARY_AT]!]! += sign;
    this.plainBytes += sign * plainLength(buf, off);
    this.storedBytes += sign * len;
  }
}
