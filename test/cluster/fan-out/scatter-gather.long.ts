/** FT.INFO, FT.TAGVALS, FT.SPELLCHECK and FT.MGET in a cluster, against one server. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Layout } from '../../../src/cluster/fan-out/layout.js';
import { Opened } from '../../support/opened.js';
import { documentKey, loadDocuments } from './documents.js';
import { testEqualReplies } from './equal-replies.js';
import { fieldsOf, scatterGather } from './scatter-gather.js';
import { plain, slotOf, Twins } from './twins.js';

const opened = new Opened();

testEqualReplies(scatterGather, 120);

test('FT.INFO counts each use once, and adds up the indexing failures', async () => {
  const twins = await Twins.start(opened);
  await loadDocuments(twins);
  for (let i = 0; i < 9; i++) twins.write('HSET', documentKey(i), 'price', 'none');
  const select = (reply: unknown) =>
    fieldsOf(reply, 'number_of_uses hash_indexing_failures num_docs max_doc_id dialect_stats');
  for (const line of [
    'FT.SEARCH hashes run SCORER BM25STD.NORM LIMIT 40 5 DIALECT 3',
    'FT.AGGREGATE hashes run GROUPBY 0 REDUCE COUNT 0',
    'FT.TAGVALS hashes color',
    'FT.SPELLCHECK hashes rum',
    'FT.MGET hashes doc:0100',
    'FT.EXPLAIN hashes run',
  ])
    await twins.expectEqual({ args: line.split(' ') });
  expect(await twins.expectEqual({ args: ['FT.INFO', 'hashes'], select })).toMatchObject({
    number_of_uses: 7,
    hash_indexing_failures: 9,
    num_docs: 231,
  });
  const [node] = twins.cluster.masters;
  const info = plain(await (await twins.client(node, true)).send('FT.INFO', 'hashes'));
  const price = (info as Map<string, Map<string, Map<string, unknown>>[]>).get(
    'field statistics',
  )![3];
  expect([...price.get('Index Errors')!.values()]).toEqual([
    9,
    'Invalid value for the NUMERIC field price',
    expect.stringMatching(/^doc:000/),
  ]);
});

test('FT.INFO shows the initial scan of another shard', async () => {
  const twins = await Twins.start(opened);
  const busy = twins.cluster.masterOf('{a}');
  const idle = await twins.client(twins.cluster.masterOf('{b}'));
  const count = 60_000;
  for (let i = 0; i < count; i++) busy.server.call('HSET', `{a}${i}`, 't', 'word');
  await twins.define('FT.CREATE', 'idx', 'SCHEMA', 't', 'TEXT');
  const progress = async () =>
    fieldsOf(plain(await idle.send('FT.INFO', 'idx')), 'indexing percent_indexed num_docs');
  let last = await progress();
  expect(last.indexing).toBe(1);
  for (; last.indexing === 1; last = await progress())
    expect(Number(last.percent_indexed)).toBeLessThan(1);
  expect(last).toEqual({ indexing: 0, percent_indexed: '1', num_docs: count });
});

test("a copy of another shard's key is left out", async () => {
  const twins = await Twins.start(opened);
  await twins.define('FT.CREATE', 'idx', 'SCHEMA', 't', 'TEXT', 'u', 'TEXT', 'tag', 'TAG');
  twins.write('HSET', 'a', 't', 'current', 'tag', 'current');
  twins.write('HSET', 'b', 'u', 'stale');
  const [owner, other] = ['a', 'b'].map((key) => twins.cluster.masterOf(key));
  const client = await twins.client(other);
  const ownerId = owner.server.call('CLUSTER', 'MYID') as string;
  await client.send('CLUSTER', 'SETSLOT', slotOf('a'), 'IMPORTING', ownerId);
  await client.send('ASKING');
  await client.send('HSET', 'a', 't', 'stale outdated', 'tag', 'outdated');
  await client.send('CLUSTER', 'SETSLOT', slotOf('a'), 'STABLE');
  expect(other.server.keys().sort()).toEqual(['a', 'b']);
  // An atomic migration leaves such copies, but only for a moment.
  const copies = vi.spyOn(Layout.prototype, 'mayHaveCopies', 'get').mockReturnValue(true);
  onTestFinished(() => copies.mockRestore());
  const select = (reply: unknown) => fieldsOf(reply, 'num_docs num_records');
  await twins.expectEqual({ args: ['FT.INFO', 'idx'], select });
  await twins.expectEqual({ args: ['FT.TAGVALS', 'idx', 'tag'] });
  await twins.expectEqual({ args: ['FT.MGET', 'idx', 'a', 'b', 'a'] });
  await twins.expectEqual({ args: ['FT.SPELLCHECK', 'idx', 'outdated stalk @t:stal'] });
});

test('a missing shard is an error, or a warning if partial results are allowed', async () => {
  const twins = await Twins.start(opened);
  await twins.define('FT.CREATE', 'idx', 'SCHEMA', 't', 'TEXT', 'tag', 'TAG');
  const [node, , lost] = twins.cluster.masters;
  const name = `:${lost.port} `;
  await twins.cluster.kill(lost);
  const client = await twins.client(node, true);
  const ask = async (line: string) => plain(await client.send(...line.split(' ')));
  const maps = ['FT.INFO idx', 'FT.SPELLCHECK idx word'];
  for (const line of [...maps, 'FT.TAGVALS idx tag', 'FT.MGET idx a'])
    expect(await ask(line)).toEqual({ error: expect.stringContaining(name) });
  await ask('CONFIG SET cluster-query-partial-results yes');
  for (const line of maps)
    expect(fieldsOf(await ask(line), 'warning').warning).toEqual([expect.stringContaining(name)]);
});
