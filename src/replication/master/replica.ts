/**
 * A connected replica, as seen by its master.
 *
 *     wait_bgsave ──> send_bulk ──> online       after a full sync (full-sync.ts)
 *     online                                     after a partial resync (resync.ts)
 *
 * A replica has no output buffer of its own for the stream. It reads from the shared backlog, which
 * retains everything that the replica still needs.
 */
import type {
  ReplicaFacts,
  ReplicaOptions,
  ReplicaState,
} from '../../server/api/replication/replicas.js';
import type { Client } from '../../server/clients/client.js';
import type { Backlog, BacklogReader } from '../stream/backlog.js';

/** No ACK yet. This is below 0, which is a valid offset. */
const NO_ACK = -1;

/** Maximum bytes sent to a replica per turn. */
const TURN_BYTES = 1024 * 1024;

/** A replica with fewer pending bytes than this has caught up. */
const CAUGHT_UP_BYTES = 1024 * 1024;

/** A loading replica sends a newline every second, so this is two missed ones. */
const STALLED_MS = 2000;

export interface ReplicaParts {
  readonly backlog: Backlog;
  /** Monotonic time in ms. */
  now(): number;
  /** Schedules a turn, at whose end pending data is sent. */
  scheduleTurn(): void;
  /** The replica has reached the `online` state. */
  onOnline(replica: Replica): void;
}

export class Replica {
  state: ReplicaState = 'wait_bgsave';
  /** The offsets of its last REPLCONF ACK and FACK. */
  ackedOffset = NO_ACK;
  syncedOffset = NO_ACK;
  /** Time of its last ACK. */
  ackedMs: number;
  /** False for a replica that used SYNC, which never sends ACKs. */
  acknowledges = true;

  /** Whether it has been within CAUGHT_UP_BYTES of the master at some point. */
  hasCaughtUp = false;

  private reader: BacklogReader | undefined = undefined;
  /**
   * Whether the stream is being sent. After a diskless sync, that starts only with the replica's
   * first ACK.
   */
  private isFlowing = false;
  /** Throughput: bytes sent since `measuredMs`, and the last measured rate. */
  private sentBytes = 0;
  private measuredMs = 0;
  private bytesPerSecond = 0;
  /** Whether it has sent an ACK since its snapshot began. */
  private hasAckedSinceCut = false;
  /** When its connection last accepted a part of the snapshot or the stream. */
  private movedMs = Number.NEGATIVE_INFINITY;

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

  /** `ip:port`, for the server log. */
  get name(): string {
    const { port } = this.options;
    return `${this.ip}:${port === 0 ? '<unknown-replica-port>' : port}`;
  }

  private get ip(): string {
    return announcedIp(this.client, this.options);
  }

  /** Whether it is Valkey 9 or later, which has hash field TTLs in an RDB format of its own. */
  get isValkey9(): boolean {
    return !this.capabilities.respd && Number.parseInt(this.version, 10) >= 9;
  }

  get facts(): ReplicaFacts {
    const { ip, options, state } = this;
    const ackedOffset = Math.max(0, this.ackedOffset);
    const lagMs = state === 'online' ? this.lagMs : 0;
    const { nodeId, port } = options;
    return { ip, port, nodeId, state, ackedOffset, lagSeconds: Math.floor(lagMs / 1000) };
  }

  /** Time since its last ACK, or since the last newline, which it sends while loading. */
  get lagMs(): number {
    return this.parts.now() - Math.max(this.ackedMs, this.client.lastInteractionMs);
  }

  /** Whether it has lately accepted data, or has shown by a newline that it is loading. */
  get makesProgress(): boolean {
    const loadingMs = this.hasAckedSinceCut ? this.movedMs : this.client.lastInteractionMs;
    return this.parts.now() - Math.max(this.movedMs, loadingMs) <= STALLED_MS;
  }

  /** Called when its connection has accepted data. */
  moved(): void {
    this.movedMs = this.parts.now();
  }

  /** Bytes of the stream not yet sent to it. */
  get pendingBytes(): number {
    return this.reader?.pendingBytes ?? 0;
  }

  /** Whether it is known to have received the stream up to `offset`. */
  has(offset: number): boolean {
    if (this.acknowledges || this.state !== 'online') {
      return Math.max(0, this.ackedOffset) >= offset;
    }
    // A SYNC replica never acknowledges, so it is enough that everything has been sent.
    return this.pendingBytes === 0;
  }

  /**
   * Sends bytes outside the stream, such as a PSYNC reply or a snapshot header. They are buffered
   * as needed.
   */
  write(text: string): void {
    this.client.transport.writeOwned(Buffer.from(text, 'latin1'));
  }

  /** Retains the stream after `offset`, the cut of the replica's snapshot. */
  waitFor(offset: number): void {
    this.readFrom(offset + 1);
    this.hasAckedSinceCut = false;
  }

  private readFrom(offset: number): void {
    this.reader?.release();
    this.reader = this.parts.backlog.readFrom(offset);
    this.client.output.shared = this.reader;
  }

  /** Partial resync: continues the stream at `offset`. */
  resume(offset: number): void {
    this.readFrom(offset);
    this.state = 'online';
    this.flow();
  }

  /** The snapshot has been sent: goes online and starts the stream. */
  goOnline(): void {
    this.beOnline();
    this.flow();
  }

  /**
   * Like `goOnline`, but delays the stream until the first ACK, so that no data follows the EOF
   * marker while the replica is looking for it.
   */
  goOnlineOnAck(): void {
    this.beOnline();
    if (this.hasAckedSinceCut) this.flow();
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
    this.hasAckedSinceCut = true;
    if (offset > this.ackedOffset) this.ackedOffset = offset;
    if (syncedOffset !== undefined && syncedOffset > this.syncedOffset) {
      this.syncedOffset = syncedOffset;
    }
    if (this.state === 'online' && !this.isFlowing) this.flow();
    if (this.pendingBytes < CAUGHT_UP_BYTES) this.hasCaughtUp = true;
  }

  /**
   * Sends pending stream data until the connection is full, or up to TURN_BYTES: the amount queued
   * during a full sync could otherwise stall other clients.
   * @returns bytes sent
   */
  send(): number {
    if (!this.isFlowing || this.reader === undefined) return 0;
    const sent = this.reader.writeTo(this.client.transport, TURN_BYTES);
    this.sentBytes += sent;
    if (sent > 0) this.moved();
    if (sent >= TURN_BYTES) this.parts.scheduleTurn();
    return sent;
  }

  /**
   * The rate at which the replica reads the stream, in bytes per second.
   * @param overMs the minimum measurement window. Until it has passed, the previous rate is
   *   returned.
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

  /** Stops the stream, and releases the backlog blocks that were retained for this replica. */
  release(): void {
    this.isFlowing = false;
    this.reader?.release();
    this.client.onDrain = undefined;
  }
}

export function announcedIp({ addr }: Client, { address }: ReplicaOptions): string {
  return address || addr.slice(0, addr.lastIndexOf(':')).replace(/[[\]]/g, '');
}

export function newReplicaOptions(): ReplicaOptions {
  return {
    port: 0,
    address: '',
    capabilities: { eof: false, psync2: false, respd: false },
    version: '',
    nodeId: '',
    rdbOnly: false,
    filter: undefined,
  };
}
