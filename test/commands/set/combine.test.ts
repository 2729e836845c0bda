/** Unions, intersections and differences beside a model, as their results pass through each encoding. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';

const opened = new Opened();
const integer = fc.nat(200).map(String);
const word = fc.nat(200).map((n) => `member:${n}`);
const members = fc.oneof(
  ...[integer, word, fc.oneof(integer, word)].map((member) =>
    fc.uniqueArray(member, { minLength: 1, maxLength: 160, size: 'max' }),
  ),
);

test('one result after another has each of its members once', async () => {
  const server = await opened.server({});
  const keys = ['a', 'b', 'c'];
  const property = fc.property(fc.tuple(members, members, members), (sets) => {
    server.call('FLUSHALL');
    for (const [i, key] of keys.entries()) server.call('SADD', key, ...sets[i]);
    const [first, ...others] = sets;
    const expected = {
      SUNION: [...new Set(sets.flat())],
      SINTER: first.filter((member) => others.every((set) => set.includes(member))),
      SDIFF: first.filter((member) => !others.some((set) => set.includes(member))),
    };
    for (const [name, result] of Object.entries(expected)) {
      expect(server.call(name, ...keys).sort()).toEqual(result.sort());
      expect(server.call(`${name}STORE`, 'result', ...keys)).toBe(result.length);
      expect(server.call('SMEMBERS', 'result').sort()).toEqual(result);
    }
    expect(server.call('SUNIONCARD', keys.length, ...keys)).toBe(expected.SUNION.length);
  });
  await fc.assert(property, { seed: 1, numRuns: 150 });
});
