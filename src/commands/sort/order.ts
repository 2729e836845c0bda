/**
 * SORT's ordering: numeric or, with ALPHA, by bytes. The sort key is the element itself or the
 * value that BY looks up for it.
 *
 * If BY finds no value, the key is 0, or with ALPHA sorts first. Numeric ties are broken by the
 * elements' bytes. Equal strings keep their input order, unless LIMIT causes a partial sort. For a
 * reply, strings are compared up to their first NUL, like C's strcoll in the C locale; for STORE
 * they are compared whole.
 */

import { compareBytes } from '../../datastructs/memory/move-bytes.js';
import { type Compare, partialSort } from '../../datastructs/partial-sort.js';
import { sortByWeight } from '../../datastructs/weight-sort.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { untilNul } from '../../text/c-string.js';
import { parseDouble } from '../../text/double.js';
import { ByteTable } from './byte-table.js';
import { Pattern } from './pattern.js';

export interface SortOrder {
  /** Argument index of BY's pattern, or 0 to sort by the elements themselves. */
  readonly by: number;
  readonly alpha: boolean;
  readonly descending: boolean;
  /** Whether the result is stored. */
  readonly stored: boolean;
}

const NOT_NUMERIC = new ReplyError("ERR One or more scores can't be converted into double");
const LEADING_BLANKS = /^[ \t\n\v\f\r]+/;
/** The string index of an element for which BY finds no value. */
const MISSING = -1;
/** A double holds this many bytes exactly. */
const PREFIX_BYTES = 6;

/**
 * The indexes of the elements, sorted at least from position `first` to `last`.
 * @throws ReplyError if a sort key is not a number
 */
export function sortedOrder(
  call: Call,
  elements: ByteTable,
  order: SortOrder,
  first: number,
  last: number,
): ArrayLike<number> {
  const weight = order.alpha ? undefined : weights(call, elements, order.by);
  const ascending =
    weight === undefined ? compareTexts(call, elements, order) : compareNumbers(elements, weight);
  const compare: Compare<number> = order.descending ? (a, b) => -ascending(a, b) : ascending;
  const isWhole = first === 0 && last === elements.count - 1;
  if (weight !== undefined && isWhole) {
    // Elements that compare as equal are the same bytes.
    const rising = sortByWeight(weight, elements.count, ascending);
    return order.descending ? rising.subarray(0, elements.count).reverse() : rising;
  }
  if (order.alpha && order.by === 0) {
    return sortByWeight(prefixWeights(elements, order.descending), elements.count, compare);
  }
  const numbers: number[] = [];
  for (let i = 0; i < elements.count; i++) numbers.push(i);
  // Redis keeps the input order of equal strings unless both BY and LIMIT are given.
  if (isWhole) numbers.sort(compare);
  else partialSort(numbers, compare, first, last);
  return numbers;
}

/** The first bytes of each string, up to a NUL, as a number. That decides most comparisons. */
function prefixWeights({ buf, offs, lens }: ByteTable, descending: boolean): number[] {
  return offs.map((off, n) => {
    let prefix = 0;
    for (let i = 0, byte = 1; i < PREFIX_BYTES; i++) {
      byte = byte !== 0 && i < lens[n]! ? buf[off + i]! : 0;
      prefix = prefix * 256 + byte;
    }
    return descending ? -prefix : prefix;
  });
}

function compareNumbers(elements: ByteTable, weight: readonly number[]): Compare<number> {
  const { buf, offs, lens } = elements;
  return (a, b) => {
    const x = weight[a]!;
    const y = weight[b]!;
    if (x > y) return 1;
    if (x < y) return -1;
    return compareBytes(buf, offs[a]!, lens[a]!, buf, offs[b]!, lens[b]!);
  };
}

function compareTexts(call: Call, elements: ByteTable, order: SortOrder): Compare<number> {
  if (order.by === 0) return compareIn(elements, order);
  const texts = new ByteTable();
  const textOf = namedTexts(call, elements, order.by, texts);
  const compare = compareIn(texts, order);
  return (a, b) => {
    const x = textOf[a]!;
    const y = textOf[b]!;
    if (x !== MISSING && y !== MISSING) return compare(x, y);
    if (x === y) return 0;
    return x === MISSING ? -1 : 1;
  };
}

function compareIn(texts: ByteTable, { stored }: SortOrder): Compare<number> {
  const { buf, offs } = texts;
  const lens = stored ? texts.lens : texts.textLengths();
  return (a, b) => compareBytes(buf, offs[a]!, lens[a]!, buf, offs[b]!, lens[b]!);
}

/** Collects each element's BY value in `texts`. @returns per element its index there, or MISSING */
function namedTexts(call: Call, elements: ByteTable, by: number, texts: ByteTable): Int32Array {
  const pattern = new Pattern(call.args.view(by));
  const numbers = new Int32Array(elements.count).fill(MISSING);
  for (let i = 0; i < elements.count; i++) {
    if (!pattern.lookup(call, elements.buf, elements.offs[i]!, elements.lens[i]!)) continue;
    numbers[i] = texts.add(pattern.buf, pattern.off, pattern.len);
  }
  return numbers;
}

/** The numeric sort key of each element. */
function weights(call: Call, elements: ByteTable, by: number): number[] {
  const { buf, offs, lens, count } = elements;
  const numbers = new Array<number>(count);
  const pattern = by === 0 ? undefined : new Pattern(call.args.view(by));
  for (let i = 0; i < count; i++) {
    if (pattern === undefined) numbers[i] = weight(call, buf, offs[i]!, lens[i]!);
    else if (pattern.lookup(call, buf, offs[i]!, lens[i]!)) {
      numbers[i] = weight(call, pattern.buf, pattern.off, pattern.len);
    } else numbers[i] = 0;
  }
  return numbers;
}

/** Parses a number like C's strtod: leading whitespace is allowed, and the empty string is 0. */
function weight(call: Call, buf: Uint8Array, off: number, len: number): number {
  const plain = parseDouble(buf, off, len);
  if (!Number.isNaN(plain)) return plain;
  if (call.follows.strictSortWeights) throw NOT_NUMERIC;
  const text = untilNul(Buffer.from(buf.buffer, buf.byteOffset + off, len).toString('latin1'));
  if (text === '') return 0;
  const trimmed = Buffer.from(text.replace(LEADING_BLANKS, ''), 'latin1');
  const value = parseDouble(trimmed, 0, trimmed.length);
  if (Number.isNaN(value)) throw NOT_NUMERIC;
  return value;
}
