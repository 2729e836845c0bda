/** FT.AGGREGATE over more hits than fit in one page or one batch of a sort. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Row } from '../../../src/modules/search/aggregate/rows.js';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();

test('rows come in write order, and only those of the reply get a Map', async () => {
  const server = await opened.server({});
  const run = (line: string) => server.call(...(line.split(' ') as [string])) as string[][];
  run('FT.CREATE i SCHEMA c TAG SORTABLE n NUMERIC SORTABLE');
  const below = seeded(1);
  const model = new Map<number, { c: string; n: number }>();
  for (let i = 0; i < 1500; i++) {
    const [key, c, n] = [below(1000), `c${below(9)}`, (i * 7919) % 1500];
    run(`HSET ${key} c ${c} n ${n}`);
    model.delete(key);
    model.set(key, { c, n });
    if (i === 700) run('FT.SEARCH i *');
  }
  const all = [...model.values()];
  const sums = new Map<string, number>();
  for (const { c, n } of all) sums.set(c, (sums.get(c) ?? 0) + n);
  const maps = vi.spyOn(Row.prototype, 'properties', 'get');
  onTestFinished(() => maps.mockRestore());
  expect(run('FT.AGGREGATE i * GROUPBY 1 @c REDUCE SUM 1 @n AS s').slice(1)).toEqual(
    [...sums].map(([c, sum]) => ['c', c, 's', `${sum}`]),
  );
  const page = all.sort((a, b) => b.n - a.n).slice(5, 15);
  expect(run('FT.AGGREGATE i * SORTBY 2 @n DESC LIMIT 5 10')).toEqual([
    all.length,
    ...page.map(({ n }) => ['n', `${n}`]),
  ]);
  expect(maps).toHaveBeenCalledTimes(sums.size + page.length);
});
