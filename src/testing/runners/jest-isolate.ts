/**
 * Jest's `setupFiles: ['respd/jest/isolate']`: gives each test file a new server from the host of `respd/jest` or
 * `respd run`. Jest reuses the process, so the connections that the file has left open are removed after it.
 */
import type { Socket } from 'node:net';
import { watchSockets } from '../../platform/sockets.js';
import { clearInterval, setInterval } from '../../platform/timers.js';
import { createSibling } from '../remote/connection.js';
import { clientPorts, currentDescriptor, type Descriptor } from '../remote/descriptor.js';
import { isTornDown, useServerForFile } from './jest-sandbox.js';

const POLL_MS = 50;

export default async function setup(): Promise<void> {
  const { close, descriptor } = await createSibling(currentDescriptor());
  useServerForFile(descriptor);
  const watch = watchSockets();
  // An `afterAll` of a setup file would run before those of the test file, which may still use their clients.
  const timer = setInterval(() => {
    if (!isTornDown()) return;
    const sockets = watch.list();
    for (const socket of sockets) if (isConnectedTo(descriptor, socket)) abandon(socket);
    if (sockets.some(({ connecting }) => connecting)) return;
    clearInterval(timer);
    watch.stop();
    void close();
  }, POLL_MS).unref();
}

function isConnectedTo(descriptor: Descriptor, socket: Socket): boolean {
  const ports = clientPorts(descriptor);
  return socket.remoteAddress === socket.localAddress && ports.includes(socket.remotePort!);
}

/** Closes a socket without telling its client, which would reconnect, or reject promises that nobody awaits. */
function abandon(socket: Socket): void {
  // A client that has ended the socket awaits its 'close', ioredis with a timer that delays the exit.
  if (!socket.writableEnded) socket.removeAllListeners().on('error', () => {});
  socket.destroy();
}
