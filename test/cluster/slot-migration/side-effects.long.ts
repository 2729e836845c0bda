/** CLUSTER MIGRATESLOTS while keys change that no command names, and with values above the target's limits. */

import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { run, showReply } from '../../support/resp-client.js';
import { until } from '../../support/wait.js';
import { Nodes, type TestNode } from '../nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);
/** Enough keys for the slot of `{bar}` to take many slices. */
const DOCUMENTS = 8000;
const BAR_SLOT = 5061;
const INDEX = 'FT.CREATE idx PREFIX 1 {bar} SCHEMA n NUMERIC';

const stateOf = ({ server }: TestNode) => String(server.call('CLUSTER', 'GETSLOTMIGRATIONS'));

async function addDocuments({ client }: TestNode): Promise<void> {
  await client.pipeline(Array.from({ length: DOCUMENTS }, (_, i) => ['HSET', `{bar}${i}`, 'n', i]));
}

/** Starts migrating slots 0-6000 and resolves in the first turn in which `isReached` holds. */
async function moveUntil(source: TestNode, target: TestNode, isReached: () => boolean) {
  source.server.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 6000, 'NODE', target.id);
  await until(isReached);
}

const hasArrived = ({ server }: TestNode) =>
  server.core.keyspace.databases[0].slotIndex.count(BAR_SLOT) !== 0;

async function outcome(source: TestNode): Promise<string> {
  await until(() => /success|failed/.test(stateOf(source)));
  return source.text('CLUSTER GETSLOTMIGRATIONS');
}

/**
 * Two masters. The target's replica is paused, which holds a migration before the handover until
 * `resume`.
 */
async function gatedPair(scope: 'cluster' | 'node' = 'cluster') {
  const [a, b] = await nodes.masters(2, () => ({ 'cluster-query-scope': scope }));
  const replica = await nodes.replicaOf(b);
  await replica.ask('CLIENT PAUSE 100000 WRITE');
  return { a, b, resume: () => replica.ask('CLIENT UNPAUSE') };
}

test.each([
  ['a command', [['FT.DROPINDEX', 'idx', 'DD']]],
  [
    'a transaction on another slot',
    [['MULTI'], ['GET', 'b'], ['FT.DROPINDEX', 'idx', 'DD'], ['EXEC']],
  ],
  [
    'a script',
    [['EVAL', 'for _, k in ipairs(redis.call("KEYS", "*")) do redis.call("DEL", k) end', 0]],
  ],
])('keys that %s deletes from a partly migrated slot do not reappear', async (_, requests) => {
  // A transaction cannot drop an index on several shards.
  const { a, b, resume } = await gatedPair(requests.length > 1 ? 'node' : 'cluster');
  await a.ask(INDEX);
  await addDocuments(a);
  await moveUntil(a, b, () => hasArrived(b));
  await a.client.pipeline(requests);
  await resume();
  expect(await outcome(a)).toContain('state success');
  expect(await b.text('INFO keyspace')).not.toContain('db0');
});

test('keys deleted during the migration by a TEMPORARY index or a TTL are gone on both nodes', async () => {
  const { a, b, resume } = await gatedPair();
  await a.ask(INDEX.replace('SCHEMA', 'TEMPORARY 1 SCHEMA'));
  await addDocuments(a);
  await run(a.client, 'SET b volatile PX 500', 'FT.SEARCH idx * LIMIT 0 0');
  await moveUntil(a, b, () => hasArrived(b));
  await nodes.untilEmpty(a);
  await resume();
  expect(await outcome(a)).toContain('state success');
  expect(await b.text('INFO keyspace')).not.toContain('db0');
});

test('FLUSHALL during the handover waits until the migration completes', async () => {
  const [a, b] = await nodes.masters(2);
  await a.ask('SET bar 1');
  await moveUntil(a, b, () => stateOf(a).includes('failover-granted'));
  const [, state] = await a.client.pipeline([['FLUSHALL'], ['CLUSTER', 'GETSLOTMIGRATIONS']]);
  expect(showReply(state!.reply)).toContain('success');
});

test('deleting imported documents on the target fails the migration without data loss', async () => {
  const { a, b, resume } = await gatedPair('node');
  await b.ask(INDEX);
  await a.ask('HSET {bar}1 n 1');
  await moveUntil(a, b, () => hasArrived(b));
  expect(await b.ask('FT.DROPINDEX idx DD')).toBe('+OK');
  await resume();
  expect(await outcome(a)).toContain('state failed');
  expect(await b.text('CLUSTER GETSLOTMIGRATIONS')).toContain('has changed imported keys');
  expect(await a.ask('HLEN {bar}1')).toBe(':1');
});

test('two slots linked by a compaction rule can migrate together but not separately', async () => {
  const dir = opened.folder();
  const standalone = await opened.server({ dir });
  // Slots 3300 and 5798: the documents are copied between the two.
  await run(
    await opened.client(standalone),
    'TS.CREATE b',
    'TS.CREATE name',
    'TS.CREATERULE b name AGGREGATION sum 1',
    'SAVE',
  );
  await standalone.close();
  const a = await nodes.start({ dir });
  await run(a.client, 'CLUSTER ADDSLOTSRANGE 0 3299 3301 5797 5799 16383');
  const b = await nodes.start();
  await b.ask(`CLUSTER MEET 127.0.0.1 ${a.server.port} ${a.busPort}`);
  await nodes.untilUp();
  await nodes.until(a, `CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE ${b.id}`, '+OK');
  expect(await outcome(a)).toContain("A compaction rule links 'b' to 'name' in slot 5798");

  await addDocuments(a);
  await moveUntil(a, b, () => hasArrived(b));
  await a.client.pipeline([1, 2].map((time) => ['TS.ADD', 'b', time, 5]));
  await until(() => stateOf(a).includes('success'));
  await run(b.client, 'TS.ADD b 3 7', 'TS.ADD b 4 0');
  expect(await b.text('TS.GET name')).toMatch(/3\D+7/);
});

test("values and offsets above the target's proto-max-bulk-len are migrated", async () => {
  const { a, b, resume } = await gatedPair();
  await b.ask('CONFIG SET proto-max-bulk-len 1mb client-query-buffer-limit 1mb');
  await run(a.client, 'BF.RESERVE {bar}filter 0.001 2000000', 'BF.ADD {bar}filter x');
  await moveUntil(a, b, () => /replicating|failed/.test(stateOf(a)));
  await run(a.client, 'SETRANGE {bar}text 2000000 x', 'SETBIT {bar}bits 16000000 1');
  const digest = await a.ask('DEBUG DIGEST');
  await resume();
  expect(await outcome(a)).toContain('state success');
  expect(await b.ask('DEBUG DIGEST')).toBe(digest);
});
