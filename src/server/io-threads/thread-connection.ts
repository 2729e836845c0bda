/**
 * The I/O thread's side of a connection, between its socket and the rings. The other side is
 * ring-transport.ts.
 */

import { setTimeout } from '../../platform/timers.js';
import type { OutputBudget } from '../clients/output-budget.js';
import { OutputQueue } from '../clients/output-queue.js';
import type { Transport, TransportEvents } from '../clients/transport.js';
import { type Channel, NO_BYTES } from './channel.js';
import { RECORD_BYTES, ToMain, ToThread, WINDOW_BYTES } from './records.js';

/** While output flows, progress is reported to the main thread after this many bytes. */
const CONFIRM_BYTES = WINDOW_BYTES / 4;
/** The time allowed for the FIN to be sent before the socket is destroyed. */
const SHUTDOWN_MS = 20;
/** Scratch space for a record's numeric payload, valid only during the call. */
const NUMBER = Buffer.alloc(4);

export interface ConnectionHost {
  readonly channel: Channel;
  readonly budget: OutputBudget<unknown>;
  readonly connections: Map<number, ThreadConnection>;
}

export class ThreadConnection implements TransportEvents {
  /** Output that the socket has not accepted: at most one window. */
  private readonly output: OutputQueue;
  /** Bytes that the main thread considers in flight. */
  private unconfirmed = 0;
  private isStalled = false;
  private isEnding = false;

  constructor(
    private readonly host: ConnectionHost,
    private readonly id: number,
    private readonly transport: Transport,
  ) {
    this.output = new OutputQueue(host.budget);
    this.sendNumber(ToMain.Open, transport.descriptor);
    transport.listen(this);
  }

  /** Handles a record from the main thread. */
  take(kind: ToThread, bytes: Buffer, start: number, end: number): void {
    const { transport } = this;
    if (kind === ToThread.Data) this.write(bytes, start, end);
    else if (kind === ToThread.End) this.end();
    else if (kind === ToThread.Destroy) this.destroy();
    else if (kind === ToThread.Pause) transport.pauseReading();
    else if (kind === ToThread.Resume) transport.resumeReading();
    else transport.delayPackets();
  }

  onData(buf: Buffer, length: number): void {
    for (let at = 0; at < length; at += RECORD_BYTES) {
      const end = Math.min(length, at + RECORD_BYTES);
      this.host.channel.sendBlocking(this.id, ToMain.Data, buf, at, end);
    }
  }

  onEnd(): void {
    this.confirm();
    this.host.channel.sendBlocking(this.id, ToMain.End, NO_BYTES, 0, 0);
  }

  onDrain(): void {
    if (this.output.bytes > 0) {
      this.output.sendTo(this.transport);
      if (this.isEnding) this.end();
    }
    this.confirmIfDue();
  }

  onClose(): void {
    this.output.clear();
    this.host.connections.delete(this.id);
    this.host.channel.sendBlocking(this.id, ToMain.Close, NO_BYTES, 0, 0);
  }

  private write(bytes: Buffer, start: number, end: number): void {
    const at = this.output.bytes === 0 ? this.transport.write(bytes, start, end) : start;
    if (at < end) this.output.append(bytes, at, end);
    this.unconfirmed += end - start;
    this.confirmIfDue();
  }

  private end(): void {
    this.isEnding = true;
    if (this.output.bytes === 0) this.transport.end();
  }

  /**
   * Node.js lets child processes inherit a socket that was transferred to a thread. While a child
   * holds it, close(2) does not reach the peer, but shutdown(2) does.
   */
  private destroy(): void {
    this.output.clear();
    this.transport.end();
    setTimeout(() => this.transport.destroy(), SHUTDOWN_MS).unref();
  }

  private confirmIfDue(): void {
    const waiting = this.output.bytes;
    if (this.isStalled !== waiting > 0) this.confirm();
    else if (this.unconfirmed >= CONFIRM_BYTES && this.sentBytes >= CONFIRM_BYTES) this.confirm();
  }

  /** The bytes that the kernel has accepted since the last report to the main thread. */
  private get sentBytes(): number {
    return this.unconfirmed - this.output.bytes - this.transport.buffered;
  }

  private confirm(): void {
    const { sentBytes } = this;
    this.unconfirmed -= sentBytes;
    this.isStalled = this.output.bytes > 0;
    this.sendNumber(this.isStalled ? ToMain.Stalled : ToMain.Sent, sentBytes);
  }

  private sendNumber(kind: ToMain, value: number): void {
    NUMBER.writeInt32LE(value);
    this.host.channel.sendBlocking(this.id, kind, NUMBER, 0, NUMBER.length);
  }
}
