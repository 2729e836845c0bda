/** Compile-time analysis of table constructors. */
import type { TableNode } from '../syntax/tree.js';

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

/** Rounds a size up as PUC Lua's NEWTABLE does: a "floating point byte" (luaO_int2fb). */
export function floatingByte(size: number): number {
  let mantissa = size;
  let exponent = 0;
  while (mantissa >= 16) {
    mantissa = (mantissa + 1) >> 1;
    exponent++;
  }
  return mantissa * 2 ** exponent;
}
