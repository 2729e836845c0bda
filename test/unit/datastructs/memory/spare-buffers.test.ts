import { expect, test } from 'vitest';
import { SpareBuffers } from '../../../../src/datastructs/memory/spare-buffers.js';

const MIB = 1 << 20;

test('a spare buffer is handed out once, and only for a size close to its own', () => {
  const spare = new SpareBuffers();
  const buffer = Buffer.allocUnsafeSlow(MIB);
  spare.add(buffer);
  expect([spare.take(MIB + 1), spare.take(MIB / 2)]).toEqual([undefined, undefined]);
  expect(spare.take(MIB - 1000) === buffer).toBe(true);
  expect(spare.take(MIB)).toBeUndefined();
});

test('spare buffers that are too large or too many are discarded, and never handed out', () => {
  const all = [9, 8, 8, 8, 8, 1].map((mib) => Buffer.allocUnsafeSlow(mib * MIB));
  const discarded = [];
  const spare = new SpareBuffers((buffer) => discarded.push(all.indexOf(buffer)));
  for (const buffer of all) spare.add(buffer);
  expect(discarded).toEqual([0, 1]);
  const taken = [9, 8, 8, 8, 8, 1].map((mib) => all.indexOf(spare.take(mib * MIB)));
  expect(taken).toEqual([-1, 4, 3, 2, -1, 5]);
});

test('spare buffers are discarded once no new ones arrive', () => {
  let discarded = 0;
  const spare = new SpareBuffers(() => discarded++);
  for (let i = 0; i < 3; i++) {
    spare.add(Buffer.allocUnsafeSlow(MIB));
    spare.age();
  }
  expect(discarded).toBe(0);
  spare.age();
  expect([discarded, spare.take(MIB)]).toEqual([3, undefined]);
});
