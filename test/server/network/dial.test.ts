/** The source address of outgoing connections. */
import { type AddressInfo, createServer, type Server } from 'node:net';
import { createSecureContext } from 'node:tls';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Dial, socketDial } from '../../../src/server/network/dial.js';

let listener: Server;
let port: number;
let dial: Dial;

beforeEach(async () => {
  listener = createServer((socket) => socket.end(`${socket.remoteAddress}`));
  await new Promise<void>((done) => listener.listen(0, '127.0.0.1', done));
  port = (listener.address() as AddressInfo).port;
  dial = socketDial(createSecureContext);
});

afterEach(() => listener.close());

/** Connects, and returns the source address that the peer sees, or the error. */
function seenFrom(from: string | undefined): Promise<string> {
  return new Promise((resolve) => {
    let isReady = false;
    const stream = dial({ host: '127.0.0.1', port, tls: false, from }, () => {
      isReady = true;
    });
    stream.on('data', (seen) => resolve(isReady ? String(seen) : 'not told'));
    stream.on('error', (error: NodeJS.ErrnoException) => resolve(`can not ${error.syscall}`));
  });
}

test.runIf(process.platform === 'linux')(
  'an outgoing connection can bind a source address',
  async () => {
    expect(await seenFrom('127.0.0.2')).toBe('127.0.0.2');
    expect(await seenFrom('')).toBe('127.0.0.1');
  },
);

test('an unusable source address fails one attempt at most, and the default is used after that', async () => {
  expect(await seenFrom('::1')).toBe('can not bind');
  expect(await seenFrom('::1')).toBe('127.0.0.1');
  expect(await seenFrom('no address')).toBe('127.0.0.1');
});
