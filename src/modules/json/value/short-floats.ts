/**
 * JSON.SET's FPHA option: arrays of numbers are rounded to a smaller float format, which shortens
 * their text.
 */

import { JsonBuilder } from './builder.js';
import { ARRAY, DOUBLE, OBJECT } from './item.js';
import { Cursor, Json } from './json.js';
import { JsonError } from './limits.js';
import { doubleOf, doubleText, isNumber } from './scalars.js';

export interface FloatKind {
  readonly fractionBits: number;
  readonly maxExponent: number;
}

export const FLOAT_KINDS: ReadonlyMap<string, FloatKind> = new Map([
  ['FP16', { fractionBits: 10, maxExponent: 15 }],
  ['BF16', { fractionBits: 7, maxExponent: 127 }],
  ['FP32', { fractionBits: 23, maxExponent: 127 }],
  ['FP64', { fractionBits: 52, maxExponent: 1023 }],
]);

/** @param value as the parser returns it, not yet split into parts */
export function withShortFloats(value: Json, kind: FloatKind): Json {
  const out = new JsonBuilder(Buffer.allocUnsafe(value.size));
  const pack = (from: Json): void => {
    const place = out.open(from.type);
    const isConverted = from.type === ARRAY && hasOnlyNumbers(from);
    const cursor = new Cursor(from);
    for (let child = cursor.next(); child; child = cursor.next()) {
      if (from.type === OBJECT) out.value(cursor.name);
      if (isConverted) out.ascii(DOUBLE, doubleText(shortest(doubleOf(child), kind)));
      else if (child.isContainer) pack(child);
      else out.value(child);
    }
    out.close(place, from.type);
  };
  if (!value.isContainer) return value;
  pack(value);
  return Json.at(out.bytes, 0);
}

function hasOnlyNumbers(array: Json): boolean {
  const cursor = new Cursor(array);
  for (let child = cursor.next(); child; child = cursor.next()) if (!isNumber(child)) return false;
  return true;
}

/** The decimal with the fewest digits that rounds to the same float of this kind. */
export function shortest(n: number, kind: FloatKind): number {
  if (kind.fractionBits === 52) return n;
  const float = rounded(n, kind);
  if (Math.abs(float) >= 2 ** (kind.maxExponent + 1)) throw new JsonError('value out of range');
  // Redis prints the integers of the 16-bit kinds in full.
  if (float === 0 || (kind.fractionBits < 16 && Number.isInteger(float))) return float;
  for (let digits = Math.floor(kind.fractionBits * Math.log10(2)); ; digits++) {
    const short = Number(float.toPrecision(digits));
    if (rounded(short, kind) === float) return short;
  }
}

/** Rounds to the nearest float of this kind, ties to even. */
function rounded(n: number, { fractionBits, maxExponent }: FloatKind): number {
  const exponent = Math.max(Math.floor(Math.log2(Math.abs(n))), 1 - maxExponent);
  const unit = 2 ** (exponent - fractionBits);
  const units = n / unit;
  return unit * (Math.abs(units % 1) === 0.5 ? 2 * Math.round(units / 2) : Math.round(units));
}
