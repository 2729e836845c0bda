/** The kernels for bitmaps, HyperLogLog, CRC-64, LZF, LCS and time series against their scalar twins. */
import * as fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import { countOnes } from '../../../src/commands/bitmap/bits.js';
import { combineInto, OPERATIONS } from '../../../src/commands/bitmap/combine.js';
import {
  count,
  countRegisters,
  DENSE_BYTES,
  emptyRegisters,
  HyperLogLog,
  mergeInto,
  REGISTERS,
  setDenseRegister,
} from '../../../src/datastructs/hyperloglog/hyperloglog.js';
import { startDenseKernels } from '../../../src/datastructs/simd/hyperloglog.js';
import { LazyKernels } from '../../../src/datastructs/simd/lazy-kernels.js';
import { startLcsKernels } from '../../../src/datastructs/simd/lcs.js';
import { Crc64 } from '../../../src/formats/crc64.js';
import { rdbKernels } from '../../../src/formats/kernels.js';
import {
  lzfCompress,
  lzfDecompress,
  scalarCompress,
  scalarDecompress,
} from '../../../src/formats/lzf.js';
import { CompressedChunk, decode } from '../../../src/modules/timeseries/compressed-chunk.js';
import { lcsLength, longestCommonSubsequence } from '../../../src/text/lcs.js';
import { seeded } from '../../support/seeded.js';

type Random = (below: number) => number;

const HAS_SIMD = process.env['RESPD_SIMD'] !== '0';
/** The kernels are not used for so few bytes. */
const SHORT = 250;

function forSeeds(numRuns: number, check: (random: Random) => void): Promise<void> {
  return fc.assert(
    fc.property(fc.noShrink(fc.nat()), (seed) => check(seeded(seed))),
    { seed: 1, numRuns },
  );
}

/** Random bytes at an odd offset, often of about the length of a piece. */
function noise(random: Random): Uint8Array {
  const length = random(2) === 0 ? 1 + random(90_000) : 65_536 + random(5) - 2;
  const off = random(17);
  return new Uint8Array(off + length).map(() => random(256)).subarray(off);
}

function expectSame(actual: Uint8Array, expected: Uint8Array): void {
  expect(Buffer.compare(actual, expected)).toBe(0);
}

test('kernels start once, and only after enough data', () => {
  let starts = 0;
  const kernels = new LazyKernels(() => ++starts, 100);
  expect([60, 40, 1, 500].map((bytes) => kernels.for(bytes))).toEqual([undefined, undefined, 1, 1]);
});

describe('bitmaps', () => {
  test('a range of bits has as many ones as its short parts', async () => {
    await forSeeds(30, (random) => {
      const bytes = noise(random);
      const off = random(Math.min(bytes.length, 9));
      const to = Math.max(0, 8 * (bytes.length - off) - 1 - random(20));
      const from = random(Math.min(to + 1, 20));
      let expected = 0;
      for (let at = from; at <= to; at += SHORT)
        expected += countOnes(bytes, off, at, Math.min(to, at + SHORT - 1));
      expect(countOnes(bytes, off, from, to)).toBe(expected);
    });
  });

  test.each(OPERATIONS)(
    '%s of long strings equals that of their short parts',
    async (operation) => {
      await forSeeds(4, (random) => {
        const whole = (buf: Uint8Array) => ({ buf, off: 0, len: buf.length });
        const sourceCount = operation === 'NOT' ? 1 : 3 + random(2);
        const sources = Array.from({ length: sourceCount }, () => noise(random));
        const expected = new Uint8Array(Math.max(...sources.map(({ length }) => length)));
        for (let at = 0; at < expected.length; at += SHORT) {
          const part = (bytes: Uint8Array) => bytes.subarray(at, at + SHORT);
          combineInto(part(expected), operation, sources.map(part).map(whole));
        }
        const result = sources.find(({ length }) => length === expected.length)!;
        combineInto(result, operation, sources.map(whole));
        expectSame(result, expected);
      });
    },
  );
});

describe('dense HyperLogLogs', () => {
  /** Registers that are geometrically distributed, as real ones are, or uniformly. */
  function registersOf(random: Random): Uint8Array {
    const [least, isUniform] = [random(66) - 4, random(4) === 0];
    const value = () => (isUniform ? random(64) : least + Math.clz32(random(2 ** 32)));
    return new Uint8Array(REGISTERS).map(() => Math.max(0, Math.min(63, value())));
  }

  function denseAt(off: number, registers: Uint8Array): Uint8Array {
    const buf = new Uint8Array(off + DENSE_BYTES + 8).fill(0xaa).fill(0, off, off + DENSE_BYTES);
    for (let i = 0; i < REGISTERS; i++) setDenseRegister(buf, off, i, registers[i]);
    return buf;
  }

  test('merging, counting and packing equal the scalar code', async () => {
    // This starts the kernels.
    count(new Uint8Array(DENSE_BYTES), 0, DENSE_BYTES);
    expect(emptyRegisters().buffer.byteLength > REGISTERS).toBe(HAS_SIMD);
    await forSeeds(20, (random) => {
      const [union, twin, off] = [emptyRegisters(), new Uint8Array(REGISTERS), random(17)];
      for (let n = random(2); n >= 0; n--) {
        const dense = denseAt(off, registersOf(random));
        for (const each of [union, twin]) mergeInto(each, dense, off, DENSE_BYTES);
      }
      expectSame(union, twin);
      expect(countRegisters(union)).toBe(countRegisters(twin));
      const packed = denseAt(off, new Uint8Array(REGISTERS));
      const hll = new HyperLogLog();
      hll.open(packed, off, DENSE_BYTES);
      hll.raiseTo(union, 0);
      expectSame(packed, denseAt(off, twin));
    });
  });

  test.runIf(HAS_SIMD)('the histogram counts every register', async () => {
    const kernels = startDenseKernels()!;
    await forSeeds(40, (random) => {
      kernels.registers.set(registersOf(random));
      const expected = new Int32Array(64);
      for (const value of kernels.registers) expected[value]++;
      expect(kernels.histogram()).toEqual(expected);
    });
  });
});

