/** What clients see of an atomic slot migration, and the errors of CLUSTER MIGRATION. */

import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { until } from '../../support/wait.js';
import { Nodes, type TestNode } from '../nodes.js';

const nodes = new Nodes(new Opened());
const KEYS = 8000;
const BAR_SLOT = 5061;

/** The fields of CLUSTER INFO about migrations, without their common prefix. */
function migrationInfo({ server }: TestNode): Record<string, number> {
  const fields = String(server.call('CLUSTER', 'INFO')).matchAll(/slot_migration_(\w+):(\d+)/g);
  return Object.fromEntries([...fields].map(([, name, value]) => [name, Number(value)]));
}

/** Starts to import the slot of `{bar}`, and holds the source when the first keys have arrived. */
async function heldImport(options: object = {}) {
  const [source, target] = await nodes.masters(2, () => options);
  const replica = await nodes.replicaOf(target, options);
  await source.client.pipeline(Array.from({ length: KEYS }, (_, i) => ['SET', `{bar}${i}`, i]));
  const hasKeys = ({ server }: TestNode) => String(server.call('INFO', 'keyspace')).includes('db0');
  target.server.call('CLUSTER', 'MIGRATION', 'IMPORT', BAR_SLOT, BAR_SLOT);
  await until(() => hasKeys(target));
  source.server.call('CLIENT', 'PAUSE', 100000, 'WRITE');
  await until(() => hasKeys(replica));
  return { source, target, replica };
}

test('the target and its replica list and count imported keys only after the handover', async () => {
  const { source, target, replica } = await heldImport();
  expect(target.server.call('RANDOMKEY')).toBe(null);
  await target.ask('SET foo own');
  await nodes.until(replica, 'DBSIZE', ':1');
  for (const node of [target, replica]) {
    expect(node.server.call('DBSIZE')).toBe(1);
    expect(node.server.call('KEYS', '*')).toEqual(['foo']);
    expect(node.server.call('KEYS', '{bar}0')).toEqual([]);
    expect(node.server.call('SCAN', 0, 'COUNT', 2 * KEYS)).toEqual(['0', ['foo']]);
    expect(node.server.call('RANDOMKEY')).toBe('foo');
    expect(node.server.call('CLUSTER', 'COUNTKEYSINSLOT', BAR_SLOT)).toBe(0);
    expect(node.server.call('CLUSTER', 'GETKEYSINSLOT', BAR_SLOT, 10)).toEqual([]);
  }
  expect(await source.ask('DBSIZE')).toBe(`:${KEYS}`);
  await source.ask('CLIENT UNPAUSE');
  for (const node of [target, replica]) await nodes.until(node, 'DBSIZE', `:${KEYS + 1}`);
  await nodes.until(source, 'CLUSTER MIGRATION STATUS ALL', 'completed');
  expect(await source.ask('DBSIZE')).toBe(':0');
});

test('with version 7.2, imported keys are counted at once, and CLUSTER INFO is that of Redis 7', async () => {
  const { target } = await heldImport({ 'redis-version': '7.2.6' });
  expect(target.server.call('DBSIZE')).toBeGreaterThan(0);
  expect(migrationInfo(target)).toEqual({});
});

test('CLUSTER INFO shows a running migration, and the deletion of its keys after a cancel', async () => {
  const { source, target } = await heldImport();
  for (const node of [source, target])
    expect(migrationInfo(node)).toMatchObject({ active_tasks: 1, active_trim_running: 0 });
  await target.ask('CLIENT PAUSE 100000 WRITE');
  await target.ask('CLUSTER MIGRATION CANCEL ALL');
  const keys = Number(/keys=(\d+)/.exec(await target.text('INFO keyspace'))![1]);
  const job = {
    active_tasks: 0,
    active_trim_running: 1,
    active_trim_current_job_keys: keys,
    active_trim_current_job_trimmed: 0,
    stats_active_trim_started: 1,
    stats_active_trim_completed: 0,
    stats_active_trim_cancelled: 0,
  };
  expect(migrationInfo(target)).toEqual(job);
  expect(await target.ask('DBSIZE')).toBe(':0');
  await target.ask('CLIENT UNPAUSE');
  await nodes.until(target, 'CLUSTER INFO', 'active_trim_running:0');
  expect(migrationInfo(target)).toEqual({
    ...job,
    active_trim_running: 0,
    active_trim_current_job_trimmed: keys,
    stats_active_trim_completed: 1,
  });
});

test("CLUSTER MIGRATION IMPORT is refused with Redis's errors", async () => {
  const [a, b] = await nodes.masters(3);
  const replica = await nodes.replicaOf(a);
  expect(await replica.ask('CLUSTER MIGRATION IMPORT 6000 6000')).toBe(
    '-ERR slot migration not allowed on replica.',
  );
  expect(await a.ask('CLUSTER MIGRATION IMPORT 6000 16000')).toBe(
    '-ERR slots belong to different source nodes',
  );
  await a.ask(`CLUSTER SETSLOT 1 MIGRATING ${b.id}`);
  expect(await a.ask('CLUSTER MIGRATION IMPORT 6000 6000')).toContain('must be STABLE');
  await a.ask('CLUSTER SETSLOT 1 STABLE');
  await a.ask('CLUSTER DELSLOTS 1');
  expect(await a.ask('CLUSTER MIGRATION IMPORT 1 1')).toBe('-ERR slot has no owner: 1');
});
