/**
 * The `bit` library of Redis scripts: 32-bit bitwise operations (Lua BitOp 1.0.2).
 *
 * An operand is rounded to the nearest integer, ties to even, and its low 32 bits are used. Results
 * are signed. BitOp rounds by adding 2^52 + 2^51 and taking the low bits of the double. This code
 * does the same, so that numbers of 2^51 and above give the same results too. Numeric strings are
 * coerced to numbers.
 */
import { stringToNumber } from '../number-text.js';
import type { LuaRuntime } from '../runtime.js';
import { LuaTable, type LuaValue, type PlainBody } from '../value.js';
import { pure } from './finished.js';

const ROUNDER = 2 ** 52 + 2 ** 51;

/** For reading a double's bits. The low word of 1.0 is zero, which reveals the byte order. */
const scratch = new Float64Array([1]);
const halves = new Uint32Array(scratch.buffer);
const LOW = halves[0] === 0 ? 0 : 1;

function toBits(n: number): number {
  const integer = n | 0;
  if (integer === n) return integer;
  if (Number.isNaN(n)) return 0;
  scratch[0] = n + ROUNDER;
  return halves[LOW]! | 0;
}

export function bitLibrary(lua: LuaRuntime): LuaTable {
  const library = new LuaTable();
  const add = (name: string, body: PlainBody) => library.set(name, pure(lua.plain(name, body)));

  /** Converts argument n of `count`. */
  const bits = (value: LuaValue, n: number, count: number): number => {
    if (typeof value === 'number') return toBits(value);
    const number = typeof value === 'string' ? stringToNumber(value) : undefined;
    if (number === undefined) throw lua.typeError(n, 'number', value, count);
    return toBits(number);
  };
  const unary = (name: string, operation: (b: number) => number) => {
    add(name, (...args: LuaValue[]) => operation(bits(args[0], 1, args.length)));
  };
  const shift = (name: string, operation: (b: number, n: number) => number) => {
    add(name, (...args: LuaValue[]) => {
      const b = bits(args[0], 1, args.length);
      return operation(b, bits(args[1], 2, args.length) & 31);
    });
  };
  const fold = (name: string, operation: (a: number, b: number) => number) => {
    add(name, (...args: LuaValue[]) => {
      const count = args.length;
      let result = bits(args[0], 1, count);
      // Last argument first: if several are not numbers, BitOp reports the last.
      for (let i = count - 1; i > 0; i--) result = operation(result, bits(args[i], i + 1, count));
      return result;
    });
  };

  unary('tobit', (b) => b);
  unary('bnot', (b) => ~b);
  unary('bswap', (b) => (b >>> 24) | ((b >>> 8) & 0xff00) | ((b & 0xff00) << 8) | (b << 24));
  fold('band', (a, b) => a & b);
  fold('bor', (a, b) => a | b);
  fold('bxor', (a, b) => a ^ b);
  shift('lshift', (b, n) => b << n);
  shift('rshift', (b, n) => (b >>> n) | 0);
  shift('arshift', (b, n) => b >> n);
  shift('rol', (b, n) => (b << n) | (b >>> (32 - n)));
  shift('ror', (b, n) => (b >>> n) | (b << (32 - n)));
  add('tohex', (...args: LuaValue[]) => {
    const b = bits(args[0], 1, args.length);
    return toHex(b, args.length < 2 ? MAX_DIGITS : bits(args[1], 2, args.length));
  });
  return library;
}

const MAX_DIGITS = 8;

/** @param digits the number of low hex digits; negative for uppercase */
function toHex(b: number, digits: number): string {
  const count = Math.min(Math.abs(digits), MAX_DIGITS);
  const hex = (b >>> 0)
    .toString(16)
    .padStart(MAX_DIGITS, '0')
    .slice(MAX_DIGITS - count);
  return digits < 0 ? hex.toUpperCase() : hex;
}
