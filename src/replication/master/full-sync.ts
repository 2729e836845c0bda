/**
 * Full synchronization: replicas that can't go on where they were get all data, and then the stream from
 * that moment on.
 *
 *     PSYNC ──> waits ──> the cut: +FULLRESYNC id offset ──> the snapshot ──> online
 *               \n \n      the stream is kept from here on                     the stream flows
 *
 * One snapshot serves all who wait for the same, and waits `repl-diskless-sync-delay` for more to come.
 * It goes straight to their sockets (full-sync-sockets.ts), or into dump.rdb and from there to each
 * (full-sync-file.ts). There is one snapshot at a time, whatever it is for; those who come too late wait
 * for the next.
 *
 * Source: syncCommand, startBgsaveForReplication, updateSlavesWaitingBgsave and replicationCron in Redis
 * 7.2's replication.c; the words of its log, where tools look for them.
 */
import type { StreamPosition } from '../../server/api/replication.js';
import type { ReplicationStream } from '../stream/stream.js';
import { FullSyncFile, type FullSyncFileParts } from './full-sync-file.js';
import { FullSyncSockets, type FullSyncSocketsParts } from './full-sync-sockets.js';
import { RdbVersions } from './rdb-versions.js';
import type { Replica } from './replica.js';

const KEEPALIVE = '\n';
const NO_SAVE = "-ERR BGSAVE failed, replication can't continue\r\n";

export interface FullSyncsParts
  extends Omit<FullSyncFileParts & FullSyncSocketsParts, 'onSent' | 'onBroken'> {
  readonly stream: ReplicationStream;
  /** Has all that has changed so far passed on, so that the cut is behind it. */
  propagatePending(): void;
  /** Whether the data may be saved as they are: nothing was left in the middle. */
  isWhole(): boolean;
}

export class FullSyncs {
  /** Who waits for a snapshot to begin, and since when, by the monotonic clock in ms. */
  private readonly waiting = new Map<Replica, number>();
  private readonly sockets: FullSyncSockets;
  private readonly file: FullSyncFile;
  private readonly versions: RdbVersions;

  constructor(private readonly parts: FullSyncsParts) {
    const events = {
      onSent: (replica: Replica) => this.sent(replica),
      onBroken: (replicas: Iterable<Replica>) => this.drop(replicas),
    };
    this.versions = new RdbVersions(parts.rdb);
    this.sockets = new FullSyncSockets({ ...parts, ...events });
    this.file = new FullSyncFile({ ...parts, ...events });
  }

  /** The replica is to get all data. */
  request(replica: Replica): void {
    const { clock, log, snapshots } = this.parts;
    const position = this.file.join(replica, (format) => this.versions.suits(replica, format));
    if (position !== undefined) {
      this.welcome(replica, position);
      log.notice('Waiting for end of BGSAVE for SYNC');
      return;
    }
    this.waiting.set(replica, clock.monotonicNow());
    switch (snapshots.active) {
      case 'sync':
        log.notice('Current BGSAVE has socket target. Waiting for next BGSAVE for SYNC');
        return;
      case 'rdb':
        log.notice(
          "Can't attach the replica to the current BGSAVE. Waiting for next BGSAVE for SYNC",
        );
        return;
      case undefined:
        if (this.isDelayOver) this.begin();
        else log.notice('Delay next BGSAVE for diskless SYNC');
        return;
      default:
        log.notice(
          'No BGSAVE in progress, but another BG operation is active. BGSAVE for replication delayed',
        );
    }
  }

  /** The replica is gone, whatever it has got. */
  forget(replica: Replica): void {
    this.waiting.delete(replica);
    this.sockets.forget(replica);
    this.file.forget(replica);
    this.versions.forget(replica);
  }

  /** Begins with a snapshot if one is due and can be taken. To be called often. */
  startIfReady(): void {
    const { isWhole, snapshots } = this.parts;
    if (this.isDelayOver && snapshots.active === undefined && isWhole()) this.begin();
  }

  /** Once a second: those who wait hear that this server is there, and who takes nothing is let go. */
  cron(): void {
    for (const replica of this.waiting.keys()) replica.write(KEEPALIVE);
    for (const replica of this.file.waiting) replica.write(KEEPALIVE);
    this.sockets.cron();
    this.file.cron();
  }

  /** Whether there is somebody who has waited long enough for others. */
  private get isDelayOver(): boolean {
    if (this.waiting.size === 0) return false;
    const { clock, config } = this.parts;
    const { values } = config;
    const group = this.nextGroup();
    const enough = values['repl-diskless-sync-max-replicas'];
    if (!this.canUseSockets(group) || (enough > 0 && group.length >= enough)) return true;
    const since = this.waiting.get(group[0]!)!;
    return clock.monotonicNow() - since >= values['repl-diskless-sync-delay'] * 1000;
  }

  /** Who has waited longest, and all who want the same. */
  private nextGroup(): readonly Replica[] {
    const all = [...this.waiting.keys()];
    return all.filter(({ filter }) => filter === all[0]!.filter);
  }

  /** A part of the data never becomes dump.rdb, whatever is configured. */
  private canUseSockets(group: readonly Replica[]): boolean {
    const isWanted = this.parts.config.values['repl-diskless-sync'];
    const isPart = group[0]!.filter !== undefined;
    return (isWanted || isPart) && group.every(({ capabilities }) => capabilities.eof);
  }

  private begin(): void {
    const { log, propagatePending, stream } = this.parts;
    const { format, group } = this.versions.choose(this.nextGroup());
    const usesSockets = this.canUseSockets(group);
    log.notice(
      `Starting BGSAVE for SYNC with target: ${usesSockets ? 'replicas sockets' : 'disk'}`,
    );
    propagatePending();
    const { position } = stream;
    if (usesSockets) {
      for (const replica of group) this.welcome(replica, position);
      this.sockets.begin(group, format.version, group[0]!.filter);
    } else if (this.file.begin(group, format, position)) {
      for (const replica of group) this.welcome(replica, position);
    } else this.refuse(group);
  }

  /** The replica gets what is there at this position, and then the stream. */
  private welcome(replica: Replica, { id, offset }: StreamPosition): void {
    this.waiting.delete(replica);
    if (!replica.rdbOnly) replica.waitFor(offset);
    if (replica.acknowledges) replica.write(`+FULLRESYNC ${id} ${offset}\r\n`);
    this.parts.stream.forgetDatabase();
  }

  private refuse(group: readonly Replica[]): void {
    this.parts.log.warning('BGSAVE for replication failed');
    for (const replica of group) {
      this.waiting.delete(replica);
      replica.write(NO_SAVE);
      replica.client.close(true);
    }
  }

  private sent(replica: Replica): void {
    const { log } = this.parts;
    const { client, name } = replica;
    if (replica.rdbOnly) {
      log.notice(`RDB transfer completed, rdb only replica (${name}) should be disconnected asap`);
      client.close(true);
    } else if (replica.state === 'send_bulk') replica.goOnline();
    else {
      log.notice(
        `Streamed RDB transfer with replica ${name} succeeded (socket). Waiting for REPLCONF ACK ` +
          'from replica to enable streaming',
      );
      replica.goOnlineOnAck();
    }
  }

  private drop(replicas: Iterable<Replica>): void {
    for (const { client } of [...replicas]) {
      this.parts.log.warning('SYNC failed. BGSAVE child returned an error');
      client.close(false);
    }
  }
}
