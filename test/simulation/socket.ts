/** One end of a simulated connection: see network.ts. */
import { Duplex } from 'node:stream';
import type { Network, Sender } from './network.js';
import { hashBytes } from './random.js';
import type { Host } from './world.js';

/** The most bytes in flight or unread, like a TCP window. */
const WINDOW_BYTES = 256 * 1024;
/** The delay of a window update, in µs. */
const ACK_US = 50;
/** The probability that a write arrives split in two. */
const SPLIT = 0.05;
const SHOWN_BYTES = 1000;

export class SimulatedSocket extends Duplex implements Sender {
  peer!: SimulatedSocket;
  readonly packets: (() => void)[] = [];
  arrivalUs = 0;
  /** The machine's `life` when it was opened. */
  private life: number;
  private state: 'connecting' | 'open' | 'closed' = 'connecting';
  private readonly inbox: Buffer[] = [];
  /** The peer has sent FIN. The end is emitted once, after all data is read. */
  private hasPeerEnded = false;
  private hasEnded = false;
  private wantsMore = false;
  private isReading = false;
  /** Bytes that it has sent and the peer has not read. */
  private unread = 0;
  /** A write that waits for the connection or for the window. */
  private pendingWrite: (() => void) | undefined = undefined;

  private constructor(
    private readonly network: Network,
    readonly host: Host,
    readonly port: number,
    allowHalfOpen: boolean,
  ) {
    super({ allowHalfOpen });
    this.life = host.life;
  }

  /** Creates the connecting and the accepting end. */
  static pair(
    network: Network,
    [from, fromPort]: readonly [Host, number],
    [to, toPort]: readonly [Host, number],
  ): [SimulatedSocket, SimulatedSocket] {
    const near = new SimulatedSocket(network, from, fromPort, false);
    const far = new SimulatedSocket(network, to, toPort, true);
    near.peer = far;
    far.peer = near;
    return [near, far];
  }

  /** Whether its process has exited, so that its actions are ignored. */
  private get isOrphan(): boolean {
    return this.life !== this.host.life;
  }

  // ---- what the network does

  accepted(): void {
    this.life = this.host.life;
    this.state = 'open';
  }

  connected(): void {
    if (this.state !== 'connecting' || this.isOrphan) return;
    this.state = 'open';
    this.emit('ready');
    this.resumeWriting();
  }

  refused(): void {
    this.fail('connect', 'ECONNREFUSED');
  }

  broken(): void {
    if (this.state === 'open') this.fail('read', 'ECONNRESET');
  }

  orphaned(): void {
    if (this.state === 'open' && this.host.hasPower) this.hangUp();
    this.close();
  }

  private fail(syscall: string, code: string): void {
    if (this.state === 'closed' || this.isOrphan) return;
    this.close();
    this.destroy(Object.assign(new Error(`${syscall} ${code}`), { code, syscall }));
  }

  private close(): void {
    this.state = 'closed';
    this.network.forget(this);
  }

  /** Closes as an OS does: with FIN, or with RST if data was left unread. */
  private hangUp(): void {
    const { inbox, network, peer } = this;
    network.send(this, () => (inbox.length > 0 ? peer.broken() : peer.receiveEnd()));
  }

  private receive(bytes: Buffer): void {
    if (this.state !== 'open' || this.isOrphan) {
      this.network.send(this, () => this.peer.broken());
      return;
    }
    this.inbox.push(bytes);
    this.hand();
  }

  private receiveEnd(): void {
    if (this.isOrphan) return;
    this.hasPeerEnded = true;
    this.hand();
  }

  /** Pushes received data while the reader wants more. */
  private hand(): void {
    if (this.isReading) return;
    this.isReading = true;
    while (this.wantsMore && this.inbox.length > 0) {
      const bytes = this.inbox.shift()!;
      this.peer.acknowledged(bytes.length);
      this.network.world.note(this.host, hashBytes(bytes), () => {
        return `<- ${this.peer.host.name} ${JSON.stringify(bytes.toString('latin1', 0, SHOWN_BYTES))}`;
      });
      this.wantsMore = this.push(bytes);
    }
    this.isReading = false;
    if (!this.hasPeerEnded || this.inbox.length > 0 || this.hasEnded) return;
    this.hasEnded = true;
    this.push(null);
  }

  private acknowledged(count: number): void {
    this.unread -= count;
    if (this.pendingWrite === undefined || this.state !== 'open' || this.unread >= WINDOW_BYTES)
      return;
    this.network.world.after(ACK_US, this.host, 'room', () => this.resumeWriting());
  }

  private resumeWriting(): void {
    const { pendingWrite } = this;
    this.pendingWrite = undefined;
    pendingWrite?.();
  }

  // ---- Duplex

  override _read(): void {
    this.wantsMore = true;
    this.hand();
  }

  override _write(chunk: Buffer, encoding: BufferEncoding, done: () => void): void {
    if (this.state === 'connecting') {
      this.pendingWrite = () => this._write(chunk, encoding, done);
      return;
    }
    if (this.state === 'open' && !this.isOrphan) this.transmit(chunk);
    if (this.unread < WINDOW_BYTES) done();
    else this.pendingWrite = done;
  }

  private transmit(chunk: Buffer): void {
    const { host, network, peer } = this;
    const { draws } = network.path(host, peer.host);
    const cut = chunk.length > 1 && draws.chance(SPLIT) ? draws.between(1, chunk.length - 1) : 0;
    this.unread += chunk.length;
    if (cut > 0) network.send(this, () => peer.receive(chunk.subarray(0, cut)));
    network.send(this, () => peer.receive(chunk.subarray(cut)));
  }

  override _final(done: () => void): void {
    if (this.state === 'open' && !this.isOrphan) {
      this.network.send(this, () => this.peer.receiveEnd());
    }
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (this.state === 'open' && !this.isOrphan) this.hangUp();
    this.close();
    done(error);
  }
}
