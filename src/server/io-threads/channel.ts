/**
 * One end of the way between two threads: a ring each way, and the waking of the other side.
 *
 * What a turn of the event loop has put is published once, after it. A thread that has found records
 * looks again after its turn, and sleeps only when it finds none: while both are busy, nobody is woken.
 * Nobody spins. To wake is to write a byte to a socket, which costs less than a message does.
 */
import type { Socket } from 'node:net';
import { setImmediate } from '../../platform/timers.js';
import { StreamTransport, type Transport } from '../clients/transport.js';
import { type OnRecord, Ring } from './ring.js';

export const NO_BYTES = Buffer.alloc(0);
const WAKE_BYTE = Buffer.alloc(1);

export interface ChannelParts {
  readonly input: SharedArrayBuffer;
  readonly output: SharedArrayBuffer;
  readonly onRecord: OnRecord;
  /** What `offer` has refused may be offered again. */
  onRoom?(): void;
  /** Has the other end's `receive` called, where there is no socket for that. */
  wake(): void;
}

export class Channel {
  private readonly input: Ring;
  private readonly output: Ring;
  private wakeSocket: Transport | undefined = undefined;
  /** Records of `send` that wait for room. */
  private readonly unsent: { id: number; kind: number; bytes: Buffer }[] = [];
  private lacksRoom = false;
  private isScheduled = false;

  constructor(private readonly parts: ChannelParts) {
    this.input = new Ring(parts.input);
    this.output = new Ring(parts.output);
    this.schedule();
  }

  /** From now on the two ends wake each other by this socket. */
  wakeBy(socket: Socket): void {
    const transport = StreamTransport.accept(socket, Buffer.alloc(64));
    transport.listen({
      onData: () => this.receive(),
      onEnd: () => transport.destroy(),
      onDrain() {},
      onClose() {},
    });
    this.wakeSocket = transport;
  }

  /** Sends a record if there is room. */
  offer(id: number, kind: number, buf: Buffer, start: number, end: number): boolean {
    if (this.lacksRoom) return false;
    this.schedule();
    this.lacksRoom = !this.output.put(id, kind, buf, start, end);
    return !this.lacksRoom;
  }

  /** Sends a record, or keeps it until there is room. */
  send(id: number, kind: number, bytes: Buffer = NO_BYTES): void {
    if (!this.offer(id, kind, bytes, 0, bytes.length)) this.unsent.push({ id, kind, bytes });
  }

  /** Sends a record, and stops this thread until there is room. The main thread never does that. */
  sendBlocking(id: number, kind: number, buf: Buffer, start: number, end: number): void {
    this.schedule();
    while (!this.output.put(id, kind, buf, start, end)) {
      this.publish();
      this.output.waitForRoom();
    }
  }

  /** Takes what has come. */
  receive(): void {
    try {
      if (this.input.drain(this.parts.onRecord)) this.wake();
    } finally {
      // Last, so that it comes behind the end of the turn that these records have begun.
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
    if (this.lacksRoom && !this.output.isFull) this.useRoom();
    this.publish();
    this.isScheduled = false;
    if (!this.input.isEmpty || !this.input.sleep()) this.receive();
  };

  private useRoom(): void {
    this.lacksRoom = false;
    for (const { id, kind, bytes } of this.unsent.splice(0)) this.send(id, kind, bytes);
    if (!this.lacksRoom) this.parts.onRoom?.();
  }

  private publish(): void {
    if (this.output.publish()) this.wake();
  }

  private wake(): void {
    if (this.wakeSocket === undefined) this.parts.wake();
    else this.wakeSocket.write(WAKE_BYTE, 0, 1);
  }
}
