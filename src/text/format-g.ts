/**
 * C's `%.<precision>g`: rounds a number to `precision` significant digits and omits trailing zeros.
 * It uses an exponent of at least two digits if the number is below 10^-4 or has more integer
 * digits than the precision. Examples: `0.1`, `-0`, `100000`, `1e+20`, `1.5e-05`.
 *
 * JavaScript's toExponential gives the same digits, except that it rounds ties up while C rounds
 * them to even. A tie is a double whose exact value has just one more digit than requested, a 5:
 * for example 2.5 at precision 1. Printing 100 digits distinguishes a tie from every other double.
 * Below precision 15, that check is needed only if the shortest representation already ends in that
 * 5.
 *
 * Lua's tostring applies `%.14g` to every number. Most are integers or have few digits, and for
 * those `String(n)` is already the answer.
 */

/**
 * If a double's exact value has at most this many digits, it is also its shortest representation.
 */
const MAX_EXACT_DIGITS = 15;
/** The maximum number of digits that toExponential produces. */
const MAX_JS_DIGITS = 101;
/** Indexed by precision: smaller integers are printed without an exponent. */
const WHOLE_BELOW = Float64Array.from({ length: MAX_EXACT_DIGITS + 1 }, (_, i) => 10 ** i);

/**
 * @param precision significant digits, 1 to 100
 * @returns the formatted number, or 'inf', '-inf' or 'nan'
 */
export function formatG(n: number, precision: number): string {
  const size = Math.abs(n);
  if (Number.isInteger(n)) {
    if (size < WHOLE_BELOW[Math.min(precision, MAX_EXACT_DIGITS)]!) {
      return n === 0 && Object.is(n, -0) ? '-0' : String(n);
    }
  } else if (precision <= MAX_EXACT_DIGITS && size >= 1e-4 && size < 1e15) {
    const name = String(n);
    // Allow one character for the point. A minus sign or leading zero only makes this conservative.
    if (name.length <= precision + 1) return name;
  } else if (size < 1e5 && Number.isInteger(size * 1024)) {
    // Multiples of 1/1024 here have at most five integer digits and ten decimals, all exact.
    return String(n);
  } else if (!Number.isFinite(n)) {
    return Number.isNaN(n) ? 'nan' : n < 0 ? '-inf' : 'inf';
  }
  return (n < 0 ? '-' : '') + layOut(roundTo(size, precision), precision);
}

/** Converts the form `d.ddde±x` to the `%g` layout. */
export function layOut(rounded: string, precision: number): string {
  const at = rounded.indexOf('e');
  const exponent = Number(rounded.slice(at + 1));
  const digits = rounded[0] + rounded.slice(2, at).replace(/0+$/, '');
  if (exponent >= -4 && exponent < precision) return withoutExponent(digits, exponent);
  const fraction = digits.length > 1 ? `.${digits.slice(1)}` : '';
  const power = String(Math.abs(exponent)).padStart(2, '0');
  return `${digits[0]}${fraction}e${exponent < 0 ? '-' : '+'}${power}`;
}

/** d.ddd × 10^exponent without an exponent. */
function withoutExponent(digits: string, exponent: number): string {
  if (exponent < 0) return `0.${'0'.repeat(-exponent - 1)}${digits}`;
  const whole = digits.slice(0, exponent + 1).padEnd(exponent + 1, '0');
  const fraction = digits.slice(exponent + 1);
  return fraction === '' ? whole : `${whole}.${fraction}`;
}

/** Rounds to `precision` digits, ties to even, in the form `d.ddde±x`. */
function roundTo(n: number, precision: number): string {
  if (mayBeTie(n, precision)) {
    const exact = n.toExponential(MAX_JS_DIGITS - 1);
    const at = exact.indexOf('e');
    const kept = precision === 1 ? 1 : precision + 1;
    const beyond = exact.slice(precision + 1, at);
    const isEven = exact.charCodeAt(kept - 1) % 2 === 0;
    if (isEven && /^50*$/.test(beyond)) return exact.slice(0, kept) + exact.slice(at);
  }
  return n.toExponential(precision - 1);
}

function mayBeTie(n: number, precision: number): boolean {
  if (precision >= MAX_EXACT_DIGITS) return precision < MAX_JS_DIGITS - 1;
  const shortest = n.toExponential();
  const at = shortest.indexOf('e');
  return at === precision + 2 && shortest.charCodeAt(at - 1) === 53;
}
