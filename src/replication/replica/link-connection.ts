/**
 * One attempt to connect and sync with the master, up to the point where the replication stream
 * starts:
 *
 *     connecting ──> handshake ──+CONTINUE──────────────────────────> the stream
 *                        └──+FULLRESYNC──> sync: the snapshot ──loaded──┘
 *
 * Each attempt is a new object, so a late reply cannot affect the next attempt. Errors are logged
 * here.
 */
import type { Duplex } from 'node:stream';
import type { Clock } from '../../server/api/clock.js';
import type { Log } from '../../server/api/log.js';
import type { Dial, DialTarget } from '../../server/network/dial.js';
import { systemErrorText } from '../../text/system-error.js';
import {
  Handshake,
  type HandshakeEnd,
  type MasterIdentity,
  type PsyncPosition,
  type ReplicaFacts,
} from './handshake.js';
import { LineReader } from './line-reader.js';
import { FullSync, type FullSyncEnd, type FullSyncParts } from './receive.js';
import { SnapshotRefusal } from './receive-file.js';

export interface ConnectionParts {
  readonly clock: Clock;
  readonly dial: Dial;
  readonly log: Log;
  readonly fullSync: FullSyncParts;
  /** The current values for the handshake. */
  facts(): ReplicaFacts;
  /** Counts bytes received during a full sync. */
  onRead(bytes: number): void;
  /** Called when the master has agreed to a full sync. */
  onFullSync(): void;
  /** Reports whether the master has accepted the PSYNC. FAILOVER waits for this. */
  onAnswer(isAccepted: boolean): void;
}

export type ConnectionState = 'connecting' | 'handshake' | 'sync';

export type ConnectionEnd =
  /** A full sync has been loaded. `rest` holds the stream bytes that have already arrived. */
  | {
      readonly kind: 'synced';
      readonly stream: Duplex;
      readonly rest: Buffer;
      /** The stream's start position, undefined after SYNC, and its selected database. */
      readonly from: PsyncPosition | undefined;
      readonly db: number;
    }
  /** A partial resync. `id` is the replication ID in +CONTINUE, if any. */
  | {
      readonly kind: 'continued';
      readonly stream: Duplex;
      readonly rest: Buffer;
      readonly id: string | undefined;
    }
  | Extract<FullSyncEnd, { kind: 'refused' }>
  /** The handshake has failed, or the snapshot was cut short. */
  | { readonly kind: 'lost' };

export class MasterConnection {
  state: ConnectionState = 'connecting';
  fullSync: FullSync | undefined = undefined;
  private lastReadMs: number;
  /**
   * False while reading is paused for backpressure or loading. That time does not count as silence.
   */
  private isReading = true;
  private readonly stream: Duplex;
  private readonly lines = new LineReader();
  private handshake: Handshake | undefined = undefined;
  private position: PsyncPosition | undefined = undefined;
  private hasEnded = false;

  /** @throws what `dial` throws */
  constructor(
    private readonly parts: ConnectionParts,
    target: DialTarget,
    private readonly identity: MasterIdentity | undefined,
    private readonly onEnd: (end: ConnectionEnd) => void,
  ) {
    const { clock, dial, log } = parts;
    this.lastReadMs = clock.monotonicNow();
    const stream = dial(target, () => this.connected());
    this.stream = stream;
    stream.on('error', (error) => {
      if (this.hasEnded) return;
      const what = this.state === 'connecting' ? 'Error condition on socket for SYNC' : 'I/O error';
      log.warning(`${what}: ${systemErrorText(error)}`);
    });
    stream.on('data', this.received);
    stream.on('close', this.closed);
  }

  /** Milliseconds since the last data from the master. */
  get silentMs(): number {
    return this.isReading ? this.parts.clock.monotonicNow() - this.lastReadMs : 0;
  }

  /** Sends a newline while loading, so that the master does not time out this replica. */
  keepAlive(): void {
    const { fullSync } = this;
    if ((fullSync?.isLoading || fullSync?.isStreamed) && !this.stream.destroyed)
      this.stream.write('\n');
  }

