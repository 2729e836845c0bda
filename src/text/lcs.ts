/**
 * The longest common subsequence of two byte strings, for the LCS command.
 *
 * The textbook algorithm is dynamic programming: L(i, j) is the length for the first i bytes of a
 * and the first j bytes of b. A cell is its upper-left neighbour plus 1 if the two bytes are equal,
 * or else the greater of its upper and left neighbours. Redis fills this table with 4 bytes per
 * cell.
 *
 * Down a column, from L(i - 1, j) to L(i, j), the value grows by 0 or 1. One bit per cell is
 * therefore enough, and 32 cells fit in a word:
 *
 *     column j of L   0 0 1 1 2          bit set: no growth there
 *     its bits          1 0 1 0          L(i, j) = zero bits among the first i
 *
 * A whole word of the next column takes three operations (H. Hyyrö, "Bit-parallel LCS-length
 * computation revisited", 2004). With M as the set of positions in a that hold b's next byte:
 *
 *     U = V & M        V' = (V + U) | (V - U)
 *
 * The addition carries from word to word. This takes 1/32 of the time and memory of the full table.
 *
 * If there are several longest subsequences, the result depends on how the traceback breaks ties.
 * As in Redis, it shortens b unless only shortening a preserves the length.
 *
 * The behaviour, including the memory limit, is that of lcsCommand in Redis's t_string.c.
 */
import { popCount } from './pop-count.js';

/** A run of bytes common to both strings. The start and end positions are inclusive. */
export interface LcsMatch {
  readonly aStart: number;
  readonly aEnd: number;
  readonly bStart: number;
  readonly bEnd: number;
  /** Length of the run in bytes. */
  readonly length: number;
}

export interface Lcs {
  /** Length of the subsequence in bytes. */
  readonly length: number;
  /** The subsequence. */
  readonly bytes: Uint8Array;
  /** The runs that make up the subsequence, last first. */
  readonly matches: readonly LcsMatch[];
}

/** A faster way to compute the columns (datastructs/simd/lcs.ts). They may be padded with a word. */
export interface FastColumns {
  /** The greatest length of `a`, which must not be empty. */
  readonly maxLength: number;
  /** @returns the last column, valid until the next call */
  last(a: Uint8Array, b: Uint8Array): Uint32Array;
  all(a: Uint8Array, b: Uint8Array): Uint32Array;
}

/** Redis rejects strings of this length or more with "String too long for LCS". */
export const LCS_MAX_STRING_LENGTH = 2 ** 32 - 2;

const CELL_BYTES = 4;

/**
 * The size in bytes of Redis's table for strings of these lengths. If it exceeds
 * proto-max-bulk-len, LCS fails with "Insufficient memory, transient memory for LCS exceeds
 * proto-max-bulk-len". respd never uses more memory than that, and 1/16 of it for long strings.
 */
export function lcsTableBytes(aLength: number, bLength: number): number {
  return (aLength + 1) * (bLength + 1) * CELL_BYTES;
}

/**
 * The length of the longest common subsequence in bytes.
 *
 * @param limitBytes proto-max-bulk-len
 * @returns undefined if the table would exceed the limit
 */
export function lcsLength(
  a: Uint8Array,
  b: Uint8Array,
  limitBytes: number,
  fast?: FastColumns,
): number | undefined {
  if (lcsTableBytes(a.length, b.length) > limitBytes) return undefined;
  if (fast && a.length <= fast.maxLength) return zeroBits(fast.last(a, b), 0, a.length);
  const positions = new Positions(a, b);
  const column = new Uint32Array(positions.words).fill(0xffffffff);
  for (let j = 0; j < b.length; j++) nextColumn(column, 0, column, 0, positions, b[j]!);
  return zeroBits(column, 0, a.length);
}

/**
 * The longest common subsequence and where it lies in both strings.
 *
 * @param limitBytes proto-max-bulk-len
 * @returns undefined if the table would exceed the limit
 */
export function longestCommonSubsequence(
  a: Uint8Array,
  b: Uint8Array,
  limitBytes: number,
  fast?: FastColumns,
): Lcs | undefined {
  if (lcsTableBytes(a.length, b.length) > limitBytes) return undefined;
  const columns = fast && a.length <= fast.maxLength ? fast.all(a, b) : allColumns(a, b);
  return walkBack(a, b, columns, columns.length / (b.length + 1));
}

