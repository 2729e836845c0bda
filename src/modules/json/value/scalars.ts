/**
 * Converts between JSON scalars and JavaScript values. An integer is a bigint here, and a double is
 * a number.
 */
import { parseDouble } from '../../../text/double.js';
import { INT64_MAX, INT64_MIN } from '../../../text/int64.js';
import { BOOLEAN, DOUBLE, INTEGER, NULL, type Span, STRING, viewOf } from './item.js';
import { Json } from './json.js';
import { allocateJson } from './pool.js';

export function fitsInt64(n: bigint): boolean {
  return n >= INT64_MIN && n <= INT64_MAX;
}

/** The shortest text that parses as the same double, and not as an integer. */
export function doubleText(n: number): string {
  const size = Math.abs(n);
  if (size === 0) return Object.is(n, 0) ? '0.0' : '-0.0';
  if (size < 1e-5 || size >= 1e16) return n.toExponential().replace('+', '');
  return Number.isInteger(n) ? `${n}.0` : String(n);
}

function scalar(type: number, body: string): Json {
  const bytes = Buffer.from(body);
  return new Json(type, bytes, 0, bytes.length);
}

export const JSON_NULL = scalar(NULL, 'null');
export const JSON_TRUE = scalar(BOOLEAN, 'true');
export const JSON_FALSE = scalar(BOOLEAN, 'false');

export function jsonBoolean(value: boolean): Json {
  return value ? JSON_TRUE : JSON_FALSE;
}

export function jsonNumber(n: number | bigint): Json {
  return typeof n === 'bigint' ? jsonDigits(INTEGER, String(n)) : jsonDigits(DOUBLE, doubleText(n));
}

/** @param text a number as JSON.GET prints it */
export function jsonDigits(type: number, text: string): Json {
  const value = allocateJson(type, text.length);
  for (let i = 0; i < text.length; i++) value.bytes[value.start + i] = text.charCodeAt(i);
  return value;
}

export function jsonString(text: string): Json {
  return scalar(STRING, JSON.stringify(text).slice(1, -1));
}

export function isNumber({ type }: Json): boolean {
  return type === INTEGER || type === DOUBLE;
}

export function isTrue(value: Json): boolean {
  return value.type === BOOLEAN && value.size === JSON_TRUE.size;
}

/** The nearest double. */
export function doubleOf({ bytes, start, end }: Json): number {
  return parseDouble(bytes, start, end - start);
}

export function numberOf(value: Json): number | bigint {
  const n = doubleOf(value);
  if (value.type === DOUBLE) return n;
  return BigInt(Number.isSafeInteger(n) ? n : viewOf(value).toString('latin1'));
}

/** The unescaped UTF-8 bytes of a string or of one of its parts. The result may be a view. */
export function unescaped(span: Span): Buffer {
  const body = viewOf(span);
  if (!body.includes(0x5c)) return body;
  return Buffer.from(JSON.parse(`"${body.toString('latin1')}"`) as string, 'latin1');
}

export function stringBytes(value: Json): Buffer {
  return value.big === undefined ? unescaped(value) : Buffer.concat(value.big.parts.map(unescaped));
}
