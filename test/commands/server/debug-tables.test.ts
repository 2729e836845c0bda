import { expect, it, vi } from 'vitest';
import { dictTables } from '../../../src/commands/server/debug/tables.js';
import { Dict } from '../../../src/datastructs/dict.js';
import { Arena } from '../../../src/datastructs/memory/arena.js';

it('DEBUG HTSTATS counts the entries of a shrinking table without scanning the old table', () => {
  const dict = new Dict(new Arena());
  dict.expand(4096);
  for (let i = 0; i < 10; i++) dict.insert(Buffer.of(i), 0, 1, i + 1, 0, 0);
  dict.shrinkIfSparse();
  for (let i = 0; i < 3; i++) dict.rehashStep();
  const walks = vi.spyOn(dict, 'chainLengths');
  expect(dictTables(dict, false).match(/elements: \d+/g)).toEqual(['elements: 7', 'elements: 3']);
  expect(walks.mock.calls).toEqual([[1]]);
});
