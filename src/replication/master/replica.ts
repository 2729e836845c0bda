/**
 * A server that follows this one, as its master sees it.
 *
 *     wait_bgsave ──> send_bulk ──> online       it begins with all data: full-sync.ts
 *     online                                      it has missed a part of the stream only: resync.ts
 *
 * Its part of the stream is no copy: it reads from the backlog, which keeps what it still needs.
 */
import type { ReplicaFacts, ReplicaOptions, ReplicaState } from '../../server/api/replicas.js';
import type { Client } from '../../server/clients/client.js';
import type { Backlog, BacklogReader } from '../stream/backlog.js';

/** Nobody has told it anything before the stream's first byte, either. */
const NOT_SAID = -1;

/** A replica is sent so much in one turn. */
const TURN_BYTES = 1024 * 1024;

/** A replica for which no more than this waits has caught up. */
const CAUGHT_UP_BYTES = 1024 * 1024;

export interface ReplicaParts {
  readonly backlog: Backlog;
  /** By the monotonic clock, in ms. */
  now(): number;
  /** There may be something to be sent to it. */
  scheduleTurn(): void;
  /** It has come to follow the stream. */
  onOnline(replica: Replica): void;
}

export class Replica {
  state: ReplicaState = 'wait_bgsave';
  /** Up to where it has said to have the stream, and to have it on disk. */
  ackedOffset = NOT_SAID;
  syncedOffset = NOT_SAID;
  /** When it has last said so. */
  ackedMs: number;
  /** Whether it says so at all: who has asked with SYNC does not. */
  acknowledges = true;

  /** Whether it has had, since it came, as good as all of the stream. */
  hasCaughtUp = false;

  private reader: BacklogReader | undefined = undefined;
  /** Whether the stream flows: behind a snapshot without a length only once the replica has its end. */
  private isFlowing = false;
  /** How fast it takes the stream: bytes since `measuredMs`, and the last outcome. */
  private sentBytes = 0;
  private measuredMs = 0;
  private bytesPerSecond = 0;
  /** Whether it has said a word since its snapshot began. */
  private hasSpoken = false;

  constructor(
    readonly client: Client,
    readonly options: ReplicaOptions,
    private readonly parts: ReplicaParts,
  ) {
    this.ackedMs = parts.now();
  }

  get capabilities(): ReplicaOptions['capabilities'] {
    return this.options.capabilities;
  }

  get filter(): ReplicaOptions['filter'] {
    return this.options.filter;
  }

  get rdbOnly(): boolean {
    return this.options.rdbOnly;
  }

  get version(): string {
    return this.options.version;
  }

  get hasAcknowledged(): boolean {
    return this.ackedOffset >= 0;
  }

  /** For the log. */
  get name(): string {
    const { port } = this.options;
    return `${this.ip}:${port === 0 ? '<unknown-replica-port>' : port}`;
  }

  private get ip(): string {
    const { addr } = this.client;
    return this.options.address || addr.slice(0, addr.lastIndexOf(':')).replace(/[[\]]/g, '');
  }

  get facts(): ReplicaFacts {
    const { ip, options, state } = this;
    const ackedOffset = Math.max(0, this.ackedOffset);
    const lagMs = state === 'online' ? this.lagMs : 0;
    return { ip, port: options.port, state, ackedOffset, lagSeconds: Math.floor(lagMs / 1000) };
  }

  /** Since it has last said how far it is, or but a line break, which it does while it loads. */
  get lagMs(): number {
    return this.parts.now() - Math.max(this.ackedMs, this.client.lastInteractionMs);
  }

  /** How much of the stream waits for it. */
  get pendingBytes(): number {
    return this.reader?.pendingBytes ?? 0;
  }

  /** Whether it is known to have the stream up to this offset. */
  has(offset: number): boolean {
    if (this.acknowledges || this.state !== 'online') {
      return Math.max(0, this.ackedOffset) >= offset;
    }
    // It will never say so: that all was sent has to do.
    return this.pendingBytes === 0;
  }

  /** Sends what belongs to no stream: an answer, a snapshot's frame. All of it is kept until it can go. */
  write(text: string): void {
    this.client.transport.writeOwned(Buffer.from(text, 'latin1'));
  }

  /** Has the stream kept for it from behind this offset on: that of its snapshot. */
  waitFor(offset: number): void {
    this.readFrom(offset + 1);
    this.hasSpoken = false;
  }

  private readFrom(offset: number): void {
    this.reader?.release();
    this.reader = this.parts.backlog.readFrom(offset);
    this.client.sharedOutput = this.reader;
  }

  /** It has missed the stream from this byte on, and nothing else. */
  resume(offset: number): void {
    this.readFrom(offset);
    this.state = 'online';
    this.flow();
  }

  /** It has all that came before the stream, which flows from now on. */
  goOnline(): void {
    this.beOnline();
    this.flow();
  }

  /** As `goOnline`, but the stream waits for its first word: it may still look for the snapshot's end. */
  goOnlineOnAck(): void {
    this.beOnline();
    if (this.hasSpoken) this.flow();
  }

  private beOnline(): void {
    this.state = 'online';
    this.ackedMs = this.parts.now();
    this.parts.onOnline(this);
  }

  private flow(): void {
    this.isFlowing = true;
    this.client.onDrain = () => this.parts.scheduleTurn();
    this.parts.scheduleTurn();
  }

  acknowledge(offset: number, syncedOffset: number | undefined): void {
    this.ackedMs = this.parts.now();
    this.hasSpoken = true;
    if (offset > this.ackedOffset) this.ackedOffset = offset;
    if (syncedOffset !== undefined && syncedOffset > this.syncedOffset) {
      this.syncedOffset = syncedOffset;
    }
    if (this.state === 'online' && !this.isFlowing) this.flow();
    if (this.pendingBytes < CAUGHT_UP_BYTES) this.hasCaughtUp = true;
  }

  /**
   * Sends of the stream as much as its connection takes, or a turn's part of that: behind a snapshot so
   * much may wait that others would have to.
   * @returns how many bytes
   */
  send(): number {
    if (!this.isFlowing || this.reader === undefined) return 0;
    const sent = this.reader.writeTo(this.client.transport, TURN_BYTES);
    this.sentBytes += sent;
    if (sent >= TURN_BYTES) this.parts.scheduleTurn();
    return sent;
  }

  /**
   * How much of the stream it takes, in bytes per second.
   * @param overMs it is measured over at least so long; until then the answer is the last one
   */
  takesPerSecond(overMs: number): number {
    const now = this.parts.now();
    const elapsedMs = now - this.measuredMs;
    if (elapsedMs < overMs) return this.bytesPerSecond;
    this.bytesPerSecond = (this.sentBytes * 1000) / elapsedMs;
    this.sentBytes = 0;
    this.measuredMs = now;
    return this.bytesPerSecond;
  }

  /** It needs nothing more: what the backlog has kept for it alone is free. */
  release(): void {
    this.isFlowing = false;
    this.reader?.release();
    this.client.onDrain = undefined;
  }
}

export function newReplicaOptions(): ReplicaOptions {
  return {
    port: 0,
    address: '',
    capabilities: { eof: false, psync2: false, respd: false },
    version: '',
    rdbOnly: false,
    filter: undefined,
  };
}
