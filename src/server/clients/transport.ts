/**
 * The connection layer (connection.c in Redis). A plain socket uses handle-transport.ts where the
 * runtime allows it, and anything else stream-transport.ts.
 *
 * All connections read into one buffer, since each read is processed before the next. A transport
 * buffers little output. The rest stays in the client's output buffer (output-queue.ts), so its size
 * is always known.
 */
import { withView } from '../../datastructs/memory/views.js';

/** The maximum size of one read (Node's own default for sockets). */
const READ_SIZE = 64 * 1024;

export interface TransportEvents {
  /** Input has arrived in `buf[0..length)`, which is valid only during the call. */
  onData(buf: Buffer, length: number): void;
  /** The peer has half-closed the connection. */
  onEnd(): void;
  /** The transport is writable again. */
  onDrain(): void;
  /** The connection is closed, by either side. */
  onClose(): void;
}

/** A connection: a stream on this thread, or a socket owned by an I/O thread (../io-threads). */
export interface Transport {
  /** The socket's file descriptor, for reporting only; -1 if unknown. */
  readonly descriptor: number;
  /** The number of the I/O thread that owns the socket, from 1. */
  readonly ioThread?: number;
  /**
   * Starts delivering events; earlier input waits in the socket until then. A second call replaces
   * the listener.
   */
  listen(events: TransportEvents): void;
  /** Bytes accepted by `write` but not yet by the kernel. */
  readonly buffered: number;
  /** False while reading is paused. */
  readonly isReading: boolean;
  /** Stops reading until `resumeReading`. Input backs up in the kernel, and then in the peer. */
  pauseReading(): void;
  resumeReading(): void;
  /**
   * Reads input that has already arrived into `buf[start..end)`. Call it only from `onData`.
   * @returns the number of bytes read, possibly 0
   */
  readInto?(buf: Buffer, start: number, end: number): number;
  /** Whether `write` can accept any data. */
  readonly hasRoom: boolean;
  /**
   * Writes as much of `buf[start..end)` as possible. The caller may reuse the accepted bytes at
   * once, and retries the rest after `onDrain`.
   * @returns the offset of the first byte that was not accepted
   */
  write(buf: Buffer, start: number, end: number): number;
  /**
   * Writes what the kernel accepts at once. Call it only while nothing is `buffered`.
   * @returns the number of bytes written
   */
  writeParts?(parts: readonly Uint8Array[]): number;
  /** Writes a final message, buffering all of it until it can be sent. */
  writeOwned(chunk: Buffer): void;
  /** Enables Nagle's algorithm (turns TCP_NODELAY off). */
  delayPackets(): void;
  /** Closes the connection once all data is written. */
  end(): void;
  destroy(): void;
}

/** The part of a transport that a client writes its output to. */
export type Outlet = Pick<Transport, 'hasRoom' | 'write'>;

export function newReadBuffer(): Buffer {
  return withView(Buffer.allocUnsafeSlow(READ_SIZE));
}
