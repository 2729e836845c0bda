/**
 * Lenient parsing of score range bounds, where Redis calls C's strtod without its usual checks.
 * Leading whitespace is allowed, the empty string is 0, overflow gives infinity, underflow gives 0,
 * and anything after a NUL byte is ignored.
 */
import { untilNul } from '../../text/c-string.js';
import { parseDouble } from '../../text/double.js';
import { spellNumber } from '../../text/number-syntax.js';

const LEADING_BLANKS = /^[ \t\n\v\f\r]+/;

/** @returns NaN if the bytes are not a number */
export function parseLooseDouble(buf: Uint8Array, off: number, len: number): number {
  const strict = parseDouble(buf, off, len);
  if (!Number.isNaN(strict)) return strict;
  const whole = Buffer.from(buf.buffer, buf.byteOffset + off, len).toString('latin1');
  const text = untilNul(whole);
  if (text === '') return 0;
  const trimmed = text.replace(LEADING_BLANKS, '');
  const bytes = Buffer.from(trimmed, 'latin1');
  const value = parseDouble(bytes, 0, bytes.length);
  if (!Number.isNaN(value)) return value;
  const spelled = spellNumber(trimmed);
  if (spelled === undefined) return Number.NaN;
  // The number overflows or underflows a double.
  const bitsPerDigit = spelled.kind === 'hexadecimal' ? 4 : 1;
  const size = spelled.digits.length * bitsPerDigit + spelled.exponent > 0 ? Infinity : 0;
  return spelled.negative ? -size : size;
}
