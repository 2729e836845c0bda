/**
 * Both transports of a connection: direct I/O on the file descriptor, and the socket's public
 * events.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { USES_INTERNALS } from '../../../src/platform/internals.js';
import { socketTransport } from '../../../src/server/clients/handle-transport.js';
import { StreamTransport } from '../../../src/server/clients/stream-transport.js';
import { newReadBuffer, type Transport } from '../../../src/server/clients/transport.js';
import { turns } from '../../support/wait.js';

const WAYS: [name: string, make: (socket: Socket) => Transport][] = [
  ['the descriptor', (socket) => socketTransport(socket, newReadBuffer())],
  ['public events', (socket) => new StreamTransport(socket)],
];
const open: { destroy(): void }[] = [];
let server: Server | undefined;

afterEach(() => {
  for (const one of open.splice(0)) one.destroy();
  server?.close();
});

/** A connected pair: the transport, and the peer's socket. */
function pair(make: (socket: Socket) => Transport): Promise<[Transport, Socket]> {
  return new Promise((resolve) => {
    let peer: Socket;
    server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => {
      const transport = make(socket);
      open.push(transport);
      resolve([transport, peer]);
    });
    server.listen(0, '127.0.0.1', () => {
      peer = connect((server!.address() as { port: number }).port, '127.0.0.1');
      open.push(peer);
    });
  });
}

test.runIf(USES_INTERNALS)('a write that fails with ENOBUFS is retried', async () => {
  const [transport, peer] = await pair(WAYS[0]![1]);
  const write = vi.spyOn(fs, 'writeSync').mockImplementationOnce(() => {
    throw Object.assign(new Error('no buffer space available'), { code: 'ENOBUFS' });
  });
  syncBuiltinESMExports();
  try {
    transport.writeOwned(Buffer.from('hello'));
    expect(write).toHaveBeenCalledOnce();
  } finally {
    write.mockRestore();
    syncBuiltinESMExports();
  }
  transport.end();
  expect((await peer.toArray()).join('')).toBe('hello');
});

describe.each(WAYS)('a transport over %s', (_name, make) => {
  test('delivers incoming bytes and reports the close', async () => {
    const [transport, peer] = await pair(make);
    let text = '';
    const closed = new Promise<void>((resolve) => {
      transport.listen({
        onData: (buf, length) => {
          text += buf.toString('latin1', 0, length);
        },
        onEnd: () => transport.end(),
        onDrain() {},
        onClose: resolve,
      });
    });
    peer.end('hello');
    await closed;
    expect(text).toBe('hello');
  });

  test('delivers later bytes only to the listener that replaced the first', async () => {
    const [transport, peer] = await pair(make);
    const told: string[] = [];
    const events = (name: string, onText: () => void) => ({
      onData: (buf: Buffer, length: number) => {
        told.push(`${name} ${buf.toString('latin1', 0, length)}`);
        onText();
      },
      onEnd() {},
      onDrain() {},
      onClose() {},
    });
    await new Promise<void>((resolve) => {
      const next = events('second', resolve);
      const first = events('first', () => {
        transport.listen(next);
        peer.write('b');
      });
      transport.listen(first);
      peer.write('a');
    });
    expect(told).toEqual(['first a', 'second b']);
  });

  test('accepts a partial write under backpressure, and signals drain for the rest', async () => {
    const [transport, peer] = await pair(make);
    const rounds = 400;
    const chunk = Buffer.alloc(64 * 1024);
    let at = 0;
    let refusals = 0;
    const offer = () => {
      while (at < rounds * chunk.length) {
        // The buffer is reused, so bytes that were already accepted must not change with it.
        chunk.fill(Math.floor(at / chunk.length) & 0xff);
        const start = at % chunk.length;
        const end = transport.write(chunk, start, chunk.length);
        at += end - start;
        if (end === chunk.length) continue;
        refusals++;
        expect(transport.buffered).toBeLessThanOrEqual(256 * 1024);
        return;
      }
    };
    transport.listen({ onData() {}, onEnd() {}, onDrain: offer, onClose() {} });
    offer();
    expect(transport.hasRoom).toBe(false);
    let got = 0;
    let wrong = 0;
    await new Promise<void>((resolve) => {
      peer.on('data', (bytes: Buffer) => {
        for (const byte of bytes) if (byte !== (Math.floor(got++ / chunk.length) & 0xff)) wrong++;
        if (got === rounds * chunk.length) resolve();
      });
    });
    expect(wrong).toBe(0);
    expect(refusals).toBeGreaterThan(0);
  });

  test('delivers nothing while reading is paused, and loses nothing', async () => {
    const [transport, peer] = await pair(make);
    let got = 0;
    const told = new Promise<void>((resolve) => {
      transport.listen({
        onData: (_buf, length) => {
          got += length;
          if (got === 5) resolve();
        },
        onEnd() {},
        onDrain() {},
        onClose() {},
      });
    });
    transport.pauseReading();
    expect(transport.isReading).toBe(false);
    await new Promise((written) => peer.write('hello', written));
    // The kernel has the bytes, so a transport that reads would get them in the next turn.
    await turns(3);
    expect(got).toBe(0);
    transport.resumeReading();
    expect(transport.isReading).toBe(true);
    await told;
  });

  test('sends all of a last message before it closes, and reads meanwhile', async () => {
    const [transport, peer] = await pair(make);
    const message = Buffer.alloc(16 * 1024 * 1024, 'x');
    await new Promise<void>((resolve) => {
      transport.listen({ onData: () => resolve(), onEnd() {}, onDrain() {}, onClose() {} });
      transport.writeOwned(message);
      transport.end();
      peer.write('a');
    });
    expect(Buffer.concat(await peer.toArray()).equals(message)).toBe(true);
  });

  test.each([0, 16 * 1024 * 1024])('reports a reset once, with %i bytes to send', async (bytes) => {
    const [transport, peer] = await pair(make);
    const onClose = vi.fn();
    transport.listen({ onData() {}, onEnd: () => transport.destroy(), onDrain() {}, onClose });
    transport.writeOwned(Buffer.alloc(bytes));
    peer.resetAndDestroy();
    await expect.poll(() => onClose.mock.calls.length, { interval: 1 }).toBe(1);
    transport.pauseReading();
    transport.resumeReading();
    transport.end();
    transport.destroy();
    await turns(3);
    expect(onClose).toHaveBeenCalledOnce();
  });

  test('writes nothing once it is destroyed', async () => {
    const [transport, peer] = await pair(make);
    transport.listen({ onData() {}, onEnd() {}, onDrain() {}, onClose() {} });
    transport.destroy();
    transport.write(Buffer.from('late'), 0, 4);
    transport.writeOwned(Buffer.from('late'));
    let got = '';
    peer.on('data', (bytes) => {
      got += bytes;
    });
    await new Promise((resolve) => peer.once('close', resolve));
    expect(got).toBe('');
  });
});
