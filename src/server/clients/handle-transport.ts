/**
 * A transport over the bare handle of a TCP or Unix socket: it reads without a copy, and writes with
 * one system call.
 *
 * Input goes into the shared read buffer. The rest of a large request is read from the descriptor
 * straight into the query buffer (`readInto`).
 *
 * Output is written synchronously to the descriptor, which returns the number of bytes that the
 * kernel accepted and needs no request object or callback. When the kernel's buffer is full, one small
 * piece is written through a net.Socket, only to get a callback when the socket is writable again.
 */

import { readSync, writeSync, writevSync } from 'node:fs';
import type { Socket } from 'node:net';
import { ownBytes, unpooled } from '../../datastructs/memory/own-bytes.js';
import {
  descriptorOf,
  END_OF_INPUT,
  lastRead,
  type SocketHandle,
  takeHandle,
  writerOfHandle,
} from '../../platform/socket-handles.js';
import { wouldBlock } from '../../text/system-error.js';
import { StreamTransport } from './stream-transport.js';
import type { Transport, TransportEvents } from './transport.js';

/** The size of the write that only waits for writability. */
const PROBE_BYTES = 2048;
/** Node refuses a single write of 2 GiB or more. */
const WRITE_MAX_BYTES = 1 << 29;

type OwnedHandle = SocketHandle & { transport?: HandleTransport };

/**
 * Takes over a plain socket, by its handle if possible.
 * @param socket from a net.Server with pauseOnConnect and allowHalfOpen
 * @param readBuffer shared by all transports of a server, from `newReadBuffer`
 */
export function socketTransport(socket: Socket, readBuffer: Buffer): Transport {
  const handle = takeHandle(socket);
  if (handle !== undefined) return new HandleTransport(handle, readBuffer);
  return new StreamTransport(socket, descriptorOf(socket));
}

export class HandleTransport implements Transport {
  readonly descriptor: number;
  isReading = true;
  private events: TransportEvents | undefined = undefined;
  private hasInputEnded = false;
  private isClosed = false;
  /** Most connections never need one. */
  private socket: Socket | undefined = undefined;

  constructor(
    private readonly handle: OwnedHandle,
    private readonly readBuffer: Buffer,
  ) {
    this.descriptor = handle.fd;
    handle.transport = this;
    handle.onread = onRead;
    handle.useUserBuffer(readBuffer);
  }

  /** From then on, the descriptor may belong to another connection. */
  private get isDestroyed(): boolean {
    return this.isClosed || this.socket?.destroyed === true;
  }

  private get writer(): Socket {
    this.socket ??= writerOfHandle(this.handle)
      .on('error', () => {})
      .on('close', () => this.reportClose());
    return this.socket;
  }

  listen(events: TransportEvents): void {
    const isFirst = this.events === undefined;
    this.events = events;
    if (isFirst && this.isReading) this.startReading();
  }

  /** @param result that of `lastRead` */
  received(result: number): void {
    if (result > 0) this.events?.onData(this.readBuffer, result);
    else if (result === END_OF_INPUT) {
      this.hasInputEnded = true;
      this.events?.onEnd();
    } else if (result < 0) this.destroy();
  }

  readInto(buf: Buffer, start: number, end: number): number {
    if (this.isDestroyed) return 0;
    try {
      return readSync(this.descriptor, buf, start, end - start, null);
    } catch (error) {
      if (!wouldBlock(error)) this.destroy();
      return 0;
    }
  }

  pauseReading(): void {
    if (this.isReading && !this.isDestroyed) this.handle.readStop();
    this.isReading = false;
  }

  resumeReading(): void {
    if (!this.isReading && this.events !== undefined) this.startReading();
    this.isReading = true;
  }

  private startReading(): void {
    if (!this.isDestroyed && !this.hasInputEnded && this.handle.readStart() < 0) this.destroy();
  }

  get buffered(): number {
    return this.socket?.writableLength ?? 0;
  }

  get hasRoom(): boolean {
    return this.buffered === 0;
  }

  /** Allocates nothing while the kernel accepts everything; guarded by `npm run bench`. */
  write(buf: Buffer, start: number, end: number): number {
    if (this.isDestroyed) return end;
    if (this.buffered > 0) return start;
    let from = start;
    try {
      from += writeSync(this.descriptor, buf, start, Math.min(end - start, WRITE_MAX_BYTES));
    } catch (error) {
      if (!wouldBlock(error)) this.destroy();
    }
    if (from === end || this.isDestroyed) return end;
    const to = Math.min(end, from + PROBE_BYTES);
    this.writeLater(ownBytes(buf, from, to - from));
    return to;
  }

  writeParts(parts: readonly Uint8Array[]): number {
    try {
      return this.isDestroyed ? 0 : writevSync(this.descriptor, parts);
    } catch (error) {
      if (!wouldBlock(error)) this.destroy();
      return 0;
    }
  }

  writeOwned(chunk: Buffer): void {
    const from = this.write(chunk, 0, chunk.length);
    if (from < chunk.length && !this.isDestroyed) this.writeLater(unpooled(chunk.subarray(from)));
  }

  private writeLater(bytes: Buffer): void {
    this.writer.write(bytes, () => this.events?.onDrain());
  }

  delayPackets(): void {
    if (!this.isDestroyed) this.handle.setNoDelay?.(false);
  }

  end(): void {
    if (this.isDestroyed) return;
    // Closing with unread input would reset the connection.
    if (this.events === undefined) this.startReading();
    this.writer.end(() => this.destroy());
  }

  destroy(): void {
    if (this.isDestroyed) return;
    this.isClosed = true;
    if (this.socket === undefined) this.handle.close(() => this.reportClose());
    else this.socket.destroy();
  }

  private reportClose(): void {
    const { events } = this;
    this.events = undefined;
    events?.onClose();
  }
}

/** One function for all handles, because a closure for each would cost a cache miss per read. */
function onRead(this: OwnedHandle): void {
  this.transport!.received(lastRead());
}