function allColumns(a: Uint8Array, b: Uint8Array): Uint32Array {
  const positions = new Positions(a, b);
  const words = positions.words;
  const columns = new Uint32Array(words * (b.length + 1)).fill(0xffffffff, 0, words);
  for (let j = 0; j < b.length; j++) {
    nextColumn(columns, j * words, columns, (j + 1) * words, positions, b[j]!);
  }
  return columns;
}

/** For each byte of b, the bit set of its positions in a. */
class Positions {
  /** Words of one bit set. */
  readonly words: number;
  readonly sets: Uint32Array;
  /** The offset of each byte's set in `sets`. Unused for bytes that do not occur in b. */
  readonly offsets = new Uint32Array(256);

  constructor(a: Uint8Array, b: Uint8Array) {
    this.words = (a.length + 31) >>> 5;
    const wanted = [...new Set(b)];
    this.sets = new Uint32Array(this.words * wanted.length);
    const isWanted = new Uint8Array(256);
    wanted.forEach((byte, index) => {
      isWanted[byte] = 1;
      this.offsets[byte] = index * this.words;
    });
    for (let i = 0; i < a.length; i++) {
      const byte = a[i]!;
      if (isWanted[byte] === 1) this.sets[this.offsets[byte]! + (i >>> 5)]! |= 1 << (i & 31);
    }
  }
}

/** Computes the column that follows the one at `from` in `source`, for b's next byte. */
function nextColumn(
  source: Uint32Array,
  from: number,
  target: Uint32Array,
  to: number,
  positions: Positions,
  byte: number,
): void {
  const { sets, words } = positions;
  const set = positions.offsets[byte]!;
  let carry = 0;
  for (let w = 0; w < words; w++) {
    const v = source[from + w]!;
    const u = (v & sets[set + w]!) >>> 0;
    const sum = v + u + carry;
    carry = sum > 0xffffffff ? 1 : 0;
    target[to + w] = sum | (v - u);
  }
}

/** Zero bits among the first `count` bits from word `from` on: L(count, j) of that column. */
function zeroBits(bits: Uint32Array, from: number, count: number): number {
  const whole = count >>> 5;
  let ones = 0;
  for (let w = 0; w < whole; w++) ones += popCount(bits[from + w]!);
  const rest = count & 31;
  if (rest > 0) ones += popCount(bits[from + whole]! & ((1 << rest) - 1));
  return count - ones;
}

/** Whether L(i, j) = L(i - 1, j) + 1, for the column at `from`. */
function growth(columns: Uint32Array, from: number, i: number): number {
  return (~columns[from + ((i - 1) >>> 5)]! >>> ((i - 1) & 31)) & 1;
}

/** The traceback: follows one longest subsequence from the end of the table to its start. */
function walkBack(a: Uint8Array, b: Uint8Array, columns: Uint32Array, words: number): Lcs {
  const length = zeroBits(columns, b.length * words, a.length);
  const bytes = new Uint8Array(length);
  const matches: LcsMatch[] = [];
  let i = a.length;
  let j = b.length;
  // Invariant: `left` equals L(i, j).
  let left = length;
  while (left > 0) {
    const aEnd = i - 1;
    while (i > 0 && j > 0 && a[i - 1] === b[j - 1]) {
      i--;
      j--;
      bytes[--left] = a[i]!;
    }
    if (i <= aEnd) {
      const run = aEnd - i + 1;
      matches.push({ aStart: i, aEnd, bStart: j, bEnd: j + run - 1, length: run });
    }
    if (left > 0) [i, j] = skipMismatches(a, b, columns, words, i, j, left);
  }
  return { length, bytes, matches };
}

/** Traces back from a cell whose bytes differ to the next cell whose bytes are equal. */
function skipMismatches(
  a: Uint8Array,
  b: Uint8Array,
  columns: Uint32Array,
  words: number,
  iFrom: number,
  jFrom: number,
  length: number,
): [number, number] {
  let i = iFrom;
  let j = jFrom;
  // `before` is L(i, j - 1). L(i, j) stays `length`, because every step preserves it.
  let before = zeroBits(columns, (j - 1) * words, i);
  while (a[i - 1] !== b[j - 1]) {
    const above = length - growth(columns, j * words, i);
    if (above > before) {
      before -= growth(columns, (j - 1) * words, i);
      i--;
    } else {
      j--;
      before = zeroBits(columns, (j - 1) * words, i);
    }
  }
  return [i, j];
}
