/** CLUSTER MIGRATESLOTS, and MIGRATE of big keys. */

import { cpSync } from 'node:fs';
import { expect, test } from 'vitest';
import { createCluster } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { RandomWrites } from '../../support/random-writes.js';
import { run, showReply } from '../../support/resp-client.js';
import { Nodes, type TestNode } from '../nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const MEMBERS = 30_000;
const BIG_KEYS = '{bar}list {bar}set {bar}hash {bar}zset {bar}text';

async function addBigKeys({ client }: TestNode) {
  const members = Array.from({ length: MEMBERS }, (_, i) => `${i}.5`);
  await client.pipeline([
    ['RPUSH', '{bar}list', ...members],
    ['SADD', '{bar}set', ...members],
    ['HSET', '{bar}hash', ...members],
    ['ZADD', '{bar}zset', ...members],
    ['SET', '{bar}text', members.join(), 'EX', 1000],
  ]);
}

test('MIGRATE transfers big keys intact', async () => {
  const [a, b] = await nodes.masters(2);
  await addBigKeys(a);
  const digests = await a.ask(`DEBUG DIGEST-VALUE ${BIG_KEYS}`);
  await b.ask(`CLUSTER SETSLOT 5061 IMPORTING ${a.id}`);
  expect(await a.ask(`MIGRATE 127.0.0.1 ${b.server.port}  0 5000 KEYS ${BIG_KEYS}`)).toBe('+OK');
  expect(await b.ask(`DEBUG DIGEST-VALUE ${BIG_KEYS}`)).toBe(digests);
});

test('during CLUSTER MIGRATESLOTS every write either reaches the target or gets MOVED', async () => {
  const [a, b] = await nodes.masters(2);
  const replica = await nodes.replicaOf(b);
  await addBigKeys(a);
  expect(await a.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE 0 6000 NODE ${b.id}`)).toBe('+OK');
  const write = async (request: string, before: number) => {
    const client = await opened.client(a.server);
    for (let count = before + 1; ; count++) {
      const reply = await run(client, request);
      if (reply.startsWith('-MOVED'))
        return expect(await run(await opened.client(b.server), request)).toBe(`:${count}`);
      expect(reply).toBe(`:${count}`);
    }
  };
  // Slots below, equal to and above that of the big keys.
  await Promise.all([
    write('INCR b', 0),
    write('RPUSH {bar}list x', MEMBERS),
    write('INCR name', 0),
  ]);
  expect(await a.text('CLUSTER GETSLOTMIGRATIONS')).toMatch(
    /EXPORT slot_ranges 0-6000 .* state success/,
  );
  expect(await b.text('CLUSTER GETSLOTMIGRATIONS')).toMatch(/IMPORT .* state success/);
  await nodes.untilEmpty(a);
  await nodes.until(replica, 'DEBUG DIGEST', await b.ask('DEBUG DIGEST'));
});

test.each([
  [true, /state success/],
  [false, /state failed .*don't fit into maxmemory/],
])('an import of five times maxmemory, with value-compression %s', async (isOn, outcome) => {
  const [a, b] = await nodes.masters(2, () => ({ 'value-compression': isOn }));
  await b.ask('CONFIG SET maxmemory 4mb');
  await a.client.pipeline(
    Array.from({ length: 1000 }, (_, i) => ['SETRANGE', `{bar}${i}`, 20_000, 'x']),
  );
  await a.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE ${b.id}`);
  await expect.poll(() => b.text('CLUSTER GETSLOTMIGRATIONS')).toMatch(outcome);
  expect(await (isOn ? b : a).ask('DBSIZE')).toBe(':1000');
});

test('every kind of write reaches the target while it catches up', async () => {
  const [a, b] = await nodes.masters(2, () => ({ 'proto-max-bulk-len': '1mb' }));
  const replica = await nodes.replicaOf(b);
  const writes = new RandomWrites({
    seed: 25,
    sends: ({ name }) => !/^(flush|swapdb|select)/.test(name),
  });
  const send = () => a.client.pipeline(Array.from({ length: 2000 }, () => writes.next()).flat());
  await send();
  // The migration waits for the target's replica.
  await replica.ask('CLIENT PAUSE 100000 WRITE');
  await a.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE 0 8191 NODE ${b.id}`);
  await nodes.until(a, 'CLUSTER GETSLOTMIGRATIONS', 'state replicating');
  await send();
  const digest = await a.ask('DEBUG DIGEST');
  await replica.ask('CLIENT UNPAUSE');
  await expect.poll(() => a.text('CLUSTER GETSLOTMIGRATIONS')).toMatch(/state (success|failed)/);
  expect(await a.text('CLUSTER GETSLOTMIGRATIONS')).toContain('state success');
  expect(await b.ask('DEBUG DIGEST')).toBe(digest);
});

test('Redis 8 data types migrate with their slot', async () => {
  const [a, b] = await nodes.masters(2);
  for (const line of [
    'ARSET {bar}a 5 x',
    'JSON.SET {bar}j $ [1]',
    'TS.CREATE {bar}t',
    'TS.CREATE {bar}sums',
    'TS.CREATERULE {bar}t {bar}sums AGGREGATION sum 10',
    'XADD {bar}s IDMP p m MAXLEN 0 * f v',
  ])
    expect(await a.ask(line)).not.toMatch(/^-/);
  const digest = await a.ask('DEBUG DIGEST');
  await a.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE ${b.id}`);
  await nodes.until(a, 'CLUSTER GETSLOTMIGRATIONS', 'state success');
  expect(await b.ask('DEBUG DIGEST')).toBe(digest);
  expect(await b.text('TS.INFO {bar}t')).toContain('{bar}sums');
  expect(await b.text('XINFO STREAM {bar}s')).toContain('iids-tracked :1');
});

