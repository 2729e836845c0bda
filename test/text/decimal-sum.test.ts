import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DecimalSum } from '../../src/text/decimal-sum.js';
import { addLongDouble, formatLongDouble, parseLongDouble } from '../../src/text/longdouble.js';

const sum = new DecimalSum();

/** Returns '' if the fast path declines. */
function quick(a: string, b: string): string {
  const bytes = Buffer.from(`${a}${b}7`);
  const length = sum.add(bytes, 0, a.length, bytes, a.length, b.length);
  return sum.text.toString('latin1', 0, length);
}

function exact(a: string, b: string): string {
  return formatLongDouble(addLongDouble(parseLongDouble(a)!, parseLongDouble(b)!));
}

/** Many are next to a whole number or a power of two. */
const decimal = fc
  .tuple(
    fc.constantFrom('', '-'),
    fc.oneof(
      fc.nat(99),
      fc.tuple(fc.nat(49), fc.nat(1)).map(([bits, less]) => 2 ** bits - less),
    ),
    fc.constantFrom('0', '9', '3'),
    fc.nat(17),
    fc.nat(999_999_999),
  )
  .map(
    ([sign, whole, digit, times, rest]) =>
      `${sign}${whole}.${(digit.repeat(times) + rest).slice(0, 17)}`,
  );

describe('The fast path for decimal sums', () => {
  it('equals the long double sum, or declines', async () => {
    await fc.assert(
      fc.property(decimal, decimal, (a, b) => ['', exact(a, b)].includes(quick(a, b))),
      { seed: 1, numRuns: 5000 },
    );
  });

  it.each(['0.1', '-19.99', '3', '0.000001'])('handles a counter that steps by %s', (step) => {
    let value = '1000';
    for (let i = 0; i < 200; i++) {
      const next = exact(value, step);
      expect(quick(value, step)).toBe(next);
      value = next;
    }
  });

  it('has no sign when it is zero', () => {
    expect([quick('-0', '-0.0'), quick('-0.1', '0.1')]).toEqual(['0', '0']);
  });

  it('declines other notations and non-numbers', () => {
    const long = ['1234567890123456', '0.123456789012345678', '0.1x34567890123'];
    for (const text of [
      '',
      '-',
      '.',
      '.5',
      '+1',
      '1e3',
      '1.2.3',
      ' 1',
      '1 ',
      'inf',
      '0x1',
      ...long,
    ]) {
      expect([quick(text, '1'), quick('1', text)], text).toEqual(['', '']);
    }
  });
});