describe('RDB files', () => {
  /** Noise with repetitions of all lengths and distances, overlapping ones included. */
  function compressible(random: Random): Uint8Array {
    const bytes = noise(random).subarray(0, 130 + random(random(2) === 0 ? 300 : 40_000));
    const gap = 1 << random(10);
    for (let at = 1; at < bytes.length; at += random(gap)) {
      const distance = 1 + random(Math.min(at, random(2) === 0 ? 20 : 9000));
      for (let n = 1 + random(1 << random(10)); n > 0 && at < bytes.length; n--, at++)
        bytes[at] = bytes[at - distance];
    }
    return bytes;
  }

  beforeAll(() => {
    expect(rdbKernels.for(2 ** 30) !== undefined).toBe(HAS_SIMD);
  });

  test('the CRC-64 of long data equals that of its short parts', async () => {
    const [whole, inParts] = [new Crc64(), new Crc64()];
    await forSeeds(20, (random) => {
      const bytes = noise(random);
      whole.update(bytes, 1, bytes.length - 1);
      for (let at = 1; at < bytes.length; at += SHORT)
        inParts.update(bytes, at, Math.min(SHORT, bytes.length - at));
      expect(whole.toString()).toBe(inParts.toString());
    });
  });

  test('LZF compresses to the same bytes, and gives up at the same limit', async () => {
    await forSeeds(40, (random) => {
      const bytes = compressible(random);
      const run = (compress: typeof lzfCompress, max: number) => {
        const out = new Uint8Array(3 + max);
        return out.subarray(3, 3 + compress(bytes, 1, bytes.length - 1, out, 3, max));
      };
      const size = run(scalarCompress, 2 * bytes.length).length;
      for (const max of [size - 1, size, size + 1, random(size)])
        expectSame(run(lzfCompress, max), run(scalarCompress, max));
    });
  });

  test('LZF decompresses to the same bytes, and rejects the same damage', async () => {
    await forSeeds(40, (random) => {
      const bytes = compressible(random);
      const small = new Uint8Array(2 * bytes.length + 9);
      const len = scalarCompress(bytes, 0, bytes.length, small, 5, 2 * bytes.length);
      const check = (inputBytes: number, size: number) => {
        const [out, twin] = [new Uint8Array(size + 40), new Uint8Array(size + 40)];
        const isValid = lzfDecompress(small, 5, inputBytes, out, 3, size);
        expect(isValid).toBe(scalarDecompress(small, 5, inputBytes, twin, 3, size));
        if (isValid) expectSame(out, twin);
        return isValid;
      };
      expect(check(len, bytes.length)).toBe(true);
      for (const change of [-2, -1, 1]) {
        check(len + change, bytes.length);
        check(len, bytes.length + change);
      }
      for (let i = 0; i < 4; i++) {
        small[5 + random(len)] ^= 1 << random(8);
        check(len, bytes.length);
      }
    });
  });

  test.each([-1, 0, 1])(
    'LZF round-trips strings at the size limit of the kernels (%d)',
    (change) => {
      const bytes = Buffer.alloc(2 ** 20 + change, 'a pattern');
      const [small, back] = [new Uint8Array(bytes.length), new Uint8Array(bytes.length)];
      const len = lzfCompress(bytes, 0, bytes.length, small, 0, small.length);
      expect(lzfDecompress(small, 0, len, back, 0, back.length)).toBe(true);
      expectSame(back, bytes);
    },
  );
});

test.runIf(HAS_SIMD)('LCS finds the same subsequence', async () => {
  const fast = startLcsKernels()!;
  const check = (random: Random, lengths: number[]) => {
    const alphabet = 1 << random(9);
    const [a, b] = lengths.map((n) =>
      new Uint8Array(n + 3).map(() => random(alphabet)).subarray(3),
    );
    const expected = longestCommonSubsequence(a, b, Infinity)!;
    const found = longestCommonSubsequence(a, b, Infinity, fast)!;
    expect(found.matches).toEqual(expected.matches);
    expect(lcsLength(a, b, Infinity, fast)).toBe(expected.length);
  };
  await forSeeds(30, (random) => check(random, [1 + random(700), random(1000)]));
  for (const lengths of [
    [32_768, 64],
    [32_769, 9],
    [64, 4096],
    [128, 33_000],
  ])
    check(seeded(1), lengths);
});

test('a compressed chunk of a time series decodes to the same samples', async () => {
  await forSeeds(30, (random) => {
    const chunk = new CompressedChunk(2048 << random(6), 0);
    const bits = new Uint32Array(2);
    const values = [
      () => 7,
      () => random(100),
      () => random(10_000) / 100,
      () => new Float64Array(bits.map(() => random(2 ** 32)).buffer)[0],
    ].slice(random(4));
    const gap = () => (random(2) === 0 ? 1000 : 1 + random(2 ** random(32)) * (1 + random(9)));
    for (let time = 0; chunk.count < 3000 && chunk.append(time, values[random(values.length)]());)
      time += gap();
    expect(chunk.count).toBeGreaterThan(100);
    const samples = chunk.read().slice();
    const twin = samples.slice().fill(0, 2);
    decode(chunk['words'], twin);
    expectSame(new Uint8Array(samples.buffer), new Uint8Array(twin.buffer));
  });
});
