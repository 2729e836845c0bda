/** createSentinels with `synchronous: true`. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { createCluster, createSentinels } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { say, text } from '../support/resp-client.js';

const opened = new Opened();
const start = async (options = {}) =>
  opened.keep(
    await createSentinels({ synchronous: true, clock: 'manual', data: { k: 1 }, ...options }),
  );
const ask = async (node, request) => say(await opened.client(node), request);
const values = ({ master, replicas }) =>
  [master, ...replicas].map(({ server }) => server.call('GET', 'k'));
const setting = ({ server }, name) => server.call('CONFIG', 'GET', name)[1];

test.each([
  [1, ['sentinels 1 2', 'sentinels 2 2']],
  [2, ['sentinels 1 3', 'sentinels 2 3', 'sentinels 3 3']],
  [3, ['sentinels 1 3', 'sentinels 2 3', 'sentinels 3 3', '']],
])('a group with %i replicas serves without advancing the clock', async (replicas, seats) => {
  const all = await start({ replicas, startMs: 1e12, 'down-after-milliseconds': 700 });
  const nodes = [all.master, ...all.replicas];
  expect(nodes.map((node) => setting(node, 'synchronous-group'))).toEqual(seats);
  expect(nodes.map((node) => setting(node, 'replica-priority'))).toEqual(
    seats.map((seat) => (seat ? '100' : '0')),
  );
  expect(nodes.map((node) => setting(node, 'synchronous-timeout'))).toEqual(seats.map(() => '700'));
  expect(values(all)).toEqual(seats.map(() => '1'));
  expect(await ask(all.master, 'INCR k')).toBe(':2');
  expect(all.master.server.call('TIME')[0]).toBe('1000000000');
});

test('options that cannot form a group are refused', async () => {
  await expect(start({ replicas: 0 })).rejects.toThrow('needs a second member');
  await expect(start({ synchronous: 'yes' })).rejects.toThrow('expected true or false');
  for (const create of [createSentinels, createCluster])
    await expect(create({ 'synchronous-group': 'a 1 3' })).rejects.toThrow('`synchronous: true`');
});

test('a master that is cut off acknowledges nothing, and its write is undone', async () => {
  const all = await start({ 'synchronous-timeout': 300 });
  const { master } = all;
  expect(setting(master, 'synchronous-timeout')).toBe('300');
  await all.cut([master]);
  const client = await opened.client(master);
  const reply = text(client, 'INCR k').catch(() => 'closed');
  await all.settled();
  expect(await reply).toBe('closed');
  expect(master.server.call('GET', 'k')).toBe('2');
  await all.heal();
  await all.settled();
  expect(values(all)).toEqual(['1', '1', '1']);
});

test('settled() and failover() reject at once while fewer than two members run', async () => {
  const all = await start({ replicas: 1 });
  await all.pause(all.master);
  await expect(all.settled()).rejects.toThrow('needs two members, but only node 1 is running');
  await expect(all.failover()).rejects.toThrow('needs two members');
});

test('two members serve after a restart of the master', async () => {
  const all = await start({ 'down-after-milliseconds': 600_000 });
  await all.kill(all.replicas[1]);
  await all.restart(all.master);
  await all.settled();
  expect(await ask(all.master, 'INCR k')).toBe(':2');
});

test('an emptied master names the member that it waits for', async () => {
  const all = await start({ 'down-after-milliseconds': 600_000 });
  const { master, replicas } = all;
  await all.kill(replicas[1]);
  await master.server.restart({ data: false });
  await all.advance(1500);
  await expect(all.settled(20)).rejects.toThrow(/does not serve.*Seat 3 has not joined/);
  expect(() => master.server.call('SET', 'k', '2')).toThrow('has no term');
  await expect(master.server.waitFor({ blocked: 1, timeoutMs: 0 })).rejects.toThrow('0 of 1');
});

const FAULTS = {
  'a restart of a replica': (all) => all.restart(all.replicas[0]),
  'a restart of the master': (all) => all.restart(all.master),
  'a restart of the master without its data': (all) => all.master.server.restart({ data: false }),
  'a restart of the master after a failover': async (all) => {
    const { master } = all;
    await all.kill(master);
    await all.settled();
    await all.restart(master);
  },
  'a restart of all members': async (all) => {
    const members = [all.master, ...all.replicas];
    for (const node of members) await all.kill(node);
    for (const node of members) await all.restart(node);
  },
  'a kill of the master': (all) => all.kill(all.master),
  'a pause of the master': (all) => all.pause(all.master),
  'a partition': (all) => all.cut([all.master]),
  'a partition between the members': (all) => all.cut([all.master], all.replicas),
  'a failover': (all) => all.failover(),
};

describe.each(Object.entries(FAULTS))('after %s', (_name, fault) => {
  test('the group has what was restored just before', async () => {
    const all = await start();
    const snapshot = all.master.server.snapshot();
    await ask(all.master, 'INCR k');
    all.master.server.restore(snapshot);
    await fault(all);
    await all.settled();
    expect(await ask(all.master, 'INCR k')).toBe(':2');
  });

  test('reset() gives all members the initial data', async () => {
    const all = await start();
    await ask(all.master, 'INCR k');
    await fault(all);
    await all.reset();
    expect(values(all)).toEqual(['1', '1', '1']);
    expect(await ask(all.master, 'INCR k')).toBe(':2');
  });
});

test('a partition waits for a large write that could not wait itself', async () => {
  const all = await start();
  const value = Buffer.alloc(1 << 20);
  for (let i = 0; i < 60; i++) all.master.server.call('SET', 'large', value);
  all.flush();
  await all.cut([all.master]);
  expect(values(all)).toEqual([null, null, null]);
});

test('when all restart, the only copy of a write survives on a replica', async () => {
  const all = await start();
  const { master, replicas } = all;
  await all.kill(replicas[0]);
  await ask(master, 'INCR k');
  await all.kill(replicas[1]);
  await master.server.restart({ data: false });
  for (const node of replicas) await all.restart(node);
  await all.settled();
  expect(values(all)).toEqual(['2', '2', '2']);
});

test('a restarted member gets a key whose TTL was removed while it was down', async () => {
  const all = await start();
  await ask(all.master, 'PEXPIRE k 100');
  await all.kill(all.replicas[0]);
  await ask(all.master, 'PERSIST k');
  await all.advance(200);
  await all.restart(all.replicas[0]);
  await all.settled();
  expect(values(all)).toEqual(['1', '1', '1']);
});

test('flush() skips a replaced master that has restarted', async () => {
  const all = await start();
  await FAULTS['a restart of the master after a failover'](all);
  all.flush();
  await all.settled();
  expect(values(all)).toEqual([null, null, null]);
});

test.each(['manual', 'real'])('advance() keeps the service with the %s clock', async (clock) => {
  // In real time, a stall of this process must not look like a failure of the master.
  const all = await start({ clock, 'down-after-milliseconds': 60_000 });
  const { master } = all;
  await ask(master, 'EXPIRE k 3600');
  const popped = ask(master, 'BLPOP list 7200');
  await master.server.waitFor({ blocked: 1 });
  await all.advance(86_400_000);
  expect(await popped).toBe('null-array');
  expect(all.replicas.map(({ server }) => server.call('DBSIZE'))).toEqual([0, 0]);
  expect(await ask(master, 'INCR k')).toBe(':1');
});

test('delay() holds a reply beyond its confirmation and synchronous-timeout', async () => {
  const all = await start();
  const { master } = all;
  master.server.delay({ command: 'incr', ms: 5000 });
  const reply = ask(master, 'INCR k');
  await master.server.waitFor({ blocked: 1 });
  await all.advance(4900);
  await master.server.waitFor({ blocked: 1, timeoutMs: 0 });
  await all.advance(200);
  expect(await reply).toBe(':2');
});

test.each([
  ['TLS and a password', { tls: true, requirepass: 'secret' }],
  ['a default user that is off', { user: ['default off', 'app on >secret ~* +@all'] }],
])('a master fetches its data with %s', async (_what, options) => {
  const all = await start(options);
  await all.master.server.restart({ data: false });
  await all.settled();
  const { server } = await all.failover();
  const redis = opened.redis(server, {
    username: options.user && 'app',
    password: 'secret',
    tls: options.tls && { ca: readFileSync(server.caFile) },
  });
  expect(await redis.incr('k')).toBe(2);
});
