/** Posting lists against a Map, under inserts and deletes in any order. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { END, PostingCursor } from '../../../src/modules/search/storage/posting-cursor.js';
import { Space, Terms } from '../../../src/modules/search/storage/terms.js';

const id = fc.oneof(fc.nat(300), fc.nat(40_000), fc.nat(2 ** 29));
const payloadLength = fc.oneof({ arbitrary: fc.nat(4), weight: 30 }, fc.nat(700));
const changes = fc.array(fc.tuple(id, payloadLength), { maxLength: 600, size: 'max' });

test('a posting list holds what was added and not deleted, and leaves no memory behind', async () => {
  const property = fc.property(changes, fc.array(id), (toggles, targets) => {
    const arena = new Arena({ debug: true });
    const terms = new Terms(arena);
    const { postings } = terms;
    const term = terms.intern(Space.Words, 'word');
    const model = new Map<number, Buffer>();
    for (const [doc, length] of toggles) {
      if (model.delete(doc)) postings.delete(term, doc);
      else {
        model.set(doc, Buffer.alloc(length, doc));
        postings.add(term, doc, model.get(doc)!, length);
      }
    }
    const ids = [...model.keys()].sort((a, b) => a - b);
    const cursor = new PostingCursor(postings);
    for (const wanted of [ids, targets.toSorted((a, b) => a - b)]) {
      cursor.open(term);
      const found = wanted.map((target) => {
        const doc = cursor.seek(target);
        const payload = cursor.bytes.subarray(cursor.start, cursor.end);
        return doc === END || model.get(doc)?.equals(payload) ? doc : 'another payload';
      });
      expect(found).toEqual(wanted.map((target) => ids.find((doc) => doc >= target) ?? END));
    }
    for (const doc of model.keys()) postings.delete(term, doc);
    terms.release(term);
    expect([arena.leaks(), postings.bytes, postings.blockCount]).toEqual([[], 0, 0]);
  });
  await fc.assert(property, { seed: 1, numRuns: 60 });
});
