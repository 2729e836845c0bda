// @slow
/** Upstream's fixes to cluster mode and to `--cluster`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Nodes } from '../cluster/nodes.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { ownCli } from '../support/redis-cli.js';
import { ask, run, say, showReply } from '../support/resp-client.js';

const opened = new Opened();
const nodes = new Nodes(opened);
/** A key in slot 0. */
const KEY = '{06S}';

test('a node checks its arguments and database permissions', async () => {
  const [{ client }] = await nodes.masters(1);
  await run(client, 'ACL SETUSER u on nopass ~* +@all db=0', 'AUTH u x');
  for (const [fix, line, wanted] of [
    ['Valkey 3806', 'CLUSTER FLUSHSLOT 1', /^-NOPERM/],
    ['Valkey 3806', 'TRIMSLOTS RANGES 1 1 1', /^-NOPERM/],
    ['Redis 15733', 'CLUSTER MIGRATION IMPORT 0 10 11 5', /11 is greater/],
    ['Redis 14417', 'CLUSTER FORGET x', /Unknown node/],
    ['Redis 13608', 'SORT k GET #', /^\[]/],
    ['Valkey 4301', 'COPY {a}1 {a}2 DB', /syntax error/],
    ['Valkey 1063', `EVAL "return #redis.call('cluster', 'shards')" 0`, /^:1/],
    ['Redis 13315', 'FLUSHDB ASYNC', /^\+OK/],
    ['Redis 13315', 'SET k v', /^\+OK/],
    ['Valkey 1155', 'RANDOMKEY', /^"k"/],
    ['Valkey 3848', 'CONFIG SET cluster-announce-ip "a,b c"', /^-ERR/],
    ['Redis 15188', 'CONFIG SET cluster-announce-ip localhost', /^\+OK/],
  ] as const)
    expect(await say(client, line), fix).toMatch(wanted);
});

test('nodes.conf loads again with a line break in a name, and an IPv6 address (Valkey 3848, 963)', async () => {
  const dir = opened.folder();
  const node = await nodes.start({ dir, 'cluster-announce-client-ipv6': '::1' });
  await say(node.client, 'CONFIG SET cluster-announce-human-nodename "a\\nb"');
  expect(await node.ask('CLUSTER SAVECONFIG')).toBe('+OK');
  await nodes.stop(node);
  expect((await nodes.start({ dir })).id).toBe(node.id);
});

test('CLUSTER SLOTS shows a changed port (Valkey 2186)', async () => {
  const [node] = await nodes.masters(1);
  const port = await freePort();
  expect(
    await run(node.client, 'CLUSTER SLOTS', `CONFIG SET port ${port}`, 'CLUSTER SLOTS'),
  ).toContain(`:${port} `);
});

test("a transaction may kill another slot's subscriber (Redis 15094, Valkey 2137)", async () => {
  const [{ client, server }] = await nodes.masters(1);
  await ask(await opened.client(server), 'SSUBSCRIBE c');
  expect(await run(client, 'MULTI', `SET ${KEY} v`, 'CLIENT KILL TYPE pubsub', 'EXEC')).toBe(
    '[+OK :1]',
  );
  expect(await ask(client, 'PUBSUB SHARDCHANNELS')).toBe('[]');
});

test('a failover redirects a blocked client once, and takes all slots (Valkey 2329, 2734, 2301)', async () => {
  const [master] = await nodes.masters(1);
  const replica = await nodes.replicaOf(master, { 'cluster-slot-stats-enabled': 'yes' });
  const client = await opened.client(master.server);
  const popped = ask(client, `BLPOP ${KEY} 0`);
  await nodes.until(master, 'INFO clients', 'blocked_clients:1');
  await replica.ask('CLUSTER FAILOVER');
  await nodes.until(master, 'CLUSTER NODES', /myself,slave .* connected$/m);
  expect(await popped).toBe(`-MOVED 0 ${replica.address}`);
  expect([await ask(client, 'PING'), client.outOfBand]).toEqual(['+PONG', []]);
});

test('a replica keeps its link on a repeated REPLICATE, and leaves its shard on RESET (Valkey 884, 2283)', async () => {
  const [master] = await nodes.masters(1);
  const replica = await nodes.replicaOf(master);
  const link = async () => /^id=\d+/.exec(await replica.text('CLIENT LIST TYPE master'))![0];
  const before = await link();
  await replica.ask(`CLUSTER REPLICATE ${master.id}`);
  expect(await link()).toBe(before);
  await replica.ask('CLUSTER RESET SOFT');
  expect(await replica.ask('CLUSTER MYSHARDID')).not.toBe(await master.ask('CLUSTER MYSHARDID'));
});

test("a replica that changes shards ends its subscriptions, and is not elected with the old shard's data (Redis 12577, 15680)", async () => {
  const [first, second] = await nodes.masters(3);
  const replica = await nodes.replicaOf(first);
  const subscriber = await opened.client(replica.server);
  await ask(subscriber, `SSUBSCRIBE ${KEY}`);
  await first.ask(`SET ${KEY} v`);
  await nodes.until(replica, 'DBSIZE', ':1');
  await nodes.stop(second);
  expect(await replica.ask(`CLUSTER REPLICATE ${second.id}`)).toBe('+OK');
  await nodes.until(replica, 'INFO replication', /master_link_down_since_seconds:([6-9]|\d\d)/);
  expect(await replica.text('CLUSTER NODES')).toMatch(/master,fail .* 5461-10921/);
  expect(showReply((await subscriber.nextOutOfBand()).reply)).toContain('sunsubscribe');
  expect(await first.ask('CLUSTER SHARDS'), 'Valkey 790').toContain('[:5461 :10921]');
});

