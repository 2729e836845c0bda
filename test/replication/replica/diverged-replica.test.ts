/** A replica that fails to apply a command of its master. */
import { expect, test } from 'vitest';
import type { CreateServerOptions } from '../../../src/index.js';
import { Args } from '../../../src/resp/args.js';
import { Nodes } from '../../cluster/nodes.js';
import { infoField } from '../../support/info.js';
import { Opened } from '../../support/opened.js';
import { ask, run, text } from '../../support/resp-client.js';

const opened = new Opened();
const SOON = { interval: 5 };

async function start(options: CreateServerOptions = {}) {
  const warnings: string[] = [];
  const client = await opened.start({
    'enable-debug-command': 'yes',
    'repl-diskless-sync-delay': 0,
    log: { warning: (line: string) => void warnings.push(line) },
    ...options,
  });
  const info = async (field: string) => infoField(await text(client, 'INFO'), field);
  return Object.assign(client, { info, warnings });
}

async function pair(options: CreateServerOptions = {}) {
  const master = await start();
  const replica = await start(options);
  await run(replica, `REPLICAOF 127.0.0.1 ${master.server.port}`);
  await expect.poll(() => replica.info('master_link_status'), SOON).toBe('up');
  return { master, replica };
}

test('applies nothing in the wrong database, shows it, and resynchronizes', async () => {
  const { master, replica } = await pair({ databases: 2, 'http-port': 'any' });
  await run(master, 'CONFIG SET repl-diskless-sync-delay 1000', 'SET a 1', 'WAIT 1 0');
  await run(master, 'MULTI', 'SELECT 2', 'FLUSHDB', 'SELECT 0', 'SET b 1', 'EXEC');
  await expect.poll(() => master.info('sync_full'), SOON).toBe('2');
  expect(await ask(replica, 'MGET a b')).toBe('["1" "1"]');
  expect(await replica.info('replica_diverged_command')).toBe('select');
  expect(await replica.info('slave_priority')).toBe('2147483647');
  const metrics = await (await fetch(`http://127.0.0.1:${replica.server.httpPort}/metrics`)).text();
  expect(metrics).toMatch(/^redis_replica_diverged 1$/m);
  expect(metrics).toMatch(/^redis_replica_divergences_total 1$/m);

  await run(master, 'CONFIG SET repl-diskless-sync-delay 0');
  await expect.poll(() => replica.info('replica_diverged'), SOON).toBe('0');
  expect(await replica.info('slave_priority')).toBe('100');
  expect(await run(master, 'SET c 1', 'WAIT 1 0')).toBe(':1');
});

test('waits longer each time, and meanwhile follows the stream but serves no replica', async () => {
  const { master, replica } = await pair({ clock: 'manual' });
  const advanceUntil = (field: string, value: string) =>
    expect
      .poll(() => {
        replica.server.advance(100);
        return replica.info(field);
      }, SOON)
      .toBe(value);
  for (const [shortest, longest] of [
    [0, 0],
    [1, 2],
    [2, 4],
  ] as const) {
    await run(master, 'DEBUG REPLICATE nonsense', `SET round ${longest}`);
    await expect.poll(() => ask(replica, 'GET round'), SOON).toBe(`"${longest}"`);
    const seconds = Number(await replica.info('replica_resync_in_seconds'));
    expect(seconds).toBeGreaterThanOrEqual(shortest);
    expect(seconds).toBeLessThanOrEqual(longest);
    expect(await ask(master, 'WAIT 1 20')).toBe(':0');
    expect(await ask(await opened.client(replica.server), 'PSYNC ? -1')).toMatch(/diverged/);
    await advanceUntil('replica_diverged', '0');
  }
  expect(await master.info('sync_full')).toBe('4');
});

test('starts a new history if it is promoted', async () => {
  const { master, replica } = await pair();
  await run(master, 'CONFIG SET repl-diskless-sync-delay 1000', 'DEBUG REPLICATE nonsense');
  await expect.poll(() => replica.info('replica_diverged'), SOON).toBe('1');
  await run(replica, 'REPLICAOF NO ONE');
  expect(await replica.info('master_replid2')).toBe('0'.repeat(40));
});

test('an error that the master got too is no divergence, also in the AOF', async () => {
  const { master, replica } = await pair({ dir: opened.folder(), appendonly: true });
  await run(master, 'CMS.INITBYDIM c 10 2', 'BF.RESERVE b 0.01 1 NONSCALING');
  expect(await ask(master, 'CMS.INCRBY c a 4294967295 a 5')).toContain('overflow');
  expect(await ask(master, 'BF.MADD b x y z')).toContain('full');
  await run(master, 'DEBUG REPLICATE BF.MADD b x y z');
  await master.send('DEBUG', 'REPLICATE', 'EVAL', "return redis.error_reply('as planned')", 0);
  await run(master, 'SET done 1', 'WAIT 1 0');
  await expect.poll(() => replica.info('aof_rewrite_in_progress'), SOON).toBe('0');
  await run(replica, 'DEBUG LOADAOF');
  expect(await replica.info('replica_divergences')).toBe('0');
  expect(replica.warnings.filter((line) => /CRITICAL.*'(cms|bf)/.test(line))).toEqual([]);
});

test("a writable replica keeps its clients' writes", async () => {
  const { master, replica } = await pair({ 'replica-read-only': false });
  await run(replica, 'SET n text');
  await run(master, 'INCR n', 'WAIT 1 0');
  expect(await replica.info('replica_diverged')).toBe('0');
});

test('a writable replica diverges on a command whose syntax it rejects', async () => {
  const { master, replica } = await pair({ 'replica-read-only': false });
  master.server.core.replication.tellReplicas(Args.from(['SET', 'k', 'v', 'NEW-OPTION']));
  await run(master, 'SET other v');
  await expect.poll(() => replica.info('replica_divergences')).toBe('1');
});

test('in a cluster it is explained, and elected only if no other replica is left', async () => {
  const nodes = new Nodes(opened);
  const [master, other] = await nodes.masters(3);
  const replicas = [await nodes.replicaOf(master), await nodes.replicaOf(master)];
  // Until its master's first extension arrives, a replica has a provisional shard id.
  const shardId = await master.text('CLUSTER MYSHARDID');
  for (const replica of replicas) await nodes.until(replica, 'CLUSTER MYSHARDID', shardId);
  // With equal offsets, the smaller id would win.
  const [diverged, sound] = replicas.sort((a, b) => (a.id < b.id ? -1 : 1));
  await run(diverged.client, 'CONFIG SET replica-ignore-maxmemory no maxmemory 1');
  for (const { client } of [master, sound])
    await run(client, 'CONFIG SET repl-diskless-sync-delay 1000');
  await run(master.client, 'SET bar 1', 'WAIT 1 0');
  for (const node of [diverged, other])
    await nodes.until(node, 'CLUSTER EXPLAIN', new RegExp(`${diverged.address} \\S+ has diverged`));
  await nodes.stop(master);
  await nodes.until(sound, 'ROLE', /^master/);
  expect(await sound.ask('GET bar')).toBe('"1"');
  await nodes.until(diverged, 'INFO replication', `master_port:${sound.server.port}`);
  await nodes.stop(sound);
  await nodes.until(diverged, 'ROLE', /^master/);
});
