/** The keys that a source still has when it loses a slot. The first master owns `bar` (slot 5061). */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { cliArgs, ownCli } from '../support/redis-cli.js';
import { run } from '../support/resp-client.js';
import { Nodes, type TestNode } from './nodes.js';

const nodes = new Nodes(new Opened());
const OPTIONS = { 'cluster-databases': 4, 'cluster-node-timeout': 10_000 };
const SLOT = 'CLUSTER SETSLOT 5061';

async function start(): Promise<TestNode[]> {
  const masters = await nodes.masters(3, () => OPTIONS);
  await run(masters[0].client, 'SELECT 1', 'SET bar one');
  return masters;
}

/** The steps of redis-cli, whose SETSLOT NODE reaches the source after the target's claim. */
async function migrate(source: TestNode, target: TestNode, slot = 5061): Promise<void> {
  const setslot = `CLUSTER SETSLOT ${slot}`;
  await target.ask(`${setslot} IMPORTING ${source.id}`);
  await source.ask(`${setslot} MIGRATING ${target.id}`);
  await target.ask(`${setslot} NODE ${target.id}`);
  await nodes.until(source, 'CLUSTER NODES', new RegExp(`^${target.id} .* ${slot} `, 'm'));
  await source.ask(`${setslot} NODE ${target.id}`);
}

async function fix(masters: readonly TestNode[]): Promise<void> {
  const running = ownCli(cliArgs(`--cluster fix ${masters[0].address}`));
  while (!(await Promise.race([running, sleep(5)])))
    for (const { server } of masters) server.advance(50);
  const { out, status } = await running;
  expect(status, out).toBe(0);
}

test('stay on the source of a migration, until --cluster fix moves them', async () => {
  const masters = await start();
  const [source, target] = masters;
  await migrate(source, target);
  expect(await source.text('CLUSTER NODES')).toContain(`[5061-<-${target.id}]`);
  expect(source.log.join()).toContain('Slot 5061 has migrated without 1 of its keys');
  expect(await source.ask('GET bar')).toMatch(/^-MOVED/);
  await fix(masters);
  expect(await run(target.client, 'SELECT 1', 'GET bar')).toBe('"one"');
  expect(await source.ask('DBSIZE')).toBe(':0');
});

test('stay on a replica that is promoted before the repair', async () => {
  const masters = await start();
  const [source, target] = masters;
  const replica = await nodes.replicaOf(source, OPTIONS);
  await migrate(source, target);
  await nodes.until(replica, 'CLUSTER NODES', new RegExp(`^${target.id} .* 5061 `, 'm'));
  await replica.ask('CLUSTER FAILOVER');
  await nodes.until(source, 'ROLE', 'connected');
  await fix([replica, ...masters]);
  expect(await run(target.client, 'SELECT 1', 'GET bar')).toBe('"one"');
});

test.each([
  ['with keys stays a master', 'PING', /master/],
  ['without keys becomes a replica', 'DEL bar', /slave/],
])('a source that loses its last slot %s', async (_, command, role) => {
  const [source, target] = await start();
  await source.ask(command);
  await source.ask('CLUSTER DELSLOTSRANGE 0 5060 5063 5460');
  await migrate(source, target);
  await target.ask(`CLUSTER SETSLOT 5062 IMPORTING ${source.id}`);
  await source.ask(`CLUSTER SETSLOT 5062 MIGRATING ${target.id}`);
  await target.ask(`CLUSTER SETSLOT 5062 NODE ${target.id}`);
  await nodes.until(source, 'CLUSTER NODES', ' 5061-5062 ');
  expect(await source.text('ROLE')).toMatch(role);
});

test('are deleted if the slot was not MIGRATING', async () => {
  const [source, target] = await start();
  await run(target.client, `${SLOT} IMPORTING ${source.id}`, `${SLOT} NODE ${target.id}`);
  await nodes.untilEmpty(source);
  expect(await source.text('CLUSTER NODES')).not.toContain('[5061');
});
