/** Seeded doubles of all kinds, and the ways to spell them, for tests of parsing and formatting. */
import * as fc from 'fast-check';

const BITS = new DataView(new ArrayBuffer(8));

/** The double that lies `steps` doubles further from zero. */
function neighbour(n: number, steps: number): number {
  BITS.setFloat64(0, n);
  BITS.setBigInt64(0, BITS.getBigInt64(0) + BigInt(steps));
  return BITS.getFloat64(0);
}

const between = (min: number, max: number) => fc.integer({ min, max });

/** The edge cases, and `count` random doubles. None is NaN. */
export async function sampleDoubles(count: number): Promise<number[]> {
  const edges = [0, -0, Infinity, -Infinity, Number.MIN_VALUE, Number.MAX_VALUE];
  for (let steps = -2; steps <= 2; steps++) {
    for (let power = -25; power <= 25; power++) edges.push(neighbour(Number(`1e${power}`), steps));
    for (let power = -30; power <= 70; power++) edges.push(neighbour(2 ** power, steps));
  }
  const decimal = fc
    .tuple(fc.bigInt(10n ** 16n, 10n ** 17n), between(1, 17), between(-8, 21))
    .map(([digits, kept, power]) => Number(`0.${String(digits).slice(0, kept)}e${power}`));
  const any = fc.oneof(
    decimal,
    decimal.map((n) => -n),
    fc.tuple(decimal, between(-2, 2)).map(([n, steps]) => neighbour(n, steps)),
    fc.tuple(fc.maxSafeInteger(), between(-75, 12)).map(([n, power]) => n * 2 ** power),
    fc.tuple(fc.integer(), fc.nat(30)).map(([n, power]) => n / 2 ** power),
    fc.double({ noNaN: true }),
  );
  return [...edges, ...(await fc.sample(fc.noBias(any), { numRuns: count }))];
}

/** Decimal and hexadecimal numbers, with ties and extreme exponents, and malformed ones. */
export function sampleSpellings(count: number): Promise<string[]> {
  const patterns = [
    /^[+-]?\d{0,12}\.?\d{0,25}$/,
    /^-?\d{0,3}\.?\d{1,22}[eE][+-]?[0-3]?\d{1,2}$/,
    /^[+-]?0[xX][\da-fA-F]{0,9}\.?[\da-f]{0,20}([pP][+-]?(10|9)?\d{1,2})?$/,
    /^0x[1248f]\.[0f]{12}[01248c]{2}0{0,6}1?p-?(10)?\d{2}$/,
    /^(0x|inf|INITY|[01.ep+-]){1,5}$/,
  ];
  return fc.sample(fc.noBias(fc.oneof(...patterns.map((p) => fc.stringMatching(p)))), {
    numRuns: count,
  });
}
