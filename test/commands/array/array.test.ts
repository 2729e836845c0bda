// @slow
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { arrayCommands } from '../../../src/commands/array/index.js';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { SparseArray } from '../../../src/keyspace/array/sparse-array.js';
import { narrow } from '../../../src/text/int64.js';
import { describeModuleType, describeReplies } from '../../support/module-type.js';

const LAST = 2n ** 64n - 2n;

describeReplies(
  'arrays',
  [
    ['ARSET k 1 a 7 2.5', ':3'],
    ['ARMSET k 1 Ab 9 -2', ':1'],
    ['ARGET k 1', '"Ab"'],
    ['ARGET k -1', '-ERR invalid array index'],
    ['ARMGET k 0 2', '[null-bulk "7"]'],
    ['ARGETRANGE k 4 2', '[null-bulk "2.5" "7"]'],
    ['ARGETRANGE k 0 1000000', /exceeds maximum/],
    ['ARSCAN k 99 0 LIMIT 2', '[[:9 "-2"] [:3 "2.5"]]'],
    ['ARLEN k', ':10'],
    ['ARCOUNT k', ':4'],
    ['AROP k 0 9 SUM', '"7.5"'],
    ['AROP k 0 9 MIN', '"-2"'],
    ['AROP k 0 9 MAX', '"7"'],
    ['AROP k 0 3 AND', ':2'],
    ['AROP k 0 9 OR', ':-1'],
    ['AROP k 0 3 XOR', ':5'],
    ['AROP k 0 9 USED', ':4'],
    ['AROP k 0 9 MATCH 7', ':1'],
    ['AROP k 0 1 SUM', 'null-bulk'],
    ['ARGREP k - + EXACT ab MATCH . NOCASE', '[:1 :3]'],
    ['ARGREP k + - GLOB *2* RE ^[0-9] AND WITHVALUES', '[[:3 "2.5"]]'],
    ['ARGREP k - + RE \\<5', '[:3]'],
    ['ARGREP k - + RE 2\\>', '[:3 :9]'],
    ['ARGREP k - + RE ^2{,2}[.]', '[:3]'],
    ['ARGREP k - + RE a{~1}', /approximate matching/],
    ['ARGREP k - + RE (', /invalid regular/],
    ['ARGREP k - + RE (a{100}){100}', /too long/],
    ['ARGREP none + - MATCH a', '[]'],
    ['ARINFO k FULL', /^\["count" :4 "len" :10/, /^\{"count"/],
    ['OBJECT ENCODING k', '"sliced-array"'],
    ['ARDEL k 0 1', ':1'],
    ['ARDELRANGE k 3 0 5 99', ':3'],
    ['EXISTS k', ':0'],
    ['ARSEEK k 1', ':0'],
    ['ARRING k 3 a b c d', ':0'],
    ['ARLASTITEMS k 9', '["b" "c" "d"]'],
    ['ARRING k 5 e', ':3'],
    ['ARRING k 2 f', ':0'],
    ['ARLASTITEMS k 9 REV', '["f" "e"]'],
    ['ARNEXT k', ':1'],
    [`ARSEEK k ${LAST}`, ':1'],
    ['ARINSERT k y z', '-ERR insert index overflow'],
    ['ARINSERT k z', `"${LAST}"`, `(${LAST}`],
    ['ARNEXT k', 'null-bulk'],
    [`AROP k ${LAST} 0 USED`, ':3'],
    [`ARGETRANGE k ${LAST - 1n} ${LAST}`, '[null-bulk "z"]'],
    ['ARLASTITEMS k 2 REV', '["z" null-bulk]'],
  ],
  arrayCommands,
);

describeModuleType({
  type: 'array',
  category: 'array',
  build: ['ARSET k 0 one 2 3.5 four five', 'ARMSET k 5000 far'],
  changes: [
    'ARRING k 9 r s',
    'ARSEEK k 20',
    'ARINSERT k a b c',
    'ARSET k 3 x',
    'ARMSET k 7 1',
    'ARDEL k 0',
    'ARDELRANGE k 21 21',
  ],
  reads: [
    'ARSCAN k 0 9999',
    'ARGETRANGE k 0 9',
    'ARNEXT k',
    'ARLASTITEMS k 3',
    'AROP k 0 99 SUM',
    'ARGREP k - + GLOB * LIMIT 3',
  ],
});

function* elements(array: SparseArray, from: bigint, to: bigint) {
  let element: unknown;
  const steps = array.longRead(narrow(from), narrow(to), function* (cursor) {
    while (cursor.next()) {
      element = [cursor.index, cursor.copyValue()];
      yield;
    }
  });
  while (!steps.next().done) yield element;
}

function textAt(array: SparseArray, index: bigint) {
  const value = array.get(narrow(index));
  return value && String(Buffer.from(value.buf.subarray(value.off, value.off + value.len)));
}

/** Indexes change their representation at each of these powers. */
const BASES = [0n, 2n ** 31n - 500n, 2n ** 32n - 500n, 2n ** 53n - 500n, LAST - 1099n];

test.each(BASES)('SparseArray matches a Map under random changes from index %s', async (base) => {
  const index = fc.bigInt(base, base + 900n);
  const step = fc.tuple(
    index,
    fc.nat(200),
    fc.constantFrom('', '17', 'x'.repeat(300)),
    index,
    index,
    fc.boolean(),
  );
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const arena = new Arena({ debug: true });
      const array = new SparseArray(arena);
      const model = new Map<bigint, string>();
      const unfinished: [rest: Iterable<unknown>, expected: string][] = [];
      for (const [first, count, text, from, to, deletes] of steps) {
        for (let i = first; i < first + BigInt(count); i++) {
          array.set(narrow(i), Buffer.from(text + i));
          model.set(i, text + i);
        }
        const within = [...model]
          .filter(([i]) => (i - from) * (i - to) <= 0n)
          .sort(([a], [b]) => Number((a - b) * (to - from)));
        expect([...elements(array, from, to)].join()).toBe(within.join());
        if (count % 3 === 0) {
          const rest = elements(array, from, to);
          rest.next();
          unfinished.push([rest, within.slice(1).join()]);
        }
        if (deletes) {
          array.delete(narrow(from), narrow(to));
          for (const [i] of within) model.delete(i);
        }
        const near = [from, to, first].flatMap((i) => [i, i + 2n, i + 1n, i + 1n, i + 70n]);
        expect(near.map((i) => textAt(array, i))).toEqual(near.map((i) => model.get(i)));
        expect(array.count).toBe(model.size);
      }
      array.delete(0n, LAST);
      // An iteration sees none of the later writes.
      for (const [rest, expected] of unfinished) expect([...rest].join()).toBe(expected);
      expect(array.memoryBytes).toBe(new SparseArray().memoryBytes);
      expect(arena.leaks()).toEqual([]);
    }),
    { seed: 1, numRuns: 30 },
  );
});
