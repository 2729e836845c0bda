/** `cluster-databases`. With two masters, the first owns `bar` (slot 5061). */

import { expect, test } from 'vitest';
import { createCluster } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { run } from '../support/resp-client.js';
import { until } from '../support/wait.js';
import { Nodes } from './nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const FOUR = { 'cluster-databases': 4 };

test('SELECT, MOVE and COPY reach the other databases, and slot checks cover all of them', async () => {
  const [a, b] = await nodes.masters(2, () => FOUR);
  expect(await a.ask('SELECT 4')).toBe('-ERR DB index is out of range');
  expect(await run(a.client, 'SELECT 1', 'SET bar 1', 'COPY bar {bar}2 DB 2')).toBe(':1');
  expect(await a.ask('MOVE bar 3')).toBe(':1');
  expect(await a.ask('SWAPDB 0 1')).toBe('-ERR SWAPDB is not allowed in cluster mode');
  expect(await a.ask('CLUSTER COUNTKEYSINSLOT 5061')).toBe(':0');
  expect(await run(a.client, 'SELECT 2', 'CLUSTER GETKEYSINSLOT 5061 9')).toBe('["{bar}2"]');
  await a.ask('SELECT 0');
  expect(await a.ask('CLUSTER SLOT-STATS SLOTSRANGE 5061 5061')).toMatch(/key-count\D+2/);
  expect(await a.ask(`CLUSTER SETSLOT 5061 NODE ${b.id}`)).toContain('still hold keys');
  expect(await a.ask('CLUSTER FLUSHSLOTS')).toContain('DB must be empty');
  expect(await a.ask('CLUSTER RESET')).toContain('containing keys');
  await b.ask(`CLUSTER SETSLOT 5061 IMPORTING ${a.id}`);
  await b.ask(`CLUSTER SETSLOT 5061 NODE ${b.id}`);
  await nodes.until(a, 'INFO keyspace', /^# Keyspace\s*$/);
});

test('an open slot is routed by the selected database, and rejects MOVE and COPY to another', async () => {
  const [a, b] = await nodes.masters(2, () => FOUR);
  await run(a.client, 'SELECT 1', 'SET bar 1');
  await b.ask(`CLUSTER SETSLOT 5061 IMPORTING ${a.id}`);
  await a.ask(`CLUSTER SETSLOT 5061 MIGRATING ${b.id}`);
  expect(await a.ask('MOVE bar 2')).toMatch(/^-TRYAGAIN/);
  expect(await a.ask('COPY bar bar REPLACE DB 2')).toMatch(/^-TRYAGAIN/);
  expect(await run(a.client, 'SELECT 0', 'GET bar')).toMatch(/^-ASK/);
  expect(await run(a.client, 'MULTI', 'SELECT 1', 'GET bar', 'EXEC')).toContain('"1"');
  expect(await a.ask(`MIGRATE 127.0.0.1 ${b.server.port} bar 1 5000`)).toBe('+OK');
  expect(await run(b.client, 'SELECT 1', 'ASKING', 'GET bar')).toBe('"1"');
  expect(await run(b.client, 'ASKING', 'MOVE bar 2')).toMatch(/^-TRYAGAIN/);
});

test('an atomic migration moves the keys and concurrent writes of every database', async () => {
  const [a, b] = await nodes.masters(2, () => FOUR);
  const replica = await nodes.replicaOf(b, FOUR);
  await run(a.client, 'SET bar zero', 'SELECT 2', 'SET bar two', 'SELECT 3');
  await a.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE ${b.id}`);
  let count = 0;
  await until(async () => !(await a.ask('INCR bar')).startsWith(':'), { step: () => count++ });
  await nodes.until(a, 'INFO keyspace', /^# Keyspace\s*$/);
  expect(await b.ask('GET bar')).toBe('"zero"');
  expect(await run(b.client, 'SELECT 2', 'GET bar')).toBe('"two"');
  expect(await run(b.client, 'SELECT 3', 'GET bar')).toBe(`"${count}"`);
  await nodes.until(replica, 'DEBUG DIGEST', await b.text('DEBUG DIGEST'));
});

test('a node with too few databases fails as a migration target and diverges as a replica', async () => {
  const options = [FOUR, {}];
  const [a, b] = await nodes.masters(2, () => options.shift()!);
  const replica = await nodes.replicaOf(a);
  await run(a.client, 'SELECT 1', 'SET bar 1');
  await a.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE ${b.id}`);
  await nodes.until(a, 'CLUSTER GETSLOTMIGRATIONS', 'Raise its cluster-databases');
  await nodes.until(b, 'INFO keyspace', /^# Keyspace\s*$/);
  await nodes.until(replica, 'INFO replication', 'replica_diverged:1');
  expect(await replica.text('INFO keyspace')).not.toContain('db0');
});

test('openSlot of createCluster moves the keys of every database', async () => {
  await using cluster = await createCluster({ masters: 2, replicas: 0, clock: 'manual', ...FOUR });
  await run(await opened.client(cluster.masterOf('bar').server), 'SELECT 1', 'SET bar 1');
  await (await cluster.openSlot('bar')).finish();
  const target = await opened.client(cluster.masterOf('bar').server);
  expect(await run(target, 'SELECT 1', 'GET bar')).toBe('"1"');
});
