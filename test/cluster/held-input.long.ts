/** A replica that wins an election keeps the writes that it had received but could not apply yet. */
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { ask } from '../support/resp-client.js';
import { Nodes, type TestNode } from './nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);

/** Stops a master after writes that its replica holds back because of `hold`. */
async function loseMaster(hold: (replica: TestNode) => Promise<unknown>) {
  const [master, voter] = await nodes.masters(3, () => ({ 'shutdown-timeout': 0 }));
  const replica = await nodes.replicaOf(master, { 'busy-reply-threshold': 1 });
  await master.ask('SET bar 0');
  await nodes.until(replica, 'DBSIZE', ':1');
  await hold(replica);
  for (let i = 0; i < 50; i++) await master.ask('INCR bar');
  await nodes.stop(master);
  return { replica, voter };
}

test('under CLIENT PAUSE', async () => {
  const { replica } = await loseMaster((node) => node.ask('CLIENT PAUSE 1000000 WRITE'));
  await nodes.until(replica, 'ROLE', /^master/);
  await nodes.untilUp();
  expect(await replica.text('GET bar')).toBe('50');
});

test('behind a script, which delays the election', async () => {
  const { replica, voter } = await loseMaster(async (node) => {
    void ask(await opened.client(node.server), 'EVAL while(1)do\tend 0');
    await nodes.until(node, 'PING', 'BUSY');
  });
  await nodes.until(voter, 'CLUSTER NODES', 'master,fail ');
  await expect.poll(() => replica.log.join()).toMatch(/election won|A script is running/);
  await replica.ask('SCRIPT KILL');
  await nodes.until(replica, 'ROLE', /^master/);
  await nodes.untilUp();
  expect(await replica.text('GET bar')).toBe('50');
  expect(replica.log.join()).toContain('A script is running');
});

test('a paused replica that loses its link applies each write once, and needs no full sync', async () => {
  const [master] = await nodes.masters(1);
  const replica = await nodes.replicaOf(master);
  await master.ask('SET bar 0');
  await nodes.until(replica, 'DBSIZE', ':1');
  await replica.ask('CLIENT PAUSE 5000 WRITE');
  for (const request of ['INCR bar', 'CLIENT KILL TYPE replica', 'INCR bar', 'SET {bar}last 1'])
    await master.ask(request);
  await nodes.until(replica, 'DBSIZE', ':2');
  expect(await replica.ask('DEBUG DIGEST')).toBe(await master.ask('DEBUG DIGEST'));
  expect(await master.text('INFO stats')).toContain('sync_full:1');
});
