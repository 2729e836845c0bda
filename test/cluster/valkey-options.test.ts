/** The cluster options that come from Valkey, and requests from Redis 8 and Valkey nodes. */
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { infoField, infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { ask, run } from '../support/resp-client.js';
import { Nodes } from './nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);

test('clients are given the announced client address, which survives a restart', async () => {
  const dir = opened.folder();
  const options = [{ dir }, {}];
  const [a, b] = await nodes.masters(2, () => options.shift()!);
  expect(await b.ask('CONFIG SET cluster-announce-client-ipv4 ::1')).toContain('Invalid IPv4');
  await b.ask('CONFIG SET cluster-announce-client-ipv4 192.0.2.1 cluster-announce-client-port 99');
  await nodes.until(a, 'GET foo', 'MOVED 12182 192.0.2.1:99');
  for (const node of [a, b]) {
    expect(await node.ask('CLUSTER SLOTS')).toContain('"192.0.2.1" :99');
    expect(await node.text('CLUSTER NODES')).toContain(`192.0.2.1:99@${b.busPort}`);
  }
  await nodes.stop(b);
  await nodes.stop(a);
  expect(readFileSync(join(dir, 'nodes.conf'), 'latin1')).toContain(`${b.id} ${b.address}@`);
  expect(await (await nodes.start({ dir })).text('CLUSTER NODES')).toContain('192.0.2.1:99@');
});

test("CLUSTER LINKS lists each node's two links side by side", async () => {
  const [a] = await nodes.masters(3);
  await nodes.until(a, 'CLUSTER LINKS', /(from[\s\S]*){2}/);
  const links = [...(await a.ask('CLUSTER LINKS')).matchAll(/"(to|from)" "node" "(\w+)"/g)];
  expect(links.map(([, direction]) => direction)).toEqual(['to', 'from', 'to', 'from']);
  expect([links[0]![2], links[2]![2]]).toEqual([links[1]![2], links[3]![2]]);
});

test('the atomic slot migrations of Redis 8 and Valkey 9 are refused with the alternative', async () => {
  const node = await nodes.start();
  const replies = await node.client.pipeline([
    ['AUTH', 'internal connection', 'secret'],
    ['CLUSTER', 'SYNCSLOTS', 'ESTABLISH', 'SOURCE', node.id, 'NAME', 'x', 'SLOTSRANGE', 1, 2],
  ]);
  for (const { reply } of replies) expect(JSON.stringify(reply)).toContain('--cluster reshard');
});

test('CLUSTER REPLICATE NO ONE makes an empty master of a new shard', async () => {
  const [a] = await nodes.masters(1);
  await a.ask('SET foo 1');
  const replica = await nodes.replicaOf(a);
  expect(await run(a.client, 'CLUSTER REPLICATE NO ONE', 'GET foo')).toBe('"1"');
  expect(await replica.ask('CLUSTER REPLICATE NO TWO')).toContain('wrong number of arguments');
  expect(await run(replica.client, 'CLUSTER REPLICATE NO ONE', 'DBSIZE')).toBe(':0');
  expect(await replica.ask('GET foo')).toBe(`-MOVED 12182 ${a.address}`);
  expect(await replica.ask('CLUSTER MYSHARDID')).not.toBe(await a.ask('CLUSTER MYSHARDID'));
  await nodes.until(a, 'CLUSTER NODES', new RegExp(`${replica.id} \\S+ master`));
});

test('CLUSTER SETSLOT with TIMEOUT takes effect only once the replicas have caught up', async () => {
  const [a, b] = await nodes.masters(2);
  await nodes.replicaOf(a);
  expect(await a.ask('CLUSTER SETSLOT 1 STABLE TIMEOUT')).toBe('-ERR Missing timeout value');
  expect(await a.ask('CLUSTER SETSLOT 1 STABLE TIMEOUT -1')).toBe('-ERR timeout is negative');
  expect(await a.ask('CLUSTER SETSLOT 1 NODE nobody TIMEOUT 0')).toBe('-ERR Unknown node nobody');
  expect(await run(a.client, 'SET bar 1', `CLUSTER SETSLOT 1 MIGRATING ${b.id} TIMEOUT 0`)).toBe(
    '+OK',
  );
  // A replica that never acknowledges.
  const stalled = connect(a.server.port, '127.0.0.1').resume();
  opened.keep({ close: () => stalled.destroy() });
  const info = await a.text('INFO');
  const offset = infoNumber(info, 'master_repl_offset');
  stalled.write(`PSYNC ${infoField(info, 'master_replid')} ${offset + 1}\r\n`);
  await nodes.until(a, 'INFO replication', /slave1:.*online/);
  const reply = ask(await opened.client(a.server), 'CLUSTER SETSLOT 1 STABLE TIMEOUT 100');
  await nodes.until(a, 'INFO errorstats', 'NOREPLICAS');
  expect(await reply).toMatch(/^-NOREPLICAS/);
  expect(await a.text('CLUSTER NODES')).toContain(`[1->-${b.id}]`);
});

test('SHUTDOWN SAFE keeps a master with slots running, and SHUTDOWN FAILOVER promotes its replica', async () => {
  const patient = { 'cluster-node-timeout': 3_600_000, 'cluster-ping-interval': 500 };
  const [a] = await nodes.masters(3, () => patient);
  const replica = await nodes.replicaOf(a, patient);
  expect(await a.ask('SHUTDOWN SAFE ABORT')).toBe('-ERR syntax error');
  expect(await a.ask('SHUTDOWN SAFE NOW')).toContain('Errors trying to SHUTDOWN');
  expect(await run(a.client, 'SET bar 1', 'WAIT 1 0')).toBe(':1');
  const closed = a.ask('SHUTDOWN FAILOVER').catch(() => 'closed');
  await nodes.until(replica, 'INFO replication', 'role:master');
  expect([await closed, await replica.ask('GET bar')]).toEqual(['closed', '"1"']);
  const standalone = await opened.client(await opened.server());
  expect(await ask(standalone, 'SHUTDOWN FAILOVER')).toContain('only supported in cluster mode');
});
