/** Bugs of cluster-wide queries that RediSearch and RedisTimeSeries have fixed. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { type CreateClusterOptions, createCluster, type RespdNode } from '../../src/index.js';
import { DOCUMENTS, shardName, startIndexed } from '../cluster/fan-out/rig.js';
import { Twins } from '../cluster/fan-out/twins.js';
import { Opened } from '../support/opened.js';
import { until } from '../support/wait.js';

const opened = new Opened();
const VECTOR = 'v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2';
const HYBRID = 'FT.HYBRID idx SEARCH word VSIM @v $q PARAMS 2 q zz';
const SUM = 'TS.MRANGE - + FILTER site=a GROUPBY site REDUCE sum';
const WHOLE_SUM = `[[:1 +${DOCUMENTS}]]`;

/** Adds a vector to each document of the rig, and as many series with the value 1. */
async function start(options: CreateClusterOptions = {}) {
  const rig = await startIndexed(opened, options);
  const { cluster, masters, once } = rig;
  await once(masters[0], `FT.ALTER idx SCHEMA ADD ${VECTOR}`);
  for (let i = 0; i < DOCUMENTS; i++) {
    cluster.masterOf(`doc:${i}`).server.call('HSET', `doc:${i}`, 'v', 'AA');
    cluster.masterOf(`s:${i}`).server.call('TS.ADD', `s:${i}`, 1, 1, 'LABELS', 'site', 'a');
  }
  return rig;
}

/** A cluster and one server with the same data. All documents have the same text and vector. */
async function startTwins() {
  const twins = await Twins.start(opened);
  await twins.define(...`FT.CREATE idx SCHEMA t TEXT ${VECTOR}`.split(' '));
  for (let i = 0; i < DOCUMENTS; i++) {
    twins.write('HSET', `doc:${10 + i}`, 't', 'word params timeout', 'v', 'AA');
    for (const time of [1, 2, 35])
      twins.write('TS.ADD', `s:${i}`, time, i * time, 'LABELS', 'site', 'a');
  }
  return twins;
}

const isBlocked = ({ server }: RespdNode) =>
  String(server.call('INFO', 'clients')).includes('blocked_clients:1');

test.each([
  ['tied ranks (RediSearch 10074)', HYBRID],
  ['the search term PARAMS (RediSearch 10566)', HYBRID.replace('word', 'PARAMS')],
  ['the search term TIMEOUT (RediSearch 10566)', HYBRID.replace('word', 'TIMEOUT')],
  [
    'reduced buckets (RedisTimeSeries 2074)',
    'TS.MREVRANGE - + AGGREGATION avg 10 EMPTY FILTER site=a GROUPBY site REDUCE max',
  ],
])('each node replies like one server for %s', async (_, line) => {
  const twins = await startTwins();
  for (const _node of twins.cluster.nodes)
    expect(await twins.expectEqual({ args: line.split(' ') })).toBeInstanceOf(Array);
});

test('each series counts once while slots migrate (RedisTimeSeries 1784, 1864, 1930)', async () => {
  const twins = await startTwins();
  const [source, target] = twins.cluster.masters;
  let isMigrating = true;
  const migration = twins.reshardAtomically(source, 0, 4000, target).finally(() => {
    isMigrating = false;
  });
  while (isMigrating) await twins.expectEqual({ args: SUM.split(' ') });
  await migration;
  await twins.expectEqual({ args: SUM.split(' ') });
});

test.each([HYBRID, SUM])(
  '%s names a shard that dies during it or before it (RediSearch 9985, RedisTimeSeries 2003)',
  async (line) => {
    const { cluster, masters, once } = await start();
    const [first, lost] = masters;
    const name = shardName(lost);
    lost.server.call('CLIENT', 'PAUSE', 60_000, 'ALL');
    const reply = once(first, line);
    await until(() => isBlocked(first));
    await cluster.kill(lost);
    expect(await reply).toContain(name);
    expect(await once(first, line)).toContain(name);
  },
);

test('queries reach a promoted replica (RediSearch 8395, RedisTimeSeries 2104)', async () => {
  const { cluster, masters, once } = await start({ replicas: 1 });
  const [first, lost] = masters;
  expect(await once(first, SUM)).toContain(WHOLE_SUM);
  await cluster.settled();
  await cluster.kill(lost);
  await cluster.advance(30_000);
  await cluster.settled();
  for (const node of cluster.nodes.filter(({ state }) => state === 'running')) {
    expect(await once(node, SUM)).toContain(WHOLE_SUM);
    expect(await once(node, 'FT.SEARCH idx word LIMIT 0 0')).toBe(`[:${DOCUMENTS}]`);
  }
});

test.each(['FT.HYBRID', 'FT.CURSOR READ'])(
  '%s times out on a stalled shard (RediSearch 9310, 10197, 10778)',
  async (command) => {
    const { cluster, masters, once } = await start({
      'cluster-query-timeout': 300,
      'search-timeout': 200,
    });
    const [first, stalled] = masters;
    const name = shardName(stalled);
    // More rows than the coordinator reads ahead.
    for (let i = 0; i < 1000; i++)
      cluster.masterOf(`doc:${i}`).server.call('HSET', `doc:${i}`, 't', 'word');
    const page = await once(first, 'FT.AGGREGATE idx * LOAD 1 @t WITHCURSOR COUNT 1');
    const [, id] = /(\d+)]$/.exec(page)!;
    stalled.server.call('CLIENT', 'PAUSE', 60_000, 'ALL');
    const reply = once(first, command === 'FT.HYBRID' ? HYBRID : `${command} idx ${id} COUNT 999`);
    await until(() => isBlocked(first));
    // A failed read takes a second round, which releases the shards' cursors.
    await until(() => !isBlocked(first), { step: () => cluster.advance(100) });
    expect(await reply).toContain(`${name} did not answer within 500 ms`);
  },
);

test('mixed searches and aggregations on all nodes finish (RediSearch 9031)', async () => {
  const { masters, once } = await start();
  const lines = ['FT.SEARCH idx word', 'FT.AGGREGATE idx word LOAD 1 @t'];
  const replies = Array.from({ length: 120 }, (_, i) => once(masters[i % 3], lines[i % 2]));
  for (const reply of await Promise.all(replies)) expect(reply).toContain('"word"');
});

test('FT.INFO gives no partial count if a shard lacks the index (RediSearch 10771)', async () => {
  const { masters, once } = await start();
  const [first, second] = masters;
  second.server.call('CONFIG', 'SET', 'cluster-query-scope', 'node');
  second.server.call('FT.DROPINDEX', 'idx');
  expect(await once(first, 'FT.INFO idx')).toContain(
    `${shardName(second)} has a different definition`,
  );
});

test('an index is created and searched over TLS (RediSearch 11027)', async () => {
  const cluster = opened.keep(await createCluster({ clock: 'manual', replicas: 0, tls: true }));
  const { caFile, tlsPort } = cluster.masters[0].server;
  const tls = { ca: readFileSync(caFile) };
  const redis = opened.redis({ url: `rediss://127.0.0.1:${tlsPort}` }, { tls, protocol: 2 });
  await redis.call('FT.CREATE', 'idx', 'SCHEMA', 't', 'TEXT');
  for (const key of 'abc') cluster.masterOf(key).server.call('HSET', key, 't', 'word');
  expect(await redis.call('FT.SEARCH', 'idx', 'word', 'LIMIT', 0, 0)).toEqual([3]);
});
