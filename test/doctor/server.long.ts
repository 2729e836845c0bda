/** Causes each finding of a single server, on respd and on Redis 8.8. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { generate } from 'selfsigned';
import { expect, test } from 'vitest';
import { examine } from '../../src/doctor/examine.js';
import { readNode } from '../../src/doctor/read-node.js';
import { Link } from '../../src/server/network/link.js';
import { onBoth, repeat } from '../scenarios/servers.js';
import { freePort } from '../support/ports.js';
import { text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import { programOf } from '../support/tcp-process.js';
import { expectHealthy, finding, report } from './harness.js';

const VALUE = 'v'.repeat(10_000);
const DAY_MS = 86_400_000;

onBoth((servers) => {
  const { opened } = servers;
  const ofRespd = test.runIf(servers.kind === 'respd');

  test('a failed save, with and without stop-writes-on-bgsave-error', async () => {
    const server = await servers.start('save 3600 1');
    await expectHealthy(server, 1);
    mkdirSync(join(server.dir, 'dump.rdb'));
    await server.text('BGSAVE');
    await finding(server, 'critical disk-refuses');
    await server.text('CONFIG SET stop-writes-on-bgsave-error no');
    await finding(server, 'warning save-failed');
    expect((await report(server)).status).toBe('warning');
  });

  test('a save that is two days old, with the time in INFO moved forward', async () => {
    const server = await servers.start('save 60 100');
    await server.text('SET k v');
    const link = opened.keep(new Link(connect(server.port, '127.0.0.1')));
    const later = (await link.text('INFO')).replace(
      /(?<=server_time_usec:)\d+/,
      `${(Date.now() + 2 * DAY_MS) * 1000}`,
    );
    const send = async (...args) => (args.join() === 'INFO' ? later : link.command(...args));
    expect(examine([await readNode('', send, false)]).findings[0]).toMatchObject({
      id: 'save-old',
      figures: { changes: 1 },
    });
  });

  test('an AOF that cannot be written', async () => {
    const port = await freePort();
    const dir = opened.folder();
    const shell = ['/bin/sh', '-c', 'trap "" XFSZ; ulimit -f 100; exec "$0" "$@"'];
    const [client] = await opened.process(
      ServerProcess.other(
        [...shell, ...programOf(servers.kind)],
        dir,
        '--port',
        `${port}`,
        '--appendonly',
        'yes',
        '--rdbcompression',
        'no',
      ),
    );
    client.send('SET', 'k', VALUE.repeat(20)).catch(() => {});
    expect((await finding({ port }, 'critical disk-refuses')).message).toContain('AOF');
    await finding({ port }, 'warning aof-unhealthy');
  });

  ofRespd('an AOF that has been moved', async () => {
    const server = await servers.start('appendonly yes');
    renameSync(join(server.dir, 'appendonlydir'), join(server.dir, 'moved'));
    await server.text('SET k v');
    expect((await finding(server, 'warning aof-unhealthy')).figures).toEqual({ state: 'replaced' });
  });

  ofRespd('an AOF with a wrong byte, until it is rewritten', async () => {
    const server = await servers.start('appendonly yes');
    await server.text('SET k value');
    await server.close();
    const incr = join(server.dir, 'appendonlydir/appendonly.aof.1.incr.aof');
    writeFileSync(incr, readFileSync(incr, 'latin1').replace('value', 'valuf'), 'latin1');
    await server.run();
    await finding(server, 'warning aof-suspect');
    await server.text('BGREWRITEAOF');
    await expect.poll(() => server.text('INFO persistence')).toContain('aof_suspect_files:0');
    await expectHealthy(server, 1);
  });

  test('a load', async () => {
    const server = await servers.start(
      'key-load-delay 1000',
      'loading-process-events-interval-bytes 1024',
    );
    await server.text('DEBUG POPULATE 60000');
    await server.text('SAVE');
    await server.close();
    server.run().catch(() => {});
    await finding(server, 'critical loading');
  });

  test('a script that does not end', async () => {
    const server = await servers.start('busy-reply-threshold 10');
    server.client.send('EVAL', 'while true do end', 0).catch(() => {});
    await finding(server, 'critical busy');
  });

  test('a store that fills up, and then becomes a cache', async () => {
    const server = await servers.start('maxmemory 20mb');
    let keys = 0;
    while ((await server.text(`SET k${keys} ${VALUE}`)) === '+OK') keys++;
    await finding(server, 'critical memory-refuses');
    await server.text('CONFIG SET maxmemory 21mb');
    await finding(server, 'warning memory-near-limit');
    await server.text('CONFIG SET maxmemory-policy volatile-lru');
    expect((await finding(server, 'warning no-ttls')).figures).toMatchObject({ keys, expires: 0 });
    for (const policy of ['allkeys-lru', 'volatile-lru']) {
      await server.text('FLUSHALL');
      await server.text(`CONFIG SET maxmemory-policy ${policy}`);
      await repeat(server, 5000, (i) => ['SET', `${policy}${i}`, VALUE, 'EX', 1000]);
      await expectHealthy(server, 1);
    }
  });

  ofRespd('a full heap, until it is freed', async () => {
    const port = await freePort();
    const env = { NODE_OPTIONS: '--max-old-space-size=64' };
    const [client] = await opened.process(
      ServerProcess.withEnvironment(env, opened.folder(), '--port', `${port}`),
    );
    const channels = await opened.client({ port });
    for (let i = 0; (await text(client, 'SET k v')) === '+OK'; i++)
      await channels.send('WATCH', ...Array.from({ length: 500 }, (_, j) => `${i}:${j}`));
    await finding({ port }, 'critical heap-refuses');
    await text(channels, 'UNWATCH');
    await expect.poll(() => text(client, 'SET k v')).toBe('+OK');
    await expectHealthy({ port }, 1);
  });

  test('more maxmemory than there is memory', async () => {
    await finding(await servers.start('maxmemory 100000gb'), 'warning maxmemory-too-high');
  });

  test('fragmentation', async () => {
    const server = await servers.start();
    await server.text('DEBUG POPULATE 500000 key 400');
    await server.client.send(
      'EVAL',
      "for i = 0, 499999 do if i % 8 > 0 then redis.call('DEL', 'key:' .. i) end end",
      0,
    );
    await finding(server, 'warning fragmentation');
  });

  test('a client with a large request', async () => {
    const server = await servers.start('maxmemory 100mb');
    server.client.stream.write(`*2\r\n$4\r\nECHO\r\n$40000001\r\n${VALUE.repeat(4000)}`);
    await finding(server, 'warning client-buffers');
  });

  test('KEYS on many keys', async () => {
    const server = await servers.start();
    await server.text('DEBUG POPULATE 1000000');
    await server.text('SLOWLOG RESET');
    await repeat(server, 10, () => ['keys', '*secret*']);
    const found = await finding(server, 'warning slow-commands');
    expect(found).toMatchObject({ figures: { command: 'KEYS', count: 10 } });
    expect(JSON.stringify(found)).not.toContain('secret');
  });

  test('rejected connections', async () => {
    const server = await servers.start('maxclients 1');
    for (let i = 0; i < 20; i++)
      expect((await report(server)).findings).toMatchObject([
        { id: 'connections', severity: 'critical' },
      ]);
    await server.text('CONFIG SET maxclients 2');
    await finding(server, 'warning connections');
    await server.text('CONFIG SET maxclients 100');
    expect((await finding(server, 'notice connections')).figures.rejected).toBeGreaterThanOrEqual(
      20,
    );
  });

  test('no password', async () => {
    // An address for documentation, which the server cannot bind.
    const server = await servers.start('bind 127.0.0.1 -192.0.2.1');
    await expectHealthy(server, 1);
    await server.text('CONFIG SET protected-mode no');
    await finding(server, 'warning no-password');
    await server.text('CONFIG SET requirepass pw');
    await expectHealthy(server, 1, '-a', 'pw');
    await server.text('ACL SETUSER admin on >pw +@all');
    await server.text('ACL SETUSER default nopass -@all +ping');
    await expectHealthy(server, 1, '--user', 'admin', '-a', 'pw');
  });

  test.each([
    [-87, 3, 'warning certificate'],
    [-90, -1, 'critical certificate'],
    [-1, 3, undefined],
  ])('a certificate from day %i to day %i', async (from, to, wanted) => {
    const [notBeforeDate, notAfterDate] = [from, to].map(
      (days) => new Date(Date.now() + days * DAY_MS),
    );
    const made = await generate(undefined, {
      keyType: 'ec',
      algorithm: 'sha256',
      notBeforeDate,
      notAfterDate,
    });
    const file = join(opened.folder(), 'server.pem');
    writeFileSync(file, `${made.cert}\n${made.private}`);
    const port = await freePort();
    await servers.start(
      `tls-port ${port}`,
      `tls-cert-file ${file}`,
      `tls-key-file ${file}`,
      'tls-auth-clients no',
    );
    if (wanted) await finding({ port }, wanted, '--tls', '--insecure');
    else await expectHealthy({ port }, 1, '--tls', '--insecure');
  });
});
