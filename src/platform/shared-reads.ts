/**
 * Makes an existing socket (a TLS connection, or the link to the master) read into a shared buffer.
 *
 * Node.js otherwise allocates a buffer for every read or TLS record, which only the garbage
 * collector frees. Its `onread` option avoids that, but a tls.Server does not pass it on, so this
 * file sets the fields that the option sets. If they are missing, the socket stays as it is.
 */
import type { Duplex } from 'node:stream';
import { privateField } from './internals.js';
import type { SocketHandle } from './socket-handles.js';

/**
 * Input that arrives while the socket is paused is still delivered by 'data' events, in order.
 * @param onData receives `buffer[0..length)`, which is valid only during the call
 */
export function shareReads(
  socket: Duplex,
  buffer: Buffer,
  onData: (buf: Buffer, length: number) => void,
): void {
  const handle = privateField<Partial<SocketHandle>>(socket, '_handle');
  const fields = Object.getOwnPropertySymbols(socket);
  const bufferField = fields.find(({ description }) => description === 'kBuffer');
  const callbackField = fields.find(({ description }) => description === 'kBufferCb');
  if (!bufferField || !callbackField || !handle?.useUserBuffer) return;
  Reflect.set(socket, bufferField, buffer);
  Reflect.set(socket, callbackField, (length: number): boolean => {
    // TLS delivers the records that it has already received even after a pause.
    if (socket.isPaused() || socket.readableLength > 0)
      return socket.push(Buffer.from(buffer.subarray(0, length)));
    onData(buffer, length);
    return true;
  });
  handle.useUserBuffer(buffer);
}
