/**
 * A transport over the public events of any stream: TLS, a Duplex in this process, or a socket on
 * Windows, Bun or Deno. shared-reads.ts saves the allocations of a socket's reads.
 */

import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { borrowCopy, returnBuffer, SPARE_MIN_BYTES } from '../../datastructs/memory/buffer-pool.js';
import { ownBytes, unpooled } from '../../datastructs/memory/own-bytes.js';
import { IS_NODE } from '../../platform/runtime.js';
import { shareReads } from '../../platform/shared-reads.js';
import { nextTick } from '../../platform/timers.js';
import { newReadBuffer, type Transport, type TransportEvents } from './transport.js';

/** The maximum size of one write. */
const PIECE_BYTES = 128 * 1024;
/** The stream accepts writes while it buffers no more than this many bytes. */
const HIGH_WATER_BYTES = 64 * 1024;

/** The read buffer of sockets that are used as streams, allocated on first use. */
let streamReadBuffer: Buffer | undefined;

export class StreamTransport implements Transport {
  private events: TransportEvents | undefined = undefined;
  private readonly onWritten = () => this.events?.onDrain();
  /** Whether the stream is corked until the next tick. */
  private gathers = false;

  /** @param descriptor of the underlying socket, or -1 */
  constructor(
    private readonly stream: Duplex,
    readonly descriptor = -1,
  ) {
    stream.on('end', () => this.events?.onEnd());
    stream.on('error', () => stream.destroy());
    stream.on('close', () => {
      const { events } = this;
      this.events = undefined;
      events?.onClose();
    });
  }

  listen(events: TransportEvents): void {
    const isFirst = this.events === undefined;
    this.events = events;
    if (!isFirst) return;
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
    return this.stream.writableLength <= HIGH_WATER_BYTES;
  }

  write(buf: Buffer, start: number, end: number): number {
    if (this.stream.destroyed || start === end) return end;
    if (!this.hasRoom) return start;
    const to = Math.min(end, start + PIECE_BYTES);
    this.gather();
    if (to - start >= SPARE_MIN_BYTES && this.isSocket)
      this.writeBorrowed(borrowCopy(buf, start, to));
    else this.stream.write(ownBytes(buf, start, to - start), this.onWritten);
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
    if (from < chunk.length) this.stream.write(unpooled(chunk.subarray(from)));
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

  /** Half-closes the connection once all data is written. Input still arrives. */
  endOutput(): void {
    this.stream.end();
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
