/** Compile-time analysis of table constructors. */
import { type Expression, isMulti, type TableNode } from '../syntax/tree.js';

/** Constructor items stored per batch: PUC Lua's LFIELDS_PER_FLUSH. */
export const ITEMS_PER_FLUSH = 50;
/** A constructor with more fields is not compiled as a record, but field by field. */
const MAX_RECORD = 30;

/** The keys of a record: a constructor with only distinct constant string keys. */
export function recordKeys({ items }: TableNode): string[] | undefined {
  if (items.length > MAX_RECORD) return undefined;
  const keys: string[] = [];
  for (const { key } of items) {
    if (key?.kind !== 'string' || keys.includes(key.value)) return undefined;
    keys.push(key.value);
  }
  return keys;
}

export interface TableLayout {
  readonly arraySize: number;
  readonly hashSize: number;
  /** The last item, if it expands to any number of values. */
  readonly tail: Expression | undefined;
}

/** The initial sizes of a table with at least one item. */
export function tableLayout({ items }: TableNode): TableLayout {
  const last = items[items.length - 1];
  const tail = last.key === undefined && isMulti(last.value) ? last.value : undefined;
  const positional = items.filter((item) => item.key === undefined).length;
  const arraySize = floatingByte(tail === undefined ? positional : positional - 1);
  return { arraySize, hashSize: floatingByte(items.length - positional), tail };
}

/** Rounds a size up as PUC Lua's NEWTABLE does: a "floating point byte" (luaO_int2fb). */
function floatingByte(size: number): number {
  let mantissa = size;
  let exponent = 0;
  while (mantissa >= 16) {
    mantissa = (mantissa + 1) >> 1;
    exponent++;
  }
  return mantissa * 2 ** exponent;
}
