/**
 * The connection layer (connection.c in Redis): reads without a copy, writes with one system call.
 *
 * Input: Node.js can read into one static buffer (`onread`). All connections share it, since each
 * read is processed before the next. The option exists only for `new net.Socket`, not for sockets
 * from a net.Server, so the handle of an accepted connection is moved to a new socket. The rest of
 * a large request is read from the descriptor straight into the query buffer (`readInto`).
 *
 * Output: replies are written synchronously to the descriptor, which returns the number of bytes
 * that the kernel accepted and needs no request object or callback. When the kernel's buffer is
 * full, one small piece is written through the stream, only to get a callback when the socket is
 * writable again. The rest stays in the client's output buffer (output-queue.ts), so its size is
 * always known.
 *
 * Each technique saves about half a microsecond per request (`npm run bench -- --pipeline 1`).
 * Where the handle or descriptor is unavailable (Windows, Bun, Deno, TLS, a Duplex in a test), the
 * public stream events and `write` are used instead; shared-reads.ts still saves the allocations.
 */

import { readSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { borrowCopy, returnBuffer, SPARE_MIN_BYTES } from '../../datastructs/memory/buffer-pool.js';
import { IS_NODE } from '../../platform/runtime.js';
import { nextTick } from '../../platform/timers.js';
import { wouldBlock } from '../../text/system-error.js';
import { shareReads } from './shared-reads.js';

/** The maximum size of one read (Node's own default for sockets). */
const READ_SIZE = 64 * 1024;
/** The size of each write to a stream without a descriptor. */
const PIECE_BYTES = 128 * 1024;
/** The size of the write that only waits for writability: small enough for Node's buffer pool. */
const PROBE_PIECE_BYTES = 2048;
/** Node refuses a single write of 2 GiB or more. */
const WRITE_MAX_BYTES = 1 << 29;
/** A stream without a descriptor accepts writes while it buffers no more than this many bytes. */
const STREAM_HIGH_WATER_BYTES = 64 * 1024;

/** The read buffer of sockets that are used as streams, allocated on first use. */
let streamReadBuffer: Buffer | undefined;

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

interface Handle {
  fd?: number;
}

export class StreamTransport implements Transport {
  private readonly stream: Duplex;
  private readonly fd: number;
  private events: TransportEvents | undefined = undefined;
  /**
   * `write` accepts nothing while the stream buffers more than this, which keeps bytes in order.
   */
  private readonly highWaterMark: number;
  private readonly onWritten = () => this.events?.onDrain();
  /** Whether the stream is corked until the next tick. */
  private gathers = false;

  /**
   * @param fd the descriptor for direct writes, or -1 to write through the stream
   * @param descriptor the descriptor for reporting
   */
  private constructor(
    stream: Duplex,
    fd: number,
    readonly descriptor: number,
  ) {
    this.stream = stream;
    this.fd = fd;
    this.highWaterMark = fd < 0 ? STREAM_HIGH_WATER_BYTES : 0;
    stream.on('end', () => this.events?.onEnd());
    stream.on('error', () => stream.destroy());
    stream.on('close', () => {
      const { events } = this;
      this.events = undefined;
      events?.onClose();
    });
  }

  /**
   * Takes over an accepted connection.
   * @param socket from a net.Server with pauseOnConnect and allowHalfOpen
   * @param readBuffer shared by all transports of a server, from `newReadBuffer`
   */
  static accept(socket: Socket, readBuffer: Buffer): Transport {
    const holder = socket as unknown as { _handle: Handle | null };
    const handle = holder._handle;
    const fd = handle?.fd;
    if (!IS_NODE || handle === null || typeof fd !== 'number' || fd < 0)
      return StreamTransport.over(socket);
    holder._handle = null;
    return StreamTransport.ofHandle(handle, fd, readBuffer);
  }

  /** Like `accept`, for a bare handle without a socket. */
  static ofHandle(handle: Handle, fd: number, readBuffer: Buffer): Transport {
    let transport: StreamTransport | undefined;
    const options = {
      handle,
      allowHalfOpen: true,
      onread: {
        buffer: readBuffer,
        callback(length: number, buf: Buffer) {
          transport?.events?.onData(buf, length);
          return true;
        },
      },
    };
    const own = new Socket(options as unknown as ConstructorParameters<typeof Socket>[0]);
    transport = new StreamTransport(own, fd, fd);
    return transport;
  }

  /**
   * Wraps any stream, using only its public API. @param descriptor of the underlying socket, or -1
   */
  static over(stream: Duplex, descriptor = -1): Transport {
    return new StreamTransport(stream, -1, descriptor);
  }

  listen(events: TransportEvents): void {
    const isFirst = this.events === undefined;
    this.events = events;
    if (this.fd >= 0 || !isFirst) return;
    this.stream.on('data', (chunk: Buffer) => this.events?.onData(chunk, chunk.length));
    if (this.isSocket) {
      streamReadBuffer ??= newReadBuffer();
      shareReads(this.stream, streamReadBuffer, (buf, length) => this.events?.onData(buf, length));
    }
    // Sockets from a net.Server with pauseOnConnect start out paused.
    this.stream.resume();
  }

  /** Unlike an in-process stream, a socket of Node.js keeps no chunk after writing it. */
  private get isSocket(): boolean {
    return IS_NODE && this.descriptor >= 0;
  }

  readInto(buf: Buffer, start: number, end: number): number {
    if (this.fd < 0 || this.stream.destroyed) return 0;
    try {
      return readSync(this.fd, buf, start, end - start, null);
    } catch (error) {
      if (!wouldBlock(error)) this.destroy();
      return 0;
    }
  }

  get buffered(): number {
    return this.stream.writableLength;
  }

  get isReading(): boolean {
    return !this.stream.isPaused();
  }

  pauseReading(): void {
    this.stream.pause();
  }

  resumeReading(): void {
    this.stream.resume();
  }

  get hasRoom(): boolean {
    return this.stream.writableLength <= this.highWaterMark;
  }

  /** Allocates nothing while the kernel accepts everything; guarded by `npm run bench`. */
  write(buf: Buffer, start: number, end: number): number {
    // The descriptor of a closed socket may already have been reused.
    if (this.stream.destroyed) return end;
    if (this.stream.writableLength > this.highWaterMark) return start;
    const from = this.fd < 0 ? start : this.writeNow(buf, start, end);
    if (from === end) return end;
    const to = Math.min(end, from + (this.fd < 0 ? PIECE_BYTES : PROBE_PIECE_BYTES));
    if (this.fd < 0) this.gather();
    if (to - from >= SPARE_MIN_BYTES && this.isSocket)
      this.writeBorrowed(borrowCopy(buf, from, to));
    else this.stream.write(Buffer.from(buf.subarray(from, to)), this.onWritten);
    return to;
  }

  private writeBorrowed(piece: Buffer): void {
    this.stream.write(piece, (error) => {
      if (!error) returnBuffer(piece);
      this.onWritten();
    });
  }

  writeOwned(chunk: Buffer): void {
    const from = this.write(chunk, 0, chunk.length);
    if (from < chunk.length) this.stream.write(chunk.subarray(from));
  }

  /**
   * Corks the stream so that this turn's output is sent together: over TLS, in one record if it
   * fits.
   */
  private gather(): void {
    if (this.gathers) return;
    this.gathers = true;
    this.stream.cork();
    nextTick(() => {
      this.gathers = false;
      this.stream.uncork();
    });
  }

  delayPackets(): void {
    // net.Socket forwards only changes of the option, and does not know the handle's current
    // setting.
    if (this.stream instanceof Socket) this.stream.setNoDelay(true).setNoDelay(false);
  }

  /**
   * Writes directly to the descriptor. @returns the offset of the first byte that was not accepted
   */
  private writeNow(buf: Buffer, start: number, end: number): number {
    try {
      return start + writeSync(this.fd, buf, start, Math.min(end - start, WRITE_MAX_BYTES));
    } catch (error) {
      if (wouldBlock(error)) return start;
      this.destroy();
      return end;
    }
  }

  end(): void {
    this.stream.end(() => this.stream.destroy());
  }

  destroy(): void {
    // Closing TLS without close_notify looks like a truncation attack to the peer.
    if ('encrypted' in this.stream && !this.stream.destroyed) this.stream.end();
    this.stream.destroy();
  }
}

/** A socket's file descriptor, or -1 if it has none. */
export function descriptorOf(socket: Socket): number {
  return (socket as unknown as { _handle: Handle | null })._handle?.fd ?? -1;
}

export function newReadBuffer(): Buffer {
  return Buffer.allocUnsafeSlow(READ_SIZE);
}
