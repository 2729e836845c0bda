/** Where the findings of a single server begin and end, on respd and on Redis 8.8. cures/ has the others. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { onBoth, repeat } from '../scenarios/servers.js';
import { freePort } from '../support/ports.js';
import { text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import { programOf } from '../support/tcp-process.js';
import { certificate, doctor, expectHealthy, finding, report } from './harness.js';

const VALUE = 'v'.repeat(10_000);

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

  ofRespd('more and more connections, up to the limit of open files and beyond', async () => {
    const port = await freePort();
    const start = (files: string, maxclients: string) =>
      ServerProcess.limited(
        `-n ${files}`,
        opened.folder(),
        ...['--port', `${port}`, '--maxclients', maxclients],
      );
    const cureAt = async (clients: number) => {
      while (Number(/connected_clients:(\d+)/.exec(await text(admin, 'INFO'))[1]) < clients)
        await text(await opened.client({ port }), 'PING');
      return (await finding({ port }, 'warning connections')).cure;
    };
    const first = start('214', '100');
    let [admin] = await opened.process(first);
    expect(await cureAt(95)).toContain('`CONFIG SET maxclients 150`');
    expect(await text(admin, 'CONFIG SET maxclients 150')).toBe('+OK');
    await expectHealthy({ port }, 1);
    const cure = await cureAt(145);
    expect(cure).not.toContain('CONFIG SET');
    const [, files, maxclients] = /open files to at least (\d+).*`maxclients (\d+)`/.exec(cure);
    await first.kill();
    [admin] = await opened.process(start(files, maxclients));
    expect(await cureAt(290)).toContain('`CONFIG SET maxclients 600`');
    expect(await text(admin, 'CONFIG SET maxclients 600')).toBe('+OK');
  });

  test('a Sentinel is not told to send CONFIG, which it lacks', async () => {
    const sentinel = await servers.start('sentinel resolve-hostnames no', 'maxclients 3');
    const others = [await opened.client(sentinel), await opened.client(sentinel)];
    await finding(sentinel, 'critical connections');
    for (const client of others) client.close();
    const { cure } = await finding(sentinel, 'notice connections');
    expect(cure).toContain('limit of open files');
    expect(cure).not.toContain('CONFIG');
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

  async function startWithTls(from: number, to: number) {
    const file = join(opened.folder(), 'server.pem');
    writeFileSync(file, await certificate(from, to));
    const port = await freePort();
    const files = ['cert', 'key'].map((name) => `tls-${name}-file ${file}`);
    const plain = await servers.start(`tls-port ${port}`, ...files, 'tls-auth-clients no');
    return { file, plain, port };
  }

  test.each([
    [-87, 3, 'warning certificate'],
    [-90, -1, 'critical certificate'],
    [-1, 3, undefined],
  ])('a certificate from day %i to day %i', async (from, to, wanted) => {
    const tls = await startWithTls(from, to);
    if (wanted) await finding(tls, wanted, '--tls', '--insecure');
    else await expectHealthy(tls, 1, '--tls', '--insecure');
  });

  test("the doctor's own TLS options are no problem of the server", async () => {
    const { file, plain, port } = await startWithTls(-1, 90);
    await plain.text(`CONFIG SET tls-ca-cert-file ${file} tls-auth-clients yes`);
    for (const [target, args, hint] of [
      [{ port }, [], 'Add --tls'],
      [{ port }, ['--tls'], 'Check --cacert'],
      [{ port }, ['--tls', '--insecure'], '--cert and --key'],
      [{ port }, ['--cacert', `${file}.missing`], 'No such file'],
      [plain, ['--tls', '-t', '3'], 'Leave out --tls'],
    ] as const)
      expect(await doctor(target, ...args)).toEqual({
        status: 3,
        text: expect.stringContaining(hint),
      });
  });
});
