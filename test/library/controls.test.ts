// @slow
/** The RESPD command, on a server's own port and on its control port. */
import { Cluster } from 'ioredis';
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { startControlled } from '../../src/testing/controls/controlled-server.js';
import { createSibling } from '../../src/testing/remote/connection.js';
import { controlUrl, type Plan } from '../../src/testing/remote/descriptor.js';
import { Opened } from '../support/opened.js';
import { freePort, isPortFree } from '../support/ports.js';

const opened = new Opened();

async function start(options = {}, kind: Plan['kind'] = 'server') {
  const plan = { kind, options: { clock: 'manual', ...options }, hasCommand: true } as const;
  const { descriptor } = opened.keep(await startControlled(plan));
  const redis = opened.redis(descriptor);
  const port = opened.redis({ url: controlUrl(descriptor) });
  const via = (client) => (line: string) => client.call('RESPD', ...line.split(' '));
  return { descriptor, redis, own: via(redis), control: via(port) };
}

test('an ordinary server has no RESPD, and CONFIG SET cannot enable it', async () => {
  const redis = opened.redis(await opened.server());
  await expect(redis.config('SET', 'test-controls', 'yes')).rejects.toThrow('Unknown option');
  await expect(redis.call('RESPD', 'HELP')).rejects.toThrow('unknown command');
});

test('controls keep their place in a pipeline, and faults and recordings skip them', async () => {
  const { own, redis } = await start({ startMs: 5000 });
  const replies = await Promise.all([
    redis.set('a', 1, 'PX', 10),
    own('SNAPSHOT first'),
    own('ADVANCE 11'),
    own('RECORD'),
    redis.get('a'),
    own('FAIL COMMAND * TIMES inf ERROR é'),
    redis.ping().catch(({ message }) => message),
    own('END'),
    own('RESTORE first'),
    own('RECORDED 1'),
    redis.pttl('a'),
  ]);
  expect(replies).toEqual([
    'OK',
    5000,
    'OK',
    1,
    null,
    1,
    'é',
    'OK',
    'OK',
    [['GET', 'a'], ['PING']],
    10,
  ]);
});

test('a request with a mistake does nothing', async () => {
  const { own, redis } = await start();
  await redis.set('a', 1);
  for (const [request, error] of [
    ['RESET now', 'syntax error'],
    ['ADVANCE', 'syntax error'],
    ['ADVANCE soon', 'not a valid float'],
    ['ADVANCE -1', 'non-negative'],
    ['FAIL COMAND get', 'syntax error'],
    ['FAIL COMMAND gte', 'Unknown command'],
    ['FAIL NODE 1', 'needs a cluster'],
    ['END 9', 'no such ID'],
    ['RESTORE none', 'no such snapshot'],
    ['KILL', 'RESPD_CONTROL_URL'],
    ['CALL 0 FLUSHALL', 'RESPD_CONTROL_URL'],
    ['NOPE', 'Try RESPD HELP'],
  ])
    await expect(own(request), request).rejects.toThrow(error);
  await expect(redis.eval("redis.call('RESPD', 'RESET')", 0)).rejects.toThrow('not allowed');
  await expect(redis.multi().call('RESPD', 'RESET').exec()).rejects.toThrow('EXECABORT');
  expect(await redis.get('a')).toBe('1');
  expect(await own('HELP')).toContain('ADVANCE <milliseconds>');
});

test('they are admin commands, and work on a full server', async () => {
  const user = 'app on >pw ~* +@all -@admin +respd|advance';
  const { descriptor, own, redis } = await start({ user, data: { a: 1 } });
  const app = opened.redis(descriptor, { username: 'app', password: 'pw' });
  await expect(app.call('RESPD', 'RESET')).rejects.toThrow('NOPERM');
  expect(await app.call('RESPD', 'ADVANCE', 1)).toBe('OK');
  await redis.del('a');
  await redis.config('SET', 'maxmemory', 1);
  await own('RESET');
  expect(await redis.get('a')).toBe('1');
});

