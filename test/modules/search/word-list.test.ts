/** The packed words that indexing uses, against the tokenizer that queries use. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { Terms } from '../../../src/modules/search/storage/terms.js';
import { StopWords, WordList } from '../../../src/modules/search/text/word-list.js';
import { encoded, wordsOf } from '../../../src/modules/search/text/words.js';

const STOP_WORDS = new Set(['a', 'abab', 'ababab', encoded('é')]);
const piece = fc.constantFrom(...'aAb_1 ,\\\t\n\0éÉΣ中', 'ab', 'abab', 'abcdefgh');
const text = fc.oneof(
  fc.array(piece, { maxLength: 30 }).map((pieces) => encoded(pieces.join(''))),
  fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('latin1')),
);

test('a word list has the words of the tokenizer, and each gets its own term', async () => {
  const terms = new Terms(new Arena());
  const language = fc.constantFrom('english', 'chinese');
  const property = fc.property(text, language, fc.boolean(), (one, name, releases) => {
    const list = new WordList(new StopWords(STOP_WORDS));
    list.addText(one, name);
    const words = [...wordsOf(one, name)].flatMap(({ word }) => (STOP_WORDS.has(word) ? [] : word));
    const ids = terms.internWords(list);
    expect(ids.map((id) => terms.textOf(id))).toEqual(words);
    // Other words then reuse the IDs.
    for (const id of releases ? new Set(ids) : []) terms.release(id);
  });
  await fc.assert(property, { seed: 1, numRuns: 2000 });
});
