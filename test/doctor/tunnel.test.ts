/** The doctor's login goes to a loopback address only if that is the node's loopback too. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { report } from './harness.js';

const opened = new Opened();

async function pair(options = {}) {
  const both = { requirepass: 'secret', masterauth: 'secret', 'repl-diskless-sync-delay': 0 };
  const master = await opened.server({ ...both, ...options });
  const replica = await opened.server({ ...both, replicaof: `127.0.0.1 ${master.port}` });
  await expect.poll(() => String(master.call('INFO', 'replication'))).toContain('state=online');
  const visits = () => /total_connections_received:(\d+)/.exec(String(replica.call('INFO')))![1];
  return { master, replica, visits };
}

async function tunnel({ port }: { port: number }, at: object = { host: '127.0.0.1', port: 0 }) {
  const proxy = createServer((near) => {
    const far = connect(port, '127.0.0.1').on('error', () => {});
    near
      .on('error', () => {})
      .pipe(far)
      .pipe(near);
  });
  await once(opened.keep(proxy).listen(at), 'listening');
  return proxy.address() as AddressInfo;
}

test('through a tunnel, a replica on the loopback is named and not visited', async () => {
  const { master, replica, visits } = await pair();
  const [entrance, before] = [await tunnel(master), visits()];
  expect(await report(entrance, '-a', 'secret')).toMatchObject({
    nodes: { length: 1 },
    skipped: [
      {
        nodes: [`127.0.0.1:${replica.port}`],
        reason: expect.stringContaining('--follow-loopback'),
      },
    ],
  });
  expect(visits()).toBe(before);
  expect((await report(entrance, '-a', 'secret', '--follow-loopback')).nodes).toHaveLength(2);
});

test('a direct connection leads to the replica, unless CLIENT INFO is refused', async () => {
  const { master } = await pair();
  expect(await report(master, '-a', 'secret')).toMatchObject({ nodes: { length: 2 }, skipped: [] });
  master.call('ACL', 'SETUSER', 'default', '-client|info');
  expect((await report(master, '-a', 'secret')).skipped).toMatchObject([
    { reason: expect.stringContaining('give its user +client|info') },
  ]);
});

test.skipIf(process.platform === 'win32')('a Unix socket may be a tunnel too', async () => {
  const [own, forwarded] = [join(opened.folder(), 's'), join(opened.folder(), 's')];
  const { master } = await pair({ unixsocket: own, port: 'any' });
  await tunnel(master, { path: forwarded });
  expect((await report(master, '-a', 'secret', '-s', own)).nodes).toHaveLength(2);
  expect((await report(master, '-a', 'secret', '-s', forwarded)).nodes).toHaveLength(1);
});
