import { expect, test } from 'vitest';
import { createServer } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();

test('inputs of every encoding can share their views', async () => {
  const server = opened.keep(await createServer());
  const below = seeded(1);
  const sets = Array.from({ length: 20 }, (_, i) => {
    const all = Array.from({ length: i % 3 ? 120 - i : 600 }, (_, n) => String(n));
    const members = all.filter(() => below(20) > 0).concat(i % 4 ? `own${i}` : []);
    if (i % 2 === 0) server.call('SADD', i, ...members);
    else server.call('ZADD', i, ...members.flatMap((member) => [1, member]));
    return members;
  });
  const keys = [...sets.keys()].reverse();
  const combined = (name: string) => (server.call(name, keys.length, ...keys) as string[]).sort();
  const common = sets[0]!.filter((member) => sets.every((set) => set.includes(member)));
  expect(common.length).toBeGreaterThan(10);
  expect(combined('ZINTER')).toEqual(common.sort());
  expect(combined('ZUNION')).toEqual([...new Set(sets.flat())].sort());
  expect(combined('ZDIFF')).toEqual(['own19']);
});
