/** What the public API of sockets offers only in part. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { privateField } from './internals.js';

const ENDS = ['remotePort', 'remoteAddress', 'localPort', 'localAddress'] as const;

/** Finds the TCP socket that a TLS socket wraps. The fallback searches `candidates`. */
export function rawSocketOf(
  socket: TLSSocket,
  candidates: ReadonlyMap<Socket, unknown>,
): Socket | undefined {
  const parent = privateField<Socket>(socket, '_parent');
  if (parent instanceof Socket) return parent;
  const raws = [...candidates.keys()];
  if (socket.remotePort !== undefined)
    return raws.find((raw) => ENDS.every((name) => raw[name] === socket[name]));
  // A closed socket has no address, but has destroyed its TCP socket.
  const closed = raws.filter(({ destroyed }) => destroyed);
  return socket.destroyed && closed.length === 1 ? closed[0] : undefined;
}

type OnWritten = (error?: NodeJS.ErrnoException | null) => void;

/**
 * A server that rejects its input sends an error and closes the connection. A failed write would
 * destroy the socket with that error unread, so it stays pending, and the reading side ends the
 * connection. Without the private methods, the socket reports the failed write instead.
 */
export function readAfterBrokenPipe(socket: Socket): void {
  const write = privateField<Socket['_write']>(socket, '_write')?.bind(socket);
  const writev = privateField<Socket['_writev']>(socket, '_writev')?.bind(socket);
  const guarded =
    (done: OnWritten): OnWritten =>
    (error) => {
      if (error?.code !== 'EPIPE' && error?.code !== 'ECONNRESET') done(error);
    };
  if (write) socket._write = (chunk, encoding, done) => write(chunk, encoding, guarded(done));
  if (writev) socket._writev = (chunks, done) => writev(chunks, guarded(done));
}

/** Lists this thread's open sockets: at least those that `net.connect` opens before `stop`. */
export function watchSockets(): { list(): Socket[]; stop(): void } {
  const handles = privateField<() => unknown[]>(process, '_getActiveHandles');
  if (handles) return { list: () => handles().filter((one) => one instanceof Socket), stop() {} };
  const opened: Socket[] = [];
  const add = (message: unknown) => opened.push((message as { socket: Socket }).socket);
  subscribe('net.client.socket', add);
  return {
    list: () => opened.filter(({ destroyed }) => !destroyed),
    stop: () => unsubscribe('net.client.socket', add),
  };
}
