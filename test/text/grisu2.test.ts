import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DecimalDigits } from '../../src/text/decimal-digits.js';
import { grisu2 as runGrisu2 } from '../../src/text/grisu2.js';
import { sampleDoubles } from '../support/doubles.js';

interface Decimal {
  readonly digits: string;
  readonly exponent: number;
}

function found(find: (into: DecimalDigits) => void): Decimal {
  const into = new DecimalDigits();
  find(into);
  const text = Buffer.alloc(32);
  const end = into.write(new DataView(text.buffer), 0, into.count);
  return { digits: text.toString('latin1', 0, end), exponent: into.exponent };
}

const grisu2 = (n: number) => found((into) => runGrisu2(n, into));

const ONE = 1n << 64n;

/** Grisu2 as its paper has it, with big integers. */
function plainGrisu2(value: number): Decimal {
  const view = new DataView(new ArrayBuffer(8));
  view.setFloat64(0, value);
  const bits = view.getBigUint64(0);
  const biased = Number(bits >> 52n);
  const significand = (bits & ((1n << 52n) - 1n)) | (biased === 0 ? 0n : 1n << 52n);
  const shift = 64 - significand.toString(2).length;
  const exponent = Math.max(biased, 1) - 1075 - shift;
  const middle = significand << BigInt(shift);
  const half = 1n << BigInt(shift - 1);
  const lower = middle - (significand === 1n << 52n ? half / 2n : half);

  // Redis's powers of ten: the first that leaves 32 to 60 bits behind the point, from a guess on.
  let tens = -348 + 8 * Math.trunc((Math.trunc(-(exponent + 87) * 0.30102999566398114) + 348) / 8);
  let power = powerOfTen(tens);
  for (; exponent + power.exponent + 64 < -60; power = powerOfTen(tens)) tens += 8;
  for (; exponent + power.exponent + 64 > -32; power = powerOfTen(tens)) tens -= 8;
  const scale = (n: bigint) => (n * power.significand + ONE / 2n) / ONE;
  const upper = scale(middle + half) - 1n;

  let unit = 1n << BigInt(-(exponent + power.exponent + 64));
  const one = unit;
  let [rest, room, target] = [upper, upper - scale(lower) - 1n, upper - scale(middle)];
  let place = -tens;
  for (; unit * 10n <= rest; place++) unit *= 10n;
  let digits = 0n;
  for (let isBehindPoint = false; ; place--) {
    digits = digits * 10n + rest / unit;
    rest %= unit;
    if (rest < room || (rest === room && !isBehindPoint)) break;
    if (unit > one) unit /= 10n;
    else {
      isBehindPoint = true;
      [rest, room, target] = [rest * 10n, room * 10n, target * 10n];
    }
  }
  for (; room - rest >= unit && 2n * (target - rest) > unit; rest += unit) digits--;
  return { digits: String(digits), exponent: place };
}

function powerOfTen(tens: number): { significand: bigint; exponent: number } {
  const exact = tens < 0 ? (1n << 1300n) / 10n ** BigInt(-tens) : (10n ** BigInt(tens)) << 1300n;
  const drop = exact.toString(2).length - 64;
  return {
    significand: (exact + (1n << BigInt(drop - 1))) >> BigInt(drop),
    exponent: drop - 1300,
  };
}

describe('grisu2', () => {
  const positive = fc.double({ min: 0, minExcluded: true, noNaN: true, noDefaultInfinity: true });

  it('gives the digits of the plain algorithm, for any double', async () => {
    await fc.assert(
      fc.property(positive, (n) => {
        expect(grisu2(n)).toEqual(plainGrisu2(n));
      }),
      { numRuns: 3000 },
    );
  });

  it('also does for powers of two, whose neighbours are not equidistant, and next to them', () => {
    for (let exponent = -1074; exponent < 1024; exponent += 3) {
      for (const factor of [1, 1 + 2 ** -52, 1.5]) {
        const n = 2 ** exponent * factor;
        expect(grisu2(n)).toEqual(plainGrisu2(n));
      }
    }
  });

  it('is only skipped where the shortcut finds the same digits', async () => {
    const sizes = (await sampleDoubles(30_000)).filter((n) => n > 0 && n < Infinity);
    expect(sizes.map((n) => found((into) => into.findShort(n)))).toEqual(sizes.map(grisu2));
  });

  it('reads back as the same double', async () => {
    await fc.assert(
      fc.property(positive, (n) => {
        const { digits, exponent } = grisu2(n);
        expect(Number(`${digits}e${exponent}`)).toBe(n);
      }),
    );
  });
});