  /** Abandons the attempt without calling `onEnd`. */
  drop(): void {
    this.hasEnded = true;
    this.fullSync?.cancel();
    this.stream.destroy();
  }

  /** Closes the connection after a timeout. The close handler reports the outcome. */
  timeOut(): void {
    this.stream.destroy();
  }

  private connected(): void {
    if (this.hasEnded) return;
    const { clock, facts, log } = this.parts;
    log.notice('Non blocking connect for SYNC fired the event.');
    this.state = 'handshake';
    this.lastReadMs = clock.monotonicNow();
    const own = facts();
    this.position = own.position;
    this.handshake = new Handshake(
      own,
      log,
      (bytes) => void this.stream.write(bytes),
      this.identity,
    );
    this.handshake.begin();
  }

  private readonly received = (chunk: Buffer): void => {
    this.lastReadMs = this.parts.clock.monotonicNow();
    if (this.fullSync !== undefined) {
      this.parts.onRead(chunk.length);
      this.fullSync.take(chunk);
      return;
    }
    const { lines } = this;
    lines.push(chunk);
    for (let line = lines.next(); line !== undefined; line = lines.next()) {
      const end = this.handshake!.line(line);
      if (end === undefined) continue;
      this.agreed(end);
      return;
    }
    if (!lines.isTooLong) return;
    this.parts.log.warning('Bad protocol from MASTER: reply line too long');
    this.end({ kind: 'lost' });
  };

  private readonly closed = (): void => {
    if (this.hasEnded) return;
    if (this.fullSync !== undefined) {
      if (!this.fullSync.isLoading) {
        this.parts.log.warning('I/O error trying to sync with MASTER: connection lost');
      }
      this.fullSync.lost();
      return;
    }
    this.end({ kind: 'lost' });
  };

  private agreed(end: HandshakeEnd): void {
    const rest = this.lines.takeRest();
    switch (end.kind) {
      case 'failed':
        this.end({ kind: 'lost' });
        return;
      case 'refused':
        this.end({ kind: 'refused', refusal: new SnapshotRefusal(end.reason) });
        return;
      case 'rejected':
        this.end({ kind: 'lost' });
        this.parts.onAnswer(false);
        return;
      case 'partial':
        this.parts.onAnswer(true);
        this.handOver();
        this.onEnd({ kind: 'continued', stream: this.stream, rest, id: end.id });
        return;
      case 'full':
        this.parts.onAnswer(true);
        this.parts.onFullSync();
        this.beginSync(end.from, rest);
    }
  }

  private beginSync(from: PsyncPosition | undefined, rest: Buffer): void {
    const hasSameHistory = from !== undefined && from.id === this.position?.id;
    this.state = 'sync';
    this.fullSync = new FullSync(this.parts.fullSync, hasSameHistory, {
      setReading: (isReading) => this.setReading(isReading),
      onEnd: (end) => this.synced(from, end),
    });
    if (rest.length > 0) this.fullSync.take(rest);
  }

  private setReading(isReading: boolean): void {
    this.isReading = isReading;
    this.lastReadMs = this.parts.clock.monotonicNow();
    if (isReading) this.stream.resume();
    else this.stream.pause();
  }

  private synced(from: PsyncPosition | undefined, end: FullSyncEnd): void {
    if (this.hasEnded) return;
    if (end.kind !== 'loaded') {
      this.end(end.kind === 'refused' ? end : { kind: 'lost' });
      return;
    }
    const { db, rest } = end;
    this.handOver();
    this.onEnd({ kind: 'synced', stream: this.stream, rest, from, db });
  }

  /** Detaches from the socket, which the stream applier takes over. */
  private handOver(): void {
    this.hasEnded = true;
    this.stream.pause();
    this.stream.off('data', this.received);
    this.stream.off('close', this.closed);
  }

  private end(end: ConnectionEnd): void {
    this.hasEnded = true;
    this.stream.destroy();
    this.onEnd(end);
  }
}
