/**
 * Cluster redirections and errors. With two masters, the first owns `bar` (slot 5061) and the
 * second `foo` (12182).
 */
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { ask, run, showReply } from '../support/resp-client.js';
import { Nodes } from './nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);

test('MOVED and CROSSSLOT apply in pipelines, transactions and scripts', async () => {
  const [a, b] = await nodes.masters(2);
  const moved = `-MOVED 12182 ${b.address}`;
  const replies = await a.client.pipeline([
    ['SET', 'bar', '1'],
    ['GET', 'foo'],
    ['MGET', 'bar', 'x{bar}'],
  ]);
  expect(replies.map(({ reply }) => showReply(reply).slice(0, moved.length))).toEqual([
    '+OK',
    moved,
    expect.stringContaining('"1"'),
  ]);
  expect(await a.ask('MGET bar foo')).toMatch(/^-CROSSSLOT/);
  expect(await run(a.client, 'MULTI', 'GET foo', 'EXEC')).toMatch(/^-EXECABORT/);
  expect(await run(a.client, 'MULTI', 'GET bar', 'GET b', 'EXEC')).toMatch(/^-CROSSSLOT/);
  expect(await a.ask('EVAL return(1) 1 foo')).toBe(moved);
  expect(await a.ask("EVAL redis.call('GET','foo') 0")).toContain('non local key');
  expect(await a.ask("EVAL #!lua\nredis.call('GET','b') 1 bar")).toContain('the same slot');
  expect(await run(a.client, 'HOTKEYS START METRICS 1 CPU', 'GET foo')).toBe(moved);
  expect(await a.text('INFO errorstats')).toContain('errorstat_MOVED:count=4');
});

test('a key-by-key migration replies ASK and TRYAGAIN, then redirects blocked clients and ends shard subscriptions', async () => {
  const [a, b] = await nodes.masters(2);
  const [waiter, listener] = [await opened.client(a.server), await opened.client(a.server)];
  const popped = ask(waiter, 'BLPOP {bar}list 0');
  await ask(listener, 'SSUBSCRIBE bar');
  await a.ask('MSET {bar}1 x {bar}2 y');
  await b.ask(`CLUSTER SETSLOT 5061 IMPORTING ${a.id}`);
  await a.ask(`CLUSTER SETSLOT 5061 MIGRATING ${b.id}`);
  expect(await a.ask(`MIGRATE 127.0.0.1 ${b.server.port} {bar}1 0 5000`)).toBe('+OK');
  expect(await a.ask('GET {bar}1')).toBe(`-ASK 5061 ${b.address}`);
  expect(await a.ask('MGET {bar}1 {bar}2')).toMatch(/^-TRYAGAIN/);
  expect(await run(b.client, 'ASKING', 'GET {bar}1')).toBe('"x"');
  expect(await b.ask('GET {bar}1')).toBe(`-MOVED 5061 ${a.address}`);
  expect(await run(b.client, 'ASKING', 'MULTI', 'GET {bar}1', 'EXEC')).toBe('["x"]');
  expect(await a.text('CLUSTER EXPLAIN')).toContain(`is moving slot 5061 to ${b.address}`);

  await b.ask(`CLUSTER SETSLOT 5061 NODE ${b.id}`);
  expect(await popped).toBe(`-MOVED 5061 ${b.address}`);
  expect(showReply((await listener.nextOutOfBand()).reply)).toBe('["sunsubscribe" "bar" :0]');
  // The key that has not migrated is kept for a repair (left-behind.test.ts).
  expect(await a.ask('DBSIZE')).toBe(':1');
});

test('a replica serves reads after READONLY, receives PUBLISH, and inherits MIGRATING slots on failover', async () => {
  const [a, b] = await nodes.masters(3);
  const replica = await nodes.replicaOf(a);
  await run(a.client, 'SET bar 1', `CLUSTER SETSLOT 5061 MIGRATING ${b.id}`, 'WAIT 1 0');
  expect(await replica.ask('GET bar')).toBe(`-MOVED 5061 ${a.address}`);
  expect(await run(replica.client, 'READONLY', 'GET bar')).toBe('"1"');
  expect(await replica.ask('SET bar 2')).toBe(`-MOVED 5061 ${a.address}`);
  const listener = await opened.client(replica.server);
  await ask(listener, 'SUBSCRIBE news');
  await b.ask('PUBLISH news hello');
  expect(showReply((await listener.nextOutOfBand()).reply)).toBe('["message" "news" "hello"]');

  await nodes.stop(a);
  await nodes.until(replica, 'SET bar 2', '+OK');
  expect(await replica.ask('GET {bar}new')).toBe(`-ASK 5061 ${b.address}`);
  await nodes.until(b, 'GET bar', `-MOVED 5061 ${replica.address}`);
});

test('CLUSTERDOWN is reported to clients, in Prometheus metrics and in the web UI', async () => {
  const [a, , c] = await nodes.masters(3, () => ({ 'http-port': 'any' }));
  await nodes.until(a, 'CLUSTER EXPLAIN', 'No problems were found.');
  await nodes.stop(c);
  await nodes.until(a, 'GET bar', '-CLUSTERDOWN The cluster is down');
  await a.ask('CONFIG SET cluster-allow-reads-when-down yes');
  expect(await a.ask('EXISTS bar')).toBe(':0');
  expect(await a.ask('SET bar 1')).toContain('only accepts read commands');
  const get = async (path: string) =>
    (await fetch(`http://127.0.0.1:${a.server.httpPort}${path}`)).text();
  expect(await get('/api/overview')).toContain('No replica can take over slots 10922-16383');
  expect((await get('/metrics')).split('\n')).toEqual(
    expect.arrayContaining([
      'redis_cluster_state 0',
      'redis_cluster_slots_fail 5462',
      'redis_cluster_known_nodes 3',
    ]),
  );
});

test("SORT accepts BY and GET patterns with the key's hash tag", async () => {
  const [a] = await nodes.masters(1);
  await run(a.client, 'RPUSH {a}l 1 2', 'MSET {a}w1 9 {a}w2 8', 'HSET {a}h2 f two');
  expect(await a.ask('SORT {a}l BY {a}w* GET # GET {a}h*->f LIMIT 0 1')).toBe('["2" "two"]');
  for (const pattern of ['w*', '{b}w*', '*{a}', '{a*}', '?{a}*', '{}{a}*']) {
    expect(await a.ask(`SORT {a}l BY ${pattern}`)).toMatch(/^-ERR BY .* different slots/);
    expect(await a.ask(`SORT_RO {a}l GET ${pattern}`)).toMatch(/^-ERR GET .* different slots/);
  }
});
