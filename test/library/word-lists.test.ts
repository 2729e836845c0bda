import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { WordLists } from '../../src/library/helpers/word-lists.js';

test('word lists come back as they were added, whatever their sizes', async () => {
  const size = fc.oneof(fc.nat(20), fc.nat(3000), fc.constant(1_100_000));
  const word = fc.oneof(
    fc.string({ unit: 'grapheme-ascii' }),
    fc.tuple(size, fc.nat(255)).map(([length, byte]) => Buffer.alloc(length, byte)),
  );
  const digest = (list) => list.map((one) => Buffer.from(one).toString('latin1'));
  const property = fc.property(fc.array(fc.array(word, { maxLength: 4 })), (lists) => {
    const stored = new WordLists();
    for (const list of lists) stored.add(list);
    expect([...stored].map(digest)).toEqual(lists.map(digest));
  });
  await fc.assert(property, { numRuns: 40 });
});
