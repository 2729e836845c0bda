/** FT.PROFILE in a cluster. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';
import { DOCUMENT_COUNT, loadDocuments, searches, vectorOf } from './documents.js';
import { fieldsOf } from './scatter-gather.js';
import { plain, type Query, Twins } from './twins.js';

const opened = new Opened();

function profiled({ args: [command, index, ...rest], resp3 = false }: Query): Query {
  const args = ['FT.PROFILE', index, String(command).slice('FT.'.length), 'QUERY', ...rest];
  const select = (reply: unknown) =>
    reply instanceof Map ? reply.get('Results') : (reply as unknown[])[0];
  return { args, resp3, select };
}

test('the results are those of one server', async () => {
  const twins = await Twins.start(opened);
  await loadDocuments(twins);
  const random = seeded(1);
  for (let i = 0; i < 30; i++)
    expect(await twins.expectEqual(profiled(searches.query(random)))).toBeDefined();
  const count = 'FT.AGGREGATE hashes * GROUPBY 0 REDUCE COUNT 0 AS n'.split(' ');
  expect(await twins.expectEqual(profiled({ args: count }))).toEqual([
    1,
    ['n', `${DOCUMENT_COUNT}`],
  ]);
  const hybrid = 'FT.HYBRID hashes SEARCH run VSIM @at $v PARAMS 2 v'.split(' ');
  const { args, select } = profiled({ args: [...hybrid, vectorOf(random)] });
  const rowsOf = (reply: unknown) => fieldsOf(select!(reply), 'results').results;
  expect(await twins.expectEqual({ args, select: rowsOf })).toHaveLength(10);
});

test('each shard has an entry, and so has the coordinator', async () => {
  const twins = await Twins.start(opened);
  await loadDocuments(twins);
  const { masters } = twins.cluster;
  const client = await twins.client(masters[0]);
  const [, profile] = plain(
    await client.send('FT.PROFILE', 'hashes', 'SEARCH', 'LIMITED', 'QUERY', '*'),
  ) as unknown[];
  const { Shards, Coordinator } = fieldsOf(profile, 'Shards Coordinator');
  const time = expect.stringMatching(/^\d+(\.\d+)?$/);
  const entries = masters.map(({ server }) => [
    ...['Shard ID', server.call('CLUSTER', 'MYID'), 'Total profile time', time, 'Warning', 'None'],
    'Iterators profile',
    ['Type', 'WILDCARD', 'Time', time, 'Counter', server.keys('doc:*').length],
    'Rounds',
    ['statistics', 'results'].map((type) => ['Type', type, 'Time', time]),
  ]);
  expect(Shards).toHaveLength(3);
  expect(Shards).toEqual(expect.arrayContaining(entries));
  expect(Coordinator).toEqual(['Total Coordinator time', time, 'Warning', 'None']);
});
