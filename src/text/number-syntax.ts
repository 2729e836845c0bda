/**
 * The syntax that C's strtod and strtold accept. A number is split into its parts, but not rounded.
 *
 *     12   -1.5e3   .5   5.   0x1.8p3   inf   -Infinity
 *
 * Redis passes floats to the C library, so C defines their syntax. An optional sign is followed by
 * decimal digits with an optional point and exponent, hexadecimal digits (whose exponent after `p`
 * is a power of two), or `inf` or `infinity`. Letters are case-insensitive. Whitespace and trailing
 * characters are not allowed. C accepts `nan` but Redis does not, so it is rejected here.
 *
 * The regular expressions are written so that no input makes them backtrack over the same digits
 * twice.
 */

const DECIMAL = /^([+-]?)(\d+(?:\.\d*)?|\.\d+)(?:e([+-]?\d+))?$/i;
const HEXADECIMAL = /^([+-]?)0x([\da-f]+(?:\.[\da-f]*)?|\.[\da-f]+)(?:p([+-]?\d+))?$/i;
const INFINITE = /^([+-]?)inf(?:inity)?$/i;

/** Exponents are clamped to this. It is far outside the range of any float, and still exact. */
export const EXPONENT_LIMIT = 1e9;

/** A parsed number: ±digits × radix^exponent. */
export interface SpelledNumber {
  readonly negative: boolean;
  /** 'infinite' has no digits. */
  readonly kind: 'decimal' | 'hexadecimal' | 'infinite';
  /** The digits, without the point and without leading or trailing zeros; '' means zero. */
  readonly digits: string;
  /** Power of 10 (decimal) or 2 (hexadecimal) that scales the digits, read as an integer. */
  readonly exponent: number;
}

/**
 * Splits a number into its parts.
 * @returns undefined if the whole string is not a number in C, or is `nan`
 */
export function spellNumber(text: string): SpelledNumber | undefined {
  const decimal = DECIMAL.exec(text);
  if (decimal !== null) return spelled('decimal', decimal, 1);
  const hexadecimal = HEXADECIMAL.exec(text);
  if (hexadecimal !== null) return spelled('hexadecimal', hexadecimal, 4);
  const infinite = INFINITE.exec(text);
  if (infinite === null) return undefined;
  return { negative: infinite[1] === '-', kind: 'infinite', digits: '', exponent: 0 };
}

/** @param perDigit the change in the exponent for each digit that the point moves */
function spelled(
  kind: 'decimal' | 'hexadecimal',
  match: RegExpExecArray,
  perDigit: number,
): SpelledNumber {
  const [, sign, body = '', exponentText = '0'] = match;
  const point = body.indexOf('.');
  const whole = point < 0 ? body : body.slice(0, point);
  const fraction = point < 0 ? '' : body.slice(point + 1);
  const all = whole + fraction;
  const from = leadingZeros(all);
  const to = all.length - trailingZeros(all, from);
  const written = Math.max(-EXPONENT_LIMIT, Math.min(EXPONENT_LIMIT, Number(exponentText)));
  const exponent = written + (all.length - to - fraction.length) * perDigit;
  return { negative: sign === '-', kind, digits: all.slice(from, to), exponent };
}

function leadingZeros(digits: string): number {
  let count = 0;
  while (count < digits.length && digits.charCodeAt(count) === 48) count++;
  return count;
}

/** Counts the trailing zeros at or after `from`. */
function trailingZeros(digits: string, from: number): number {
  let end = digits.length;
  while (end > from && digits.charCodeAt(end - 1) === 48) end--;
  return digits.length - end;
}

/** A quick test that most text fails: the first letter must be that of `1e5`, `0x` or `inf`. */
export function mayBeNumber(buf: Uint8Array, from: number, end: number): boolean {
  for (let at = from; at < end; at++) {
    const byte = buf[at]!;
    const isSign = at === from && (byte === 0x2b || byte === 0x2d);
    if (isSign || byte === 0x2e || (byte >= 0x30 && byte <= 0x39)) continue;
    const letter = byte | 0x20;
    return letter === 0x65 || letter === 0x78 || letter === 0x69;
  }
  return true;
}
