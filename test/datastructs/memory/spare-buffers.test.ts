import { expect, test } from 'vitest';
import { SpareBuffers } from '../../../src/datastructs/memory/spare-buffers.js';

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
  const spare = new SpareBuffers();
  for (const buffer of all) spare.add(buffer);
  const taken = [9, 8, 8, 8, 8, 1].map((mib) => all.indexOf(spare.take(mib * MIB)));
  expect(taken).toEqual([-1, 4, 3, 2, -1, 5]);
});