test('a cancelled or rejected migration leaves the slot at the source', async () => {
  const [a, b] = await nodes.masters(2);
  await a.ask('SET bar 1');
  const move = `CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE ${b.id}`;
  const requests = [
    move,
    move,
    'CLUSTER SETSLOT 1 STABLE',
    'CLUSTER CANCELSLOTMIGRATIONS',
    'CLUSTER CANCELSLOTMIGRATIONS',
  ];
  const replies = await a.client.pipeline(
    ['MULTI', ...requests, 'EXEC'].map((request) => request.split(' ')),
  );
  expect(showReply(replies.at(-1)!.reply)).toBe(
    '[+OK -ERR I am already migrating slot 5061. -ERR Slot export in progress. +OK -ERR No migrations ongoing]',
  );
  await b.ask('CONFIG SET requirepass secret');
  await a.ask(move);
  await nodes.until(
    a,
    'CLUSTER GETSLOTMIGRATIONS',
    'state failed message The target replied: NOAUTH',
  );
  expect(await a.ask('INCR bar')).toBe(':2');
  await run(a.client, 'CONFIG SET masterauth secret', move);
  await nodes.until(b, 'GET bar', /^2$/);

  for (const [words, error] of [
    ['SLOTSRANGE 1', 'No end slot for final slot range'],
    ['SLOTSRANGE 1 2', 'syntax error'],
    ['SLOTSRANGE 1 2 2 3 NODE x', 'Slot range 2-3 overlaps with previous range 1-2.'],
    ['SLOTSRANGE 8000 9000 NODE x', 'Requested slots span multiple shards'],
    ['SLOTSRANGE 9000 9000 NODE x', 'Slots are not served by this node.'],
    ['SLOTSRANGE 1 2 NODE x', 'Invalid node name: x'],
    [`SLOTSRANGE 1 2 NODE ${a.id}`, 'Target node can not be this node.'],
  ]) {
    expect(await a.ask(`CLUSTER MIGRATESLOTS ${words}`)).toBe(`-ERR ${error}`);
  }
});

/** With this version, KEYS and DBSIZE also show the keys of other nodes' slots. */
const SHOWS_ALL = { 'redis-version': '7.2.6' };

test('a partial import is discarded after a crash and after a failover', async () => {
  const dirs: string[] = [];
  const [a, b] = await nodes.masters(2, () => ({ dir: dirs[dirs.push(opened.folder()) - 1] }));
  const replica = await nodes.replicaOf(b, SHOWS_ALL);
  const source = await opened.client(b.server);
  await run(
    source,
    'SET foo own',
    `CLUSTER SYNCSLOTS BEGIN name ${a.id} 5061-5061`,
    'SET bar half',
    'WAIT 1 0',
    'SAVE',
  );
  expect(await replica.ask('DBSIZE')).toBe(':2');
  const dir = opened.folder();
  cpSync(dirs[1], dir, { recursive: true });
  await replica.ask('CLUSTER FAILOVER TAKEOVER');
  await nodes.until(replica, 'KEYS *', /^foo$/);
  for (const node of [a, b, replica]) await nodes.stop(node);
  expect(await (await nodes.start({ dir, ...SHOWS_ALL })).ask('KEYS *')).toBe('["foo"]');
});

test('A replica promoted before it learns of a slot migration drops the migrated keys', async () => {
  const cluster = opened.keep(
    await createCluster({ clock: 'manual', data: { b: 'moves', f: 'stays' }, ...SHOWS_ALL }),
  );
  const [source, target, , replica] = cluster.nodes;
  await cluster.cut([source], [replica]);
  await opened
    .redis(source.server)
    .cluster(
      'MIGRATESLOTS',
      'SLOTSRANGE',
      3300,
      3300,
      'NODE',
      target.server.call('CLUSTER', 'MYID'),
    );
  await expect.poll(() => cluster.advance(100).then(() => source.server.keys())).toEqual(['f']);
  await cluster.kill(source);
  await cluster.settled();
  await cluster.advance(100);
  expect([replica.server.keys(), target.server.keys()]).toEqual([['f'], ['b']]);
});

test('CLUSTER MIGRATION starts a migration from the target, and can cancel it', async () => {
  const [a, b] = await nodes.masters(2);
  const target = opened.redis(b.server);
  const request = ['MIGRATION', 'IMPORT', 5061, 5061, 1, 3];
  await a.ask('SET bar v');
  expect(await a.ask('CLUSTER MIGRATION IMPORT 1 2')).toContain('already the owner');
  expect(await b.ask('CLUSTER MIGRATION IMPORT 1 3 2 4')).toBe(
    '-ERR Slot 2 specified multiple times',
  );
  const [, cancelled] = await b.client.pipeline([
    ['CLUSTER', ...request],
    ['CLUSTER', 'MIGRATION', 'CANCEL', 'ALL'],
  ]);
  expect(showReply(cancelled!.reply)).toBe(':1');
  expect(await b.text('CLUSTER MIGRATION STATUS ALL')).toContain('state canceled');
  await a.ask('CONFIG SET requirepass secret');
  await nodes.until(
    b,
    `CLUSTER MIGRATION STATUS ID ${await target.call('CLUSTER', request)}`,
    /failed .*NOAUTH/,
  );
  await b.ask('CONFIG SET masterauth secret');
  const status = `CLUSTER MIGRATION STATUS ID ${await target.call('CLUSTER', request)}`;
  await nodes.until(a, status, 'operation migrate state completed');
  expect(await b.text(status)).toContain(
    `slots 1-3 5061-5061 source ${a.id} dest ${b.id} operation import state completed`,
  );
  expect(await target.get('bar')).toBe('v');
});