test('a single master marks its replica FAIL, and del-node removes it (Redis 12824, Valkey 3209)', async () => {
  const [master] = await nodes.masters(1);
  const replica = await nodes.replicaOf(master);
  await nodes.stop(replica);
  await nodes.until(master, 'CLUSTER NODES', 'slave,fail ');
  expect((await ownCli(['--cluster', 'del-node', master.address, replica.id])).status).toBe(0);
  expect(await master.text('CLUSTER NODES')).not.toContain(replica.id);
});

test('adjacent ranges migrate with hz 1, after the bus links were killed (Redis 14637, 12930; Valkey 2636, 2749)', async () => {
  const [source, target] = await nodes.masters(2, () => ({ hz: 1 }));
  expect(await run(source.client, `SET ${KEY} v`, `DEBUG CLUSTERLINK KILL ALL ${target.id}`)).toBe(
    '+OK',
  );
  expect(await target.ask('CLUSTER MIGRATION IMPORT 0 5 6 9')).not.toMatch(/^-/);
  await nodes.until(target, 'CLUSTER NODES', /myself.* 0-9 /);
  await nodes.untilEmpty(source);
  expect(await target.ask('DBSIZE')).toBe(':1');
});

test('a migration fails if its target is forgotten before it connects (Valkey 3596)', async () => {
  const [source, { id }] = await nodes.masters(2);
  await source.client.request(
    `SET ${KEY} v\r\nCLUSTER MIGRATESLOTS SLOTSRANGE 0 0 NODE ${id}\r\nCLUSTER FORGET ${id}\r\n`,
    3,
  );
  await nodes.until(source, 'CLUSTER GETSLOTMIGRATIONS', 'failed');
  expect(await source.ask('DBSIZE')).toBe(':1');
});

test('reshard accepts NOREPLICAS once the target owns the slot (Valkey 928)', async () => {
  const [source, target, other] = await nodes.masters(3);
  other.server.fail({ command: 'cluster setslot', error: 'NOREPLICAS none' });
  const line = `--cluster reshard ${source.address} --cluster-from ${source.id} --cluster-to ${target.id} --cluster-slots 1 --cluster-yes`;
  expect((await ownCli(line.split(' '))).status).toBe(0);
  await nodes.until(other, `GET ${KEY}`, `MOVED 0 ${target.address}`);
});

test('del-node keeps an unreachable master that has slots', async () => {
  const [first, second] = await nodes.masters(2);
  await nodes.stop(second);
  expect((await ownCli(['--cluster', 'del-node', first.address, second.id])).out).toContain(
    'is not empty',
  );
});

test.each(['myself', 'myself,slave'])(
  'a node with the flags %s and no master learns the slots (Redis 13443)',
  async (flags) => {
    const [master] = await nodes.masters(1);
    const dir = opened.folder();
    writeFileSync(join(dir, 'nodes.conf'), `${'a'.repeat(40)} :0@0 ${flags} - 0 0 0 connected\n`);
    const node = await nodes.start({ dir });
    await node.ask(`CLUSTER MEET 127.0.0.1 ${master.server.port} ${master.busPort}`);
    await nodes.until(node, `GET ${KEY}`, `MOVED 0 ${master.address}`);
  },
);

test('a target that refuses writes loses no migrated key (Redis 16176)', async () => {
  const [source, target] = await nodes.masters(2);
  await run(target.client, 'CONFIG SET min-replicas-to-write 1');
  await run(source.client, `SET ${KEY} v`, `CLUSTER MIGRATESLOTS SLOTSRANGE 0 0 NODE ${target.id}`);
  await nodes.until(source, 'CLUSTER GETSLOTMIGRATIONS', /failed|success/);
  expect([await source.ask(`GET ${KEY}`), await target.ask(`GET ${KEY}`)]).toContain('"v"');
});

test("a migration needs no rights of the source's default user, and keeps databases and member TTLs (Valkey 2785, 4952; Redis 16210)", async () => {
  const [source, target] = await nodes.masters(2, () => ({ 'cluster-databases': 2 }));
  await run(
    source.client,
    'ACL SETUSER u on nopass ~* +@all',
    'AUTH u x',
    'ACL SETUSER default -@all',
  );
  await run(
    source.client,
    'SELECT 1',
    `SADD ${KEY} m`,
    `SEXPIRE ${KEY} 9000 MEMBERS 1 m`,
    'SELECT 0',
  );
  await run(source.client, `CLUSTER MIGRATESLOTS SLOTSRANGE 0 0 NODE ${target.id}`, `SET ${KEY} v`);
  await nodes.until(target, `GET ${KEY}`, /^v$/);
  expect(await run(target.client, 'SELECT 1', `STTL ${KEY} MEMBERS 1 m`)).toMatch(/^\[:\d{4}]/);
});

test('reshard moves keys as a user without a password (Redis 15262)', async () => {
  const [source, target] = await nodes.masters(2);
  await source.ask(`SET ${KEY} v`);
  const line = `--user default --cluster reshard ${source.address} --cluster-from ${source.id} --cluster-to ${target.id} --cluster-slots 1 --cluster-yes`;
  expect((await ownCli(line.split(' '))).status).toBe(0);
  expect(await target.ask(`GET ${KEY}`)).toBe('"v"');
});

test('a function runs to its end after it has detached its replica (Valkey 5824)', async () => {
  const [master] = await nodes.masters(1);
  const body = "redis.pcall('cluster', 'replicate', 'no', 'one') return redis.call('ping')";
  const register = `redis.register_function{function_name='f', flags={'no-writes'}, callback=function() ${body} end}`;
  await master.client.send('FUNCTION', 'LOAD', `#!lua name=lib\n${register}`);
  const replica = await nodes.replicaOf(master);
  expect(await replica.ask('FCALL_RO f 0')).toBe('+PONG');
});
