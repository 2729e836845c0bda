/** The TS.* queries by label in a cluster. series.long.ts compares all their options with one server. */
import { Cluster } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import type { RespdNode } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { plain, slotOf, Twins } from './twins.js';

const opened = new Opened();
const SUM = 'TS.MRANGE - + FILTER site=a GROUPBY site REDUCE sum';
const sumOf = (value: number) => [['site=a', [], [[1, String(value)]]]];

/** Three masters, with 30 series whose value is 10. `ask` uses one connection to the first master. */
async function start(options = {}) {
  const twins = await Twins.start(opened, { masters: 3, ...options });
  const keys = Array.from({ length: 30 }, (_, i) => `s:${i}`);
  for (const key of keys) twins.write('TS.ADD', key, 1, 10, 'LABELS', 'site', 'a', 'id', key);
  const { cluster } = twins;
  const client = await opened.client(cluster.masters[0]);
  const ask = async (line: string) => plain(await client.send(...line.split(' ')));
  return { twins, cluster, ask };
}

const call = ({ server }: RespdNode, line: string) => server.call(...(line.split(' ') as [string]));

test('a cluster client gets the sum of all shards', async () => {
  const { cluster } = await start();
  const redis = new Cluster([{ host: '127.0.0.1', port: cluster.masters[0].port }], {
    redisOptions: { protocol: 2 },
  });
  onTestFinished(() => redis.disconnect());
  for (let i = 0; i < 6; i++)
    expect(await redis.call('TS.MRANGE', SUM.split(' ').slice(1))).toEqual(sumOf(300));
});

test('a transaction, a script and a synchronous call need cluster-query-scope node', async () => {
  const { ask, cluster } = await start();
  const [first] = cluster.masters;
  await ask('MULTI');
  await ask(SUM);
  expect(await ask('EXEC')).toEqual([
    {
      error:
        'Can not run multi sharded command inside a multi exec, lua, or when blocking is not allowed',
    },
  ]);
  expect(() => call(first, "EVAL return(redis.call('TS.QUERYINDEX','site=a')) 0")).toThrow(
    'Can not run multi sharded command',
  );
  expect(() => call(first, SUM)).toThrow(/with a client, or set cluster-query-scope/);
  await ask('CONFIG SET cluster-query-scope node');
  expect(call(first, SUM)).toEqual(sumOf(10 * first.server.keys().length));
});

test('the key patterns of the shard and of the coordinator both apply', async () => {
  const { ask, cluster } = await start();
  const [first, second] = cluster.masters;
  const [key] = second.server.keys();
  const allow = (patternAt: (node: RespdNode) => string) => {
    for (const node of cluster.masters)
      call(node, `ACL SETUSER reader on >secret +@all resetkeys ~${patternAt(node)}`);
  };
  allow(() => '*');
  await ask('AUTH reader secret');
  expect(await ask(SUM)).toEqual(sumOf(300));
  const refused = { error: expect.stringMatching(/^NOPERM .*read permission/) };

  allow((node) => (node === first ? key : '*'));
  for (const line of [SUM, 'TS.MGET FILTER site=a']) expect(await ask(line)).toEqual(refused);
  for (const line of ['TS.QUERYINDEX site=a', 'TS.QUERYLABELS VALUES id'])
    expect(await ask(line)).toEqual([key]);

  allow((node) => (node === second ? key : '*'));
  for (const line of [SUM, 'TS.MGET FILTER site=a']) expect(await ask(line)).toEqual(refused);
  for (const line of ['TS.QUERYINDEX site=a', 'TS.QUERYLABELS VALUES id'])
    expect(await ask(line)).toHaveLength(31 - second.server.keys().length);
});

test('a query covers the selected database', async () => {
  const { ask, cluster } = await start({ 'cluster-databases': 2 });
  const other = await opened.client(cluster.masterOf('foo'));
  await other.send('SELECT', 1);
  await other.send('TS.ADD', 'foo', 1, 7, 'LABELS', 'site', 'a');
  await ask('SELECT 1');
  expect(await ask(SUM)).toEqual(sumOf(7));
});

test('a key that is on two shards counts once, with the value that clients see', async () => {
  const { ask, cluster } = await start();
  const [, source, target] = cluster.masters;
  const [key] = source.server.keys();
  call(target, `CLUSTER SETSLOT ${slotOf(key)} IMPORTING ${call(source, 'CLUSTER MYID')}`);
  await (await opened.client(source)).send(
    'MIGRATE',
    '127.0.0.1',
    target.port,
    key,
    0,
    60_000,
    'COPY',
  );
  expect(target.server.keys()).toContain(key);
  call(source, `TS.ADD ${key} 1 11 ON_DUPLICATE last`);
  expect(await ask(SUM)).toEqual(sumOf(301));
  expect(await ask('TS.QUERYINDEX site=a')).toHaveLength(30);
});

test('a shard that is down fails the query, unless partial results are allowed', async () => {
  const { ask, cluster } = await start();
  const [, , last] = cluster.masters;
  const { length } = last.server.keys();
  await cluster.kill(last);
  expect(await ask(SUM)).toEqual({ error: expect.stringContaining(`:${last.port} `) });
  await ask('CONFIG SET cluster-query-partial-results yes');
  expect(await ask(SUM)).toEqual(sumOf(300 - 10 * length));
});

test('a compaction rule continues during and after both kinds of slot migration', async () => {
  const { ask, twins, cluster } = await start();
  const [first, second, third] = cluster.masters;
  const slot = slotOf('bar');
  twins.write('TS.CREATE', '{bar}raw');
  for (const name of ['sum', 'max']) {
    twins.write('TS.CREATE', `{bar}${name}`, 'LABELS', 'kind', 'compacted');
    twins.write('TS.CREATERULE', '{bar}raw', `{bar}${name}`, 'AGGREGATION', name, 10);
  }
  let time = 0;
  /** Continues the open bucket and closes it. */
  const writeAt = async (node: RespdNode) => {
    for (const step of [3, 7]) {
      time += step;
      for (const server of [twins.single, node.server])
        server.call('TS.ADD', '{bar}raw', time, time);
    }
    await twins.expectEqual({ args: 'TS.MRANGE - + LATEST FILTER kind=compacted'.split(' ') });
  };
  await writeAt(first);

  const secondId = call(second, 'CLUSTER MYID');
  call(second, `CLUSTER SETSLOT ${slot} IMPORTING ${call(first, 'CLUSTER MYID')}`);
  call(first, `CLUSTER SETSLOT ${slot} MIGRATING ${secondId}`);
  const migrate = `MIGRATE 127.0.0.1 ${second.port} {bar}sum 0 60000`;
  await ask('ACL SETUSER default resetkeys ~{bar}sum');
  expect(await ask(migrate)).toEqual({ error: expect.stringMatching(/^NOPERM .*compaction rule/) });
  await ask('ACL SETUSER default allkeys');
  expect(await ask(migrate)).toBe('OK');
  expect(call(first, `CLUSTER COUNTKEYSINSLOT ${slot}`)).toBe(0);
  await writeAt(second);
  for (const node of [second, first]) call(node, `CLUSTER SETSLOT ${slot} NODE ${secondId}`);
  await cluster.settled();

  await twins.reshardAtomically(second, slot, slot, third);
  await writeAt(third);
});
