/** Listening beside another program, on a simulated macOS that refuses only an identical address. */
import { once } from 'node:events';
import { type ListenOptions, Server } from 'node:net';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createServer } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { RespClient, showReply } from '../../support/resp-client.js';

const opened = new Opened();
const { platform } = process;
const listen: (options: ListenOptions, done: () => void) => Server = Server.prototype.listen;

beforeEach(() => void Object.defineProperty(process, 'platform', { value: 'darwin' }));
afterEach(() => {
  Object.defineProperty(process, 'platform', { value: platform });
  vi.restoreAllMocks();
});

/** Starts the other program. Linux would refuse an overlapping address, so that gets another port. */
async function occupy(host: string): Promise<number> {
  const port = await freePort();
  const other = new Server((socket) => socket.destroy());
  await once(other.listen(port, host), 'listening');
  opened.keep({ close: () => void other.close() });
  vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server, options, done) {
    const overlaps = options.port === port && options.host !== host;
    return listen.call(this, overlaps ? { ...options, port: 0 } : options, done!);
  });
  return port;
}

test.each([
  ['tcp', '127.0.0.1', 'port', { bind: '*' }],
  ['tcp', '0.0.0.0', 'port', { bind: '127.0.0.1' }],
  ['tls', '0.0.0.0', 'port', { tls: true }],
  ['cluster', '0.0.0.0', 'cluster-port', { 'cluster-enabled': true }],
  ['http', '0.0.0.0', 'http-port', {}],
  ['http', '127.0.0.1', 'http-port', { 'http-bind': '::' }],
])('a %s listener is refused beside one on %s', async (kind, host, directive, options) => {
  const port = await occupy(host);
  const starting = createServer({ ...options, dir: opened.folder(), save: '', [directive]: port });
  await expect(starting).rejects.toMatchObject({ code: 'EADDRINUSE', kind, port });
});

test('CONFIG SET refuses an occupied port, and can rebind its own', async () => {
  const own = await freePort();
  const port = await occupy('127.0.0.1');
  const server = opened.keep(await createServer({ port: own }));
  const client = opened.keep(await RespClient.connect(own));
  expect(showReply(await client.send('CONFIG', 'SET', 'bind', '*'))).toContain('OK');
  expect(showReply(await client.send('CONFIG', 'SET', 'port', `${port}`))).toContain(
    'Unable to listen',
  );
  expect(server.port).toBe(own);
});
