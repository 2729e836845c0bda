/**
 * Connection guards: protected mode, maxclients, the file descriptor limit, cross-protocol requests
 * and MODULE.
 */
import { connect, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { afterEach, describe, expect, test } from 'vitest';
import { networkPeer } from '../../../src/server/clients/peers.js';
import { Config } from '../../../src/server/config/config.js';
import { nodeFiles } from '../../../src/server/config/node-files.js';
import { silentLog } from '../../../src/server/log/silent-log.js';
import { AcceptPolicy } from '../../../src/server/network/accept-policy.js';
import {
  maxClientsRefusal,
  openFileLimit,
  SpareFiles,
} from '../../../src/server/network/open-files.js';
import { Opened } from '../../support/opened.js';
import { lacks } from '../../support/requirements.js';
import { type RespClient, showReply } from '../../support/resp-client.js';
import { setDirective } from '../../support/set-directive.js';

const opened = new Opened();
let log: string[] = [];
afterEach(() => {
  log = [];
});

const start = opened.serverStarter({ log: { warning: (line: string) => void log.push(line) } });

async function ask(client: RespClient, ...words: string[]): Promise<string> {
  return showReply(await client.send(...words));
}

/** A non-loopback address of this machine. */
const outside = Object.values(networkInterfaces())
  .flat()
  .find((one) => one !== undefined && !one.internal && one.family === 'IPv4')?.address;
const lacksOutside = lacks({
  isMet: outside !== undefined,
  needs: 'a network interface with a non-loopback IPv4 address',
});

describe('protected mode', () => {
  const stranger = {
    addr: '10.0.0.1:1',
    laddr: '10.0.0.2:2',
    isLocal: false,
    isUnixSocket: false,
    isTls: false,
  };
  function acceptPolicy(isOpen: boolean, mode: 'yes' | 'no' = 'yes'): AcceptPolicy {
    const config = new Config({ workingDirectory: '/', directories: nodeFiles() });
    setDirective(config, 'protected-mode', mode);
    const { values } = config;
    const files = new SpareFiles(silentLog);
    return new AcceptPolicy({
      values,
      files,
      connections: () => 0,
      defaultUserIsOpen: () => isOpen,
    });
  }

  test('refuses other machines while the default user needs no password', () => {
    const text = acceptPolicy(true).refusal(stranger, -1)!.toString();
    expect(text).toMatch(/^-DENIED Redis is running in protected mode because protected mode is/);
    expect(text).toMatch(/start accepting connections from the outside\.\r\n$/);
    expect(acceptPolicy(true).refusal({ ...stranger, isLocal: true }, -1)).toBeUndefined();
    expect(acceptPolicy(false).refusal(stranger, -1)).toBeUndefined();
    expect(acceptPolicy(true, 'no').refusal(stranger, -1)).toBeUndefined();
  });

  test.skipIf(lacksOutside)('follows CONFIG SET, and counts rejected connections', async () => {
    const server = await start({ bind: ['*'], port: 0 });
    const local = await opened.client(server);
    const refused = await opened.client(server, outside);
    expect((await refused.nextOutOfBand()).raw.toString()).toMatch(/^-DENIED /);
    await refused.closed();
    expect(await ask(local, 'INFO', 'stats')).toMatch(/rejected_connections:1\D/);
    await ask(local, 'CONFIG', 'SET', 'requirepass', 'secret');
    expect(await ask(await opened.client(server, outside), 'PING')).toContain('NOAUTH');
    await ask(local, 'CONFIG', 'SET', 'requirepass', '');
    await ask(local, 'CONFIG', 'SET', 'protected-mode', 'no');
    expect(await ask(await opened.client(server, outside), 'PING')).toContain('PONG');
  });

  test.skipIf(lacksOutside)(
    'refuses a client that resets the connection before its address is read',
    async () => {
      const server = await start({ bind: ['*'], port: 0 });
      const local = await opened.client(server);
      const strangers = 100;
      const sendAndReset = () => {
        for (let i = 0; i < strangers; i++) {
          const socket = connect(server.port, outside, () => {
            socket.write('INCR stolen\r\n', () => socket.resetAndDestroy());
          });
          socket.on('error', () => {});
        }
      };
      sendAndReset();
      const stats = () => ask(local, 'INFO', 'stats');
      await expect.poll(stats).toMatch(new RegExp(`rejected_connections:${strangers}\\D`));
      expect(await ask(local, 'EXISTS', 'stolen')).toContain('0');
      await ask(local, 'CONFIG', 'SET', 'protected-mode', 'no');
      sendAndReset();
      await expect.poll(() => ask(local, 'GET', 'stolen')).toContain(String(strangers));
    },
  );
});

test('a peer is local only if it has a loopback address, not if its address is unknown', () => {
  const peer = (remoteAddress?: string) => networkPeer({ remoteAddress, remotePort: 7 } as Socket);
  expect(peer()).toEqual({
    addr: '?:7',
    laddr: '?:0',
    isLocal: false,
    isUnixSocket: false,
    isTls: false,
  });
  expect(peer('::ffff:127.0.0.1')).toMatchObject({ addr: '127.0.0.1:7', isLocal: true });
  expect(peer('::1')).toMatchObject({ addr: '[::1]:7', isLocal: true });
  expect(peer('10.127.0.1').isLocal).toBe(false);
});

test('a client beyond maxclients gets an error, and raising maxclients admits the next', async () => {
  const server = await start({ maxclients: 1 });
  const first = await opened.client(server);
  await ask(first, 'PING');
  const second = await opened.client(server);
  const told = await second.nextOutOfBand();
  expect(told.raw.toString()).toBe('-ERR max number of clients reached\r\n');
  expect(await ask(first, 'CONFIG', 'SET', 'maxclients', '2')).toContain('OK');
  expect(await ask(await opened.client(server), 'PING')).toContain('PONG');
});

test('maxclients cannot exceed what the open file limit allows', () => {
  const limit = openFileLimit();
  expect(maxClientsRefusal(1)).toBeUndefined();
  if (limit === Number.POSITIVE_INFINITY) return;
  expect(maxClientsRefusal(limit)).toBe(
    'The operating system is not able to handle the specified number of clients, try with ' +
      `${limit - 64}`,
  );
});

test('the last file descriptors are reserved, with one warning until usage drops again', () => {
  const lines: string[] = [];
  const files = new SpareFiles({ ...silentLog, warning: (line) => void lines.push(line) }, 1000);
  expect([20, 983, -1].map((fd) => files.isTouchedBy(fd))).toEqual([false, false, false]);
  expect([984, 983, 999].map((fd) => files.isTouchedBy(fd))).toEqual([true, false, true]);
  expect(lines).toEqual([
    expect.stringContaining('the limit of 1000 open files is nearly reached'),
  ]);
  files.isTouchedBy(900);
  files.isTouchedBy(990);
  expect(lines).toHaveLength(2);
});

test('a Unix socket path that is too long is refused, where Node.js would truncate it', async () => {
  const unixsocket = `/tmp/${'x'.repeat(103)}`;
  await expect(opened.server({ unixsocket })).rejects.toMatchObject({
    reason: expect.stringMatching(/^unix socket path too long \(108\), must be under 10[48]$/),
  });
});

describe('the cross-protocol guard', () => {
  test('closes a client that sends POST or Host: in any case, and logs it once a minute', async () => {
    const server = await start({ clock: 'manual' });
    const one = await opened.client(server);
    for (const line of ['POST / HTTP/1.1', 'host: example', '*1\r\n$4\r\npOsT']) {
      const browser = await opened.client(server);
      browser.stream.write(`${line}\r\n\r\nSET stolen 1\r\n`);
      await browser.closed();
    }
    expect(await ask(one, 'EXISTS', 'stolen')).toContain('0');
    const told = () => log.filter((line) => line.startsWith('Possible SECURITY ATTACK detected.'));
    expect(told()).toHaveLength(1);
    expect(told()[0]).toMatch(/Connection from 127\.0\.0\.1:\d+ aborted\.$/);
    server.advance(61_000);
    (await opened.client(server)).stream.write('POST\r\n');
    await expect.poll(() => told().length).toBe(2);
  });

  test('ignores commands and arguments that only resemble these', async () => {
    const one = await opened.client(await start());
    expect(await ask(one, 'posts')).toContain('unknown command');
    expect(await ask(one, 'host')).toContain('unknown command');
    expect(await ask(one, 'GET', 'post')).not.toContain('unknown command');
  });
});

describe('MODULE', () => {
  test('lists the built-in modules, and cannot load or unload any', async () => {
    const one = await opened.client(await start({ 'enable-module-command': 'local' }));
    expect(
      showReply(await one.send('MODULE', 'LIST'))
        .match(/(?<="name" ")\w+/g)
        .sort(),
    ).toEqual(['ReJSON', 'bf', 'search', 'timeseries', 'vectorset']);
    const failed = 'ERR Error loading the extension. Please check the server logs.';
    expect(await ask(one, 'MODULE', 'LOAD', '/x.so')).toContain(failed);
    expect(await ask(one, 'MODULE', 'LOADEX', '/x.so', 'ARGS', 'a')).toContain(failed);
    expect(
      log.filter((line) => line.includes('respd cannot load native Redis modules')),
    ).toHaveLength(2);
    expect(await ask(one, 'MODULE', 'UNLOAD', 'x')).toContain(
      'ERR Error unloading module: no such module with that name',
    );
  });

  test('LOAD requires enable-module-command, but HELP does not', async () => {
    const one = await opened.client(await start());
    expect(await ask(one, 'MODULE', 'LOAD', '/x.so')).toContain(
      'ERR MODULE command not allowed. If the enable-module-command option is set to',
    );
    expect(await ask(one, 'MODULE', 'HELP')).toContain('MODULE <subcommand>');
  });
});
