/** Cluster-wide queries while shards fail, stall or migrate slots, and under load. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { createCluster, type RespdNode } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { ask, run, text } from '../../support/resp-client.js';
import { ALL, COUNT, DOCUMENTS, idOf, shardName, startIndexed } from './rig.js';
import { slotOf, Twins } from './twins.js';

const opened = new Opened();
const clientsOf = ({ server }: RespdNode) =>
  (server.call('CLIENT', 'LIST') as string).trim().split('\n');

describe('a partial answer never looks whole', () => {
  test('a shard that is down is named, before and after it is marked as failed', async () => {
    const { cluster, masters, once } = await startIndexed(opened);
    const [first, , last] = masters;
    const name = shardName(last);
    expect(await once(first, COUNT)).toBe(ALL);
    await cluster.kill(last);
    expect(await once(first, COUNT)).toContain(`-CLUSTERDOWN ${name} cannot be reached`);
    await cluster.advance(10_000);
    expect(await once(first, COUNT)).toBe(`-CLUSTERDOWN ${name} is unreachable (PFAIL or FAIL)`);
    await cluster.restart(last);
    await cluster.settled();
    expect(await once(first, COUNT)).toBe(ALL);
  });

  test('a slow shard is named, and the coordinator serves other clients meanwhile', async () => {
    const { cluster, masters, once } = await startIndexed(opened, { 'cluster-query-timeout': 300 });
    const [first, second] = masters;
    await once(first, COUNT);
    second.server.call('CLIENT', 'PAUSE', 1500, 'ALL');
    const reply = once(first, `${COUNT} TIMEOUT 200`);
    await expect.poll(() => first.server.call('INFO', 'clients')).toContain('blocked_clients:1');
    expect(await once(first, 'PING')).toBe('+PONG');
    await cluster.advance(600);
    expect(await reply).toBe(`-ERR ${shardName(second)} did not answer within 500 ms`);
    await cluster.advance(1000);
    expect(await once(first, COUNT)).toBe(ALL);
  });

  test('cluster-query-partial-results leaves the shard out, with a warning', async () => {
    const { cluster, connect, masters } = await startIndexed(opened, {
      'cluster-query-partial-results': true,
    });
    const [first, , last] = masters;
    const [name, left] = [shardName(last), DOCUMENTS - last.server.keys().length];
    await cluster.kill(last);
    await cluster.advance(10_000);
    const client = await connect(first);
    expect(await ask(client, COUNT)).toBe(`[:${left}]`);
    expect(await run(client, 'HELLO 3', COUNT)).toContain(
      `"warning": ["The result is partial. ${name} is unreachable (PFAIL or FAIL)"], "total_results": :${left}`,
    );
  });
});

test('nodes query each other over TLS if the cluster uses it', async () => {
  const cluster = opened.keep(await createCluster({ clock: 'manual', replicas: 0, tls: true }));
  const { caFile, tlsPort } = cluster.masters[0].server;
  const redis = opened.redis(
    { url: `rediss://127.0.0.1:${tlsPort}` },
    { tls: { ca: readFileSync(caFile) } },
  );
  for (const key of 'abcdef')
    cluster.masterOf(key).server.call('TS.ADD', key, 1, 1, 'LABELS', 'site', 'a');
  expect(await redis.call('TS.QUERYINDEX', 'site=a')).toEqual([...'abcdef']);
  const { server } = cluster.masters[1];
  expect(
    clientsOf(cluster.masters[1]).find((line) => line.includes('cmd=ts.queryindex')),
  ).toContain(`:${server.tlsPort} `);
});

test('many clients share a bounded number of connections, which are replaced when they close', async () => {
  const { masters, once } = await startIndexed(opened);
  const [first, second] = masters;
  const before = clientsOf(second).length;
  const replies = () =>
    Promise.all(
      Array.from({ length: 100 }, () => once(first, 'FT.SEARCH idx word LIMIT 0 1 NOCONTENT')),
    );
  expect(new Set(await replies())).toEqual(new Set([`[:${DOCUMENTS} "doc:0"]`]));
  expect(clientsOf(second).length - before).toBeLessThanOrEqual(16);
  second.server.call('CLIENT', 'KILL', 'TYPE', 'normal');
  expect(new Set(await replies()).size).toBe(1);
});

test("a client that disconnects releases the shards' slot migrations", async () => {
  const { cluster, connect, masters, once } = await startIndexed(opened);
  const key = masters[0].server.keys()[0];
  const move = await cluster.openSlot(key, masters[1]);
  // The locks are taken in the order of the IDs, so the query then holds all others.
  const stalled = masters.toSorted((a, b) => idOf(a).localeCompare(idOf(b))).at(-1)!;
  const coordinator = masters.find((node) => node !== stalled)!;
  await cluster.pause(stalled);
  const client = await connect(coordinator);
  client.write(...COUNT.split(' '));
  await expect
    .poll(() => coordinator.server.call('INFO', 'clients'))
    .toContain('blocked_clients:1');
  coordinator.server.call('CLIENT', 'KILL', 'TYPE', 'normal');
  await cluster.resume(stalled);
  await move.move(key);
  expect(await once(coordinator, COUNT)).toBe(ALL);
});

test('the keys that an aborted import has left behind do not count', async () => {
  const { connect, masters, once } = await startIndexed(opened);
  const [source, target] = masters;
  const [key] = source.server.keys();
  const setslot = `CLUSTER SETSLOT ${slotOf(key)}`;
  expect(await once(source, COUNT)).toBe(ALL);
  const steps = [`${setslot} IMPORTING ${idOf(source)}`, 'ASKING', `HSET ${key} t word`];
  expect(await run(await connect(target), ...steps, `${setslot} STABLE`)).toBe('+OK');
  for (const node of masters) expect(await once(node, COUNT)).toBe(ALL);
});

test('each key counts once while keys migrate back and forth, and neither side starves', async () => {
  const twins = await Twins.start(opened);
  const { cluster } = twins;
  const count = 20_000;
  await twins.define('FT.CREATE', 'idx', 'SCHEMA', 't', 'TEXT');
  const keys = Array.from({ length: count }, (_, i) => (i < 200 ? `{${i % 20}}${i}` : `k${i}`));
  for (const key of keys) cluster.masterOf(key).server.call('HSET', key, 't', 'word');
  const masters = [...cluster.masters];
  let isOver = false;
  const totals: string[] = [];
  const readers = [...masters, ...masters].map(async (node) => {
    const client = await opened.client(node);
    while (!isOver) totals.push(await text(client, 'FT.SEARCH idx word|other LIMIT 0 0'));
  });
  try {
    const [first, second] = masters;
    for (const [from, to] of [
      [first, second],
      [second, first],
      [first, second],
    ])
      await twins.reshardAtomically(from, 100, 1000, to);
    for (const target of masters) await twins.reshardByKey(keys.slice(0, 12), target);
  } finally {
    isOver = true;
    await Promise.all(readers);
  }
  expect(totals.length).toBeGreaterThan(100);
  expect(new Set(totals)).toEqual(new Set([`:${count}`]));
});
