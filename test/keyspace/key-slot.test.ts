import { expect, test } from 'vitest';
import { keySlot } from '../../src/keyspace/key-slot.js';

// The expected slots are the replies of `CLUSTER KEYSLOT` on redis-server 7.0.
test.each([
  ['foo', 12182],
  ['', 0],
  ['123456789', 12739],
  ['{foo}bar', 12182],
  ['a{foo}{bar}', 12182],
  ['{}foo', 9500],
  ['foo{}{bar}', 8363],
  ['foo{{bar}}zap', 4015],
  ['{foo', 13308],
])('%j hashes to slot %i', (key, slot) => {
  const buf = Buffer.from(`xx${key}yy`);
  expect(keySlot(buf, 2, key.length)).toBe(slot);
});
