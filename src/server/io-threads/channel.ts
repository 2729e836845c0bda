/**
 * One end of the channel between two threads: a ring buffer in each direction, and a way to wake
 * the other side.
 *
 * Records written during a turn of the event loop are published once, after it. A thread that found
 * records polls again after its turn and sleeps only when it finds none, so two busy threads need
 * no wake-ups. No thread spins. A wake-up is one byte written to a socket, which is cheaper than
 * postMessage.
 */
import type { Socket } from 'node:net';
import { setImmediate } from '../../platform/timers.js';
import { HandleTransport, socketTransport } from '../clients/handle-transport.js';
import { type OnRecord, Ring } from './ring.js';

export const NO_BYTES = Buffer.alloc(0);
const WAKE_BYTE = Buffer.alloc(1);

export interface ChannelParts {
  readonly input: SharedArrayBuffer;
  readonly output: SharedArrayBuffer;
  readonly onRecord: OnRecord;
  /** Called when the ring has free space again after `offer` failed. */
  onDrain?(): void;
  /** Triggers the other end's `receive` while there is no wake-up socket. */
  wake(): void;
}

export class Channel {
  private readonly input: Ring;
  private readonly output: Ring;
  private wakeSocket: HandleTransport | undefined = undefined;
  /** Records from `send` that are waiting for free space. */
  private readonly unsent: { id: number; kind: number; bytes: Buffer }[] = [];
  private isOutputFull = false;
  private isScheduled = false;

  constructor(private readonly parts: ChannelParts) {
    this.input = new Ring(parts.input);
    this.output = new Ring(parts.output);
    this.schedule();
  }

  /** Uses this socket for wake-ups from now on. */
  wakeBy(socket: Socket): void {
    const transport = socketTransport(socket, Buffer.alloc(64));
    transport.listen({
      onData: () => this.receive(),
      onEnd: () => transport.destroy(),
      onDrain() {},
      onClose() {},
    });
    // A stream writes only in the next tick, which a thread in `sendBlocking` never reaches.
    if (transport instanceof HandleTransport) this.wakeSocket = transport;
  }

  /** Sends a record if it fits. @returns false if the ring is full */
  offer(id: number, kind: number, buf: Buffer, start: number, end: number): boolean {
    if (this.isOutputFull) return false;
    this.schedule();
    this.isOutputFull = !this.output.put(id, kind, buf, start, end);
    return !this.isOutputFull;
  }

  /** Sends a record, or queues it until it fits. */
  send(id: number, kind: number, bytes: Buffer = NO_BYTES): void {
    if (!this.offer(id, kind, bytes, 0, bytes.length)) this.unsent.push({ id, kind, bytes });
  }

  /** Sends a record, blocking this thread until it fits. Never called on the main thread. */
  sendBlocking(id: number, kind: number, buf: Buffer, start: number, end: number): void {
    this.schedule();
    while (!this.output.put(id, kind, buf, start, end)) {
      this.publish();
      this.output.waitForSpace();
    }
  }

  /** Processes the incoming records. */
  receive(): void {
    try {
      if (this.input.drain(this.parts.onRecord)) this.wake();
    } finally {
      // Scheduled last, so that it runs after the end of the turn that these records started.
      this.schedule();
    }
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.input.stayAwake();
    setImmediate(this.afterTurn);
  }

  private readonly afterTurn = (): void => {
    if (this.isOutputFull && !this.output.isFull) this.sendQueued();
    this.publish();
    this.isScheduled = false;
    if (!this.input.isEmpty || !this.input.sleep()) this.receive();
  };

  private sendQueued(): void {
    this.isOutputFull = false;
    for (const { id, kind, bytes } of this.unsent.splice(0)) this.send(id, kind, bytes);
    if (!this.isOutputFull) this.parts.onDrain?.();
  }

  private publish(): void {
    if (this.output.publish()) this.wake();
  }

  private wake(): void {
    if (this.wakeSocket === undefined) this.parts.wake();
    else this.wakeSocket.write(WAKE_BYTE, 0, 1);
  }
}
