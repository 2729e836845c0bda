/** The values of result properties, with their conversions and their order. */
import { parseDouble } from '../../text/double.js';
import { formatG } from '../../text/format-g.js';

export type Value = string | number | null | Value[] | Map<string, Value>;

const PLAIN_NUMBER = /^-?\d{1,20}(\.\d{1,20})?$/;

/** @returns NaN if the value is not numeric */
export function numberOf(value: Value | undefined): number {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return Number.NaN;
  return PLAIN_NUMBER.test(value)
    ? Number(value)
    : parseDouble(Buffer.from(value, 'latin1'), 0, value.length);
}

export function textOf(value: Value): string {
  if (typeof value === 'string') return value;
  if (value === null) return '(null)';
  if (typeof value !== 'number') return [...value.values()].map(textOf).join(',');
  if (Number.isSafeInteger(value)) return String(value);
  if (Number.isFinite(value)) return formatG(value, 12);
  return String(value).toLowerCase().replace('inity', '');
}

/** The approximate heap size of a value in a row. */
export function bytesOf(value: Value | undefined): number {
  let bytes = 48;
  if (typeof value === 'string') bytes += value.length;
  else if (typeof value === 'object')
    for (const item of value?.values() ?? []) bytes += bytesOf(item);
  return bytes;
}

/**
 * Compares numerically if one value is a number and the other parses as one, otherwise as strings.
 * Null is smallest.
 */
export function compareValues(a: Value, b: Value): number {
  if (a === b) return 0;
  if (a === null || b === null) return a === null ? -1 : 1;
  if (typeof a === 'number' || typeof b === 'number') {
    const difference = numberOf(a) - numberOf(b);
    if (!Number.isNaN(difference)) return difference;
  }
  const x = textOf(a);
  const y = textOf(b);
  return x < y ? -1 : Number(x > y);
}

/** Missing values sort last in both directions. @param direction 1 or -1 */
export function sortOrder(a: Value, b: Value, direction: number): number {
  return compareValues(a, b) * (a === null || b === null ? -1 : direction);
}
