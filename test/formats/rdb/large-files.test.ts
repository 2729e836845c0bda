/** The shortcuts of the loader give the same data, and keep its checks. */
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { RdbKernels } from '../../../src/datastructs/simd/rdb.js';
import { SCALAR_BYTES } from '../../../src/formats/kernels.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { readRdb, writeRdb } from '../../support/rdb-file.js';
import { seeded } from '../../support/seeded.js';
import { emptyKeyspace, facts } from '../rdb-support.js';

describe('a file that is decompressed and checksummed in place', () => {
  const random = seeded(1);
  /** It shrinks to about a half. */
  const text = (bytes: number) => {
    const piece = Buffer.from(Array.from({ length: bytes >> 1 }, () => random(256)));
    const blocks = [];
    for (let at = 0; at < piece.length; at += 32)
      blocks.push(...Array(2).fill(piece.subarray(at, at + 32)));
    return Buffer.concat(blocks);
  };
  let file: Buffer;
  let expected: string[];

  beforeAll(() => {
    const rig = new HandlerRig(coreCommands);
    for (let i = 0; i < 1500; i++) {
      rig.run(['SET', text(60), text(60 + random(3000))]);
      rig.run(['HSET', text(60), text(60), text(200), text(60), text(random(3000))]);
    }
    // Around the sizes of the kernels' buffers.
    for (const bytes of [131_072, 131_074, 600_000, 2_200_000])
      rig.run(['SET', text(60), text(bytes)]);
    file = writeRdb(rig.keyspace);
    expected = facts(rig.keyspace);
    expect(file.length).toBeGreaterThan(2 * SCALAR_BYTES);
  });

  it.each([1001, 32_768, 300_000, 1_100_000])('loads in chunks of %i bytes', (chunkBytes) => {
    const inPlace = vi.spyOn(RdbKernels.prototype, 'decompressInPlace');
    onTestFinished(() => inPlace.mockRestore());
    const keyspace = emptyKeyspace();
    expect(readRdb(keyspace, file, { chunkBytes }).fault).toBeUndefined();
    expect(facts(keyspace)).toEqual(expected);
    if (chunkBytes < 1e6 && process.env.RESPD_SIMD !== '0') expect(inPlace).toHaveBeenCalled();
  });

  it('is refused if a byte has changed', () => {
    const reasons = new Set<string>();
    for (let i = 0; i < 40; i++) {
      const damaged = Buffer.from(file);
      damaged[SCALAR_BYTES + 100_000 + random(400_000)] ^= 1 + random(255);
      reasons.add(
        readRdb(emptyKeyspace(), damaged, { chunkBytes: 32_768 }).fault.reason.slice(0, 11),
      );
    }
    expect([...reasons]).toEqual(expect.arrayContaining(['RDB CRC err', 'Invalid LZF']));
  });
});

describe('a collection that is stored member by member', () => {
  const string = (text: string) =>
    Buffer.concat([Buffer.from([0x40, text.length]), Buffer.from(text)]);
  const load = (type: number, count: number, strings: string[]) => {
    const keyspace = emptyKeyspace();
    const head = Buffer.from([type, 1, 107, 0x40 | (count >> 8), count & 0xff]);
    const parts = [Buffer.from('REDIS0004'), head, ...strings.map(string), Buffer.from([0xff])];
    return readRdb(keyspace, Buffer.concat(parts)).fault?.reason ?? facts(keyspace)[0];
  };
  const built = (...request: string[]) => {
    const rig = new HandlerRig(coreCommands);
    rig.run(request);
    return facts(rig.keyspace)[0];
  };
  const names = (count: number) =>
    Array.from({ length: count }, (_, i) => (i < 3 ? `${i}` : `f${i}x`));

  it.each([1, 11, 64, 65, 128, 129, 512, 513])(
    'of %i members is as if commands had built it',
    (count) => {
      expect(load(2, count, names(count))).toBe(built('SADD', 'k', ...names(count)));
      for (const longAt of [0, count - 1, count]) {
        const pairs = names(count).flatMap((name, i) => [
          name,
          i === longAt ? 'v'.repeat(70) : 'v',
        ]);
        expect(load(4, count, pairs)).toBe(built('HSET', 'k', ...pairs));
      }
    },
  );

  it.each([1, 11, 100, 600])('is refused if one of %i members is repeated', (count) => {
    for (const at of [0, count >> 1, count - 1]) {
      const all = [...names(count), names(count)[at]];
      expect(load(2, count + 1, all)).toBe('Duplicate set members detected');
      expect(
        load(
          4,
          count + 1,
          all.flatMap((name) => [name, 'v']),
        ),
      ).toBe('Duplicate hash fields detected');
    }
  });
});
