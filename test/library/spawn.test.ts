// @slow
/** Servers and deployments in threads of their own. */
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { createServer, spawnCluster, spawnSentinels, spawnServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { execFileSync } from '../support/run-sync.js';

const opened = new Opened();

test('a spawned server answers while this thread waits, logs, and saves when it is closed', async () => {
  const lines: string[] = [];
  const files = { dir: opened.folder(), save: '3600 1' };
  const server = opened.keep(
    await spawnServer({ ...files, log: { notice: (line) => lines.push(line) } }),
  );
  const script = `net.connect(${server.port}, '127.0.0.1').end('INCR n\\r\\n').pipe(process.stdout)`;
  expect(String(execFileSync(process.execPath, ['-e', script]))).toBe(':1\r\n');
  await server.close();
  expect(lines).toContain('DB saved on disk');
  expect((await opened.server(files)).call('GET', 'n')).toBe('1');
});

test.each([{ maxmemry: 1 }, { clock: 'date' }, { random: Math.random }])(
  '%o is rejected',
  async (options) => {
    const [directive] = Object.keys(options);
    await expect(spawnServer(options as never)).rejects.toMatchObject({
      name: 'ConfigError',
      directive,
    });
  },
);

test('a spawned cluster has partitions, failovers and slot migrations', async () => {
  const cluster = opened.keep(await spawnCluster({ clock: 'manual', data: { a: 1 } }));
  const first = await cluster.masterOf('a');
  await cluster.cut([first]);
  await cluster.settled();
  await cluster.heal();
  await cluster.settled();
  expect(await first.status()).toEqual({ role: 'replica', state: 'running' });
  expect(await cluster.failover(await cluster.masterOf('a'))).toBe(first);
  await expect(cluster.failover(cluster.masterOf('a'))).rejects.toThrow('must be awaited');
  const target = await cluster.masterOf('b');
  const slot = await cluster.openSlot('a', target);
  await slot.move('a');
  expect([await first.keys(), await target.keys()]).toEqual([[], ['a']]);
  await slot.finish();
  expect(await cluster.masterOf('a')).toBe(target);
});

test('spawned Sentinels fail over and reset, and their certificate is deleted', async () => {
  const sentinels = opened.keep(
    await spawnSentinels({ clock: 'manual', tls: true, data: { a: 1 } }),
  );
  const old = await sentinels.master();
  const master = await sentinels.failover();
  expect(master).not.toBe(old);
  await master.call('INCR', 'a');
  await old.kill();
  await sentinels.reset();
  expect([await master.call('GET', 'a'), await old.status()]).toEqual([
    '1',
    { role: 'replica', state: 'running' },
  ]);
  expect(existsSync(old.caFile)).toBe(true);
  await sentinels.close();
  expect(existsSync(old.caFile)).toBe(false);
});

test.each([createServer, spawnServer])('a binary argument in a recording of %o', async (start) => {
  const server = opened.keep(await start());
  const bytes = Buffer.of(0x61, 0x80);
  const redis = opened.redis(server);
  const recording = await server.record();
  await redis.set('ab', bytes);
  const commands = Array.isArray(recording) ? recording : await recording.commands();
  expect(commands).toStrictEqual([['SET', 'ab', bytes]]);
  expect(commands[0][2]).not.toHaveProperty('startsWith');
});
