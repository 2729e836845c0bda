/**
 * One connection to a master, from dialing until the master's commands can be carried out:
 *
 *     connecting ──> handshake ──+CONTINUE──────────────────────────> the stream goes on
 *                        └──+FULLRESYNC──> sync: the snapshot ──loaded──┘
 *
 * Another attempt is another connection, so that a late answer can't be taken for a new one. What goes wrong
 * is in the log.
 */
import type { Duplex } from 'node:stream';
import type { Clock } from '../../server/api/clock.js';
import type { Log } from '../../server/api/log.js';
import type { Dial, DialTarget } from '../../server/network/dial.js';
import { systemErrorText } from '../../text/system-error.js';
import {
  Handshake,
  type HandshakeEnd,
  type HistoryPlace,
  type MasterIdentity,
  type ReplicaFacts,
} from './handshake.js';
import { LineReader } from './line-reader.js';
import { FullSync, type FullSyncEnd, type FullSyncParts } from './receive.js';

export interface ConnectionParts {
  readonly clock: Clock;
  readonly dial: Dial;
  readonly log: Log;
  readonly fullSync: FullSyncParts;
  /** What the master is told, as it is when it is asked. */
  facts(): ReplicaFacts;
  /** So many bytes have come for a full synchronization. */
  onRead(bytes: number): void;
  /** Whether the master gives data, and so is one. */
  onAnswer(isAccepted: boolean): void;
}

export type ConnectionState = 'connecting' | 'handshake' | 'sync';

export type ConnectionEnd =
  /** The data are there. @param rest what has come of the master's commands */
  | {
      readonly kind: 'synced';
      readonly stream: Duplex;
      readonly rest: Buffer;
      /** Where the stream begins, with no id if the master has none; and the database that it is at. */
      readonly from: HistoryPlace | undefined;
      readonly db: number;
    }
  /** The data were there already. @param id what the master calls the history; undefined: as before */
  | {
      readonly kind: 'continued';
      readonly stream: Duplex;
      readonly rest: Buffer;
      readonly id: string | undefined;
    }
  /** It is worth another try, and soon. */
  | { readonly kind: 'lost' }
  /** The master's data can't be taken. */
  | { readonly kind: 'refused' };

export class MasterConnection {
  state: ConnectionState = 'connecting';
  fullSync: FullSync | undefined = undefined;
  private lastReadMs: number;
  /** Whether the master could be heard: not while what it has sent is still to be worked off. */
  private isReading = true;
  private readonly stream: Duplex;
  private readonly lines = new LineReader();
  private handshake: Handshake | undefined = undefined;
  private position: HistoryPlace | undefined = undefined;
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

  /** For how long the master has been silent, in ms. */
  get silentMs(): number {
    return this.isReading ? this.parts.clock.monotonicNow() - this.lastReadMs : 0;
  }

  /** Says something that means nothing, so that the master knows that this replica is alive. */
  keepAlive(): void {
    if (this.fullSync?.isLoading === true && !this.stream.destroyed) this.stream.write('\n');
  }

  /** Nobody is interested in it any more. */
  drop(): void {
    this.hasEnded = true;
    this.fullSync?.cancel();
    this.stream.destroy();
  }

  /** It has been silent for too long. */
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
    this.parts.log.warning('Bad protocol from MASTER: it answers with no line, but much else');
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
        this.beginSync(end.from, rest);
    }
  }

  private beginSync(from: HistoryPlace | undefined, rest: Buffer): void {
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

  private synced(from: HistoryPlace | undefined, end: FullSyncEnd): void {
    if (this.hasEnded) return;
    if (end.kind !== 'loaded') {
      this.end({ kind: end.kind === 'refused' ? 'refused' : 'lost' });
      return;
    }
    const { db, rest } = end;
    this.handOver();
    this.onEnd({ kind: 'synced', stream: this.stream, rest, from, db });
  }

  /** The stream is somebody else's from now on. */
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