test('the control port outlasts outages, and speaks RESP3', async () => {
  const { descriptor } = await start({ data: { a: 1 } });
  const client = await createClient({ url: controlUrl(descriptor), RESP: 3 }).connect();
  opened.keep({ close: () => client.destroy() });
  await client.sendCommand(['RESPD', 'KILL']);
  expect(await isPortFree(descriptor.port)).toBe(true);
  await client.sendCommand(['RESPD', 'RESTART', 'EMPTY']);
  const redis = opened.redis(descriptor);
  expect([await redis.get('a'), await redis.call('RESPD', 'RESET'), await redis.get('a')]).toEqual([
    null,
    'OK',
    '1',
  ]);
});

test('CREATE starts a server that ends after its creator and its clients', async () => {
  const { descriptor, redis } = await start({ data: { n: 1 } });
  await redis.incr('n');
  const [used, unused] = [await createSibling(descriptor), await createSibling(descriptor)];
  const client = opened.redis(used.descriptor);
  expect(await client.incr('n')).toBe(2);
  await Promise.all([used.close(), unused.close()]);
  await expect.poll(() => isPortFree(unused.descriptor.controlPort)).toBe(true);
  expect(await client.quit()).toBe('OK');
  await expect.poll(() => isPortFree(used.descriptor.controlPort)).toBe(true);

  const persistent = await start({ dir: opened.folder(), appendonly: true });
  await expect(persistent.control('CREATE')).rejects.toThrow('the same appendonly');
});

test('a cluster restores keys and indexes after a migration, a failover and outages', async () => {
  const data = { a: { t: 'x' }, b: { t: 'x' }, c: { t: 'y' } };
  const { control, descriptor, redis } = await start({ data }, 'cluster');
  await redis.call('FT.CREATE', 'i', 'SCHEMA', 't', 'TAG');
  await control('SNAPSHOT indexed');
  await control(`FINISHSLOT ${await control('OPENSLOT a')}`);
  const old = await control('MASTER a');
  expect(await control(`FAILOVER NODE ${old}`)).toBe(await control('MASTER a'));
  await control('FLUSH');
  await control('OPENSLOT c');
  await control(`KILL NODE ${old}`);
  expect(await control('NODES')).toContainEqual([old, 'replica', 'killed']);
  await control(`CUT ${await control('MASTER c')}`);
  await expect(control('CALL 0 PING')).rejects.toThrow('NODE <port>');

  await control('RESET');
  const cluster = new Cluster(descriptor.addresses!, { redisOptions: { protocol: 2 } });
  opened.keep({ close: () => cluster.disconnect() });
  expect(await Promise.all(['a', 'b', 'c'].map((key) => cluster.hget(key, 't')))).toEqual([
    'x',
    'x',
    'y',
  ]);
  for (let round = 0; round < 2; round++) {
    await control('RESTORE indexed');
    for (const node of cluster.nodes('master'))
      expect(await node.call('FT.SEARCH', 'i', '@t:{x}', 'LIMIT', 0, 0)).toEqual([2]);
  }
});

test('CREATE works beside a fixed port', async () => {
  const { descriptor } = await start({ port: await freePort() });
  const sibling = opened.keep(await createSibling(descriptor));
  expect(await opened.redis(sibling.descriptor).ping()).toBe('PONG');
});

test('RECORDED keeps binary arguments', async () => {
  const { own, redis } = await start();
  await own('RECORD');
  await redis.set('é', Buffer.of(0x80));
  const words = ['SET', 'é', [0x80]].map((word) => Buffer.from(word));
  expect(await redis.callBuffer('RESPD', 'RECORDED', 1)).toEqual([words]);
});

test('RESET deletes function libraries, also if its commands are renamed', async () => {
  const { own, redis } = await start({ 'rename-command': ['FLUSHDB ""', 'FUNCTION F'] });
  await redis.set('a', 1);
  await redis.call('F', 'LOAD', "#!lua name=a\nredis.register_function('f', function() end)");
  await own('RESET');
  expect([await redis.call('F', 'LIST'), await redis.dbsize()]).toEqual([[], 0]);
});

test.each([false, true])(
  'RESET returns to the first master (synchronous: %s)',
  async (synchronous) => {
    const { control, descriptor } = await start({ data: { n: 1 }, synchronous }, 'sentinels');
    for (let round = 0; round < 2; round++) {
      expect(await control('FAILOVER')).not.toBe(descriptor.port);
      await control('RESET');
      expect(await opened.redis(descriptor).incr('n')).toBe(2);
    }
  },
);
