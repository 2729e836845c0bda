/** Copies bytes between a client of `synchronous-port` and its connection to the master, with backpressure. */
import type { Parked } from '../../../server/clients/parked.js';
import type { StreamTransport } from '../../../server/clients/stream-transport.js';
import type { Transport } from '../../../server/clients/transport.js';

/** One direction. While the receiver has no room, the sender is not read. */
class Flow {
  private rest: Buffer | undefined = undefined;
  private hasEnded = false;

  /** @param onDone called when the input has ended, and all of it has been written */
  constructor(
    private readonly from: Transport,
    private readonly to: Transport,
    private readonly onDone: () => void,
  ) {}

  /** What has been read, and is not yet in the kernel. */
  get bytes(): number {
    return (this.rest?.length ?? 0) + this.to.buffered;
  }

  take(buf: Buffer, length: number): void {
    if (this.hasEnded) return;
    const at = this.rest === undefined ? this.write(buf, length) : 0;
    if (at === length) return;
    this.rest = Buffer.concat([...(this.rest ? [this.rest] : []), buf.subarray(at, length)]);
    this.from.pauseReading();
  }

  drain(): void {
    const { rest } = this;
    if (rest === undefined) return;
    const at = this.write(rest, rest.length);
    this.rest = at < rest.length ? rest.subarray(at) : undefined;
    if (this.rest !== undefined) return;
    this.from.resumeReading();
    if (this.hasEnded) this.onDone();
  }

  /** Later input is dropped. */
  end(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    if (this.rest === undefined) this.onDone();
  }

  private write(buf: Buffer, length: number): number {
    let at = 0;
    for (let before = -1; at > before && at < length; at = this.to.write(buf, at, length))
      before = at;
    return at;
  }
}

export class Pipe {
  private readonly requests: Flow;
  private readonly replies: Flow;
  private readonly client: Transport;

  /** @param early what the master has sent so far */
  constructor(
    parked: Parked,
    private readonly master: StreamTransport,
    early: Buffer,
    onClose: () => void,
  ) {
    const client = parked.transport;
    const requests = new Flow(client, master, () => master.endOutput());
    const replies = new Flow(master, client, () => client.end());
    [this.client, this.requests, this.replies] = [client, requests, replies];
    master.listen({
      onData: (buf, length) => replies.take(buf, length),
      onEnd: () => replies.end(),
      onDrain: () => requests.drain(),
      onClose: () => replies.end(),
    });
    parked.listen({
      onData: (buf, length) => requests.take(buf, length),
      onEnd: () => requests.end(),
      onDrain: () => replies.drain(),
      onClose() {
        master.destroy();
        onClose();
      },
    });
    replies.take(early, early.length);
  }

  get bytes(): number {
    return this.requests.bytes + this.replies.bytes;
  }

  /** Forwards no further request. The master answers those that it has, and then closes. */
  finish(): void {
    this.requests.end();
  }

  /** Leaves the master, and closes when the client has what has arrived. */
  close(): void {
    this.master.destroy();
    this.replies.end();
  }

  destroy(): void {
    this.master.destroy();
    this.client.destroy();
  }
}
