/**
 * The main thread's side of a connection whose socket belongs to an I/O thread. The other side is
 * thread-connection.ts.
 *
 * Output uses a window, as in TCP. At most WINDOW_BYTES are in flight, and the thread periodically
 * reports how many the kernel has accepted. The rest stays in the client's output buffer, where its
 * limits apply.
 *
 * Input may already be in the ring when reading is paused. It is buffered here, and the thread
 * resumes reading only after all of it has been consumed.
 */
import { ownBytes } from '../../datastructs/memory/own-bytes.js';
import { setImmediate } from '../../platform/timers.js';
import type { Transport, TransportEvents } from '../clients/transport.js';
import type { ThreadCounters } from '../stats.js';
import type { Channel } from './channel.js';
import { RECORD_BYTES, ToThread, WINDOW_BYTES } from './records.js';

export interface RingTransportHost {
  /** The thread's number, from 1. */
  readonly number: number;
  readonly channel: Channel;
  readonly counters: ThreadCounters;
  /** Transports that found the ring full. Their `drained` is called when it has space again. */
  readonly refused: Set<RingTransport>;
}

export class RingTransport implements Transport {
  isReading = true;
  private events: TransportEvents | undefined = undefined;
  /** Bytes not yet confirmed as accepted by the kernel. */
  private unconfirmed = 0;
  private isStalled = false;
  private hasPeerEnded = false;
  private isDestroyed = false;
  /**
   * Input that arrived while reading was paused; undefined if there is none and the thread is
   * reading.
   */
  private unread: (Buffer | 'end')[] | undefined = undefined;

  constructor(
    private readonly host: RingTransportHost,
    private readonly id: number,
    public descriptor: number,
  ) {}

  get ioThread(): number {
    return this.host.number;
  }

  listen(events: TransportEvents): void {
    this.events = events;
  }

  /**
   * Bytes in flight count as sent, unless the socket is stalled or a half-close would drop them.
   */
  get buffered(): number {
    return this.isStalled || this.hasPeerEnded ? this.unconfirmed : 0;
  }

  get hasRoom(): boolean {
    return this.unconfirmed < WINDOW_BYTES;
  }

  pauseReading(): void {
    this.isReading = false;
  }

  resumeReading(): void {
    this.isReading = true;
    if (this.unread !== undefined) setImmediate(() => this.takeUnread());
  }

  /** Allocates nothing; guarded by the bench's group `threads`. */
  write(buf: Buffer, start: number, end: number): number {
    if (this.isDestroyed) return end;
    const { channel, counters, refused } = this.host;
    let at = start;
    while (at < end && this.hasRoom) {
      const size = Math.min(end - at, RECORD_BYTES, WINDOW_BYTES - this.unconfirmed);
      if (!channel.offer(this.id, ToThread.Data, buf, at, at + size)) {
        refused.add(this);
        break;
      }
      counters.writes++;
      this.unconfirmed += size;
      at += size;
    }
    return at;
  }

  writeOwned(chunk: Buffer): void {
    this.unconfirmed += chunk.length;
    for (let at = 0; at < chunk.length; at += RECORD_BYTES) {
      this.sendRecord(ToThread.Data, chunk.subarray(at, at + RECORD_BYTES));
    }
  }

  delayPackets(): void {
    this.sendRecord(ToThread.DelayPackets);
  }

  end(): void {
    this.sendRecord(ToThread.End);
  }

  destroy(): void {
    this.sendRecord(ToThread.Destroy);
    this.isDestroyed = true;
    this.unread = undefined;
  }

  private sendRecord(kind: ToThread, bytes?: Buffer): void {
    if (!this.isDestroyed) this.host.channel.send(this.id, kind, bytes);
  }

  // ---- events from the I/O thread

  received(buf: Buffer, length: number): void {
    if (this.isDestroyed) return;
    if (this.isReading && this.unread === undefined) this.events?.onData(buf, length);
    else this.keep(ownBytes(buf, 0, length));
  }

  peerEnded(): void {
    if (this.isDestroyed) return;
    this.hasPeerEnded = true;
    if (this.unread === undefined) this.events?.onEnd();
    else this.keep('end');
  }

  sent(bytes: number, isStalled: boolean): void {
    this.unconfirmed -= bytes;
    this.isStalled = isStalled;
    this.drained();
  }

  drained(): void {
    if (!this.isDestroyed) this.events?.onDrain();
  }

  closed(): void {
    this.isDestroyed = true;
    this.unread = undefined;
    this.events?.onClose();
  }

  private keep(read: Buffer | 'end'): void {
    if (this.unread === undefined) this.sendRecord(ToThread.Pause);
    this.unread ??= [];
    this.unread.push(read);
  }

  private takeUnread(): void {
    while (this.isReading && this.unread !== undefined) {
      const read = this.unread.shift()!;
      if (this.unread.length === 0) {
        this.unread = undefined;
        this.sendRecord(ToThread.Resume);
      }
      if (read === 'end') this.events?.onEnd();
      else this.events?.onData(read, read.length);
    }
  }
}
