/**
 * Full sync, on the master's side. A replica that cannot do a partial resync gets a snapshot, and
 * then the replication stream from the snapshot's cut onwards.
 *
 *     PSYNC ──> wait ──> the cut: +FULLRESYNC id offset ──> the snapshot ──> online
 *               \n \n    the stream is retained from here                    the stream is sent
 *
 * One snapshot serves all waiting replicas that need the same format. It is streamed directly to
 * their sockets after `repl-diskless-sync-delay` (full-sync-sockets.ts), or saved to dump.rdb and
 * sent from there (full-sync-file.ts). Only one snapshot of any kind runs at a time, so a replica
 * that comes too late waits for the next.
 *
 * Source: `syncCommand`, `startBgsaveForReplication`, `updateSlavesWaitingBgsave` and
 * `replicationCron` in Redis 7.2's replication.c. Log messages match Redis's where tools depend on
 * them.
 */
import type { StreamPosition } from '../../server/api/replication/replication.js';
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
  /** Propagates all pending changes, so that they precede the cut. */
  propagatePending(): void;
  /** Whether the data set is consistent and may be saved: no operation is suspended halfway. */
  isWhole(): boolean;
  /** Whether a synchronous group cannot serve until this replica has synced. */
  isAwaited(replica: Replica): boolean;
}

export class FullSyncs {
  /** Called when a snapshot has begun. What this appends to the stream follows it directly. */
  onBegun: () => void = () => {};
  /** Replicas that wait for a snapshot to start, with the monotonic time of their request in ms. */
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

  /** Queues a full sync for the replica, and starts it if possible. */
  request(replica: Replica): void {
    const { clock, log, snapshots } = this.parts;
    const position = this.file.join(replica, (format) => this.versions.suits(replica, format));
    if (position !== undefined) {
      this.sendFullResync(replica, position);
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

  /** Handles a disconnected replica, at any stage. */
  forget(replica: Replica): void {
    this.waiting.delete(replica);
    this.sockets.forget(replica);
    this.file.forget(replica);
    this.versions.forget(replica);
  }

  /** Starts a snapshot if replicas are waiting and one can be taken. Must be called often. */
  startIfReady(): void {
    const { isWhole, snapshots } = this.parts;
    if (this.isDelayOver && snapshots.active === undefined && isWhole()) this.begin();
  }

  /**
   * Called once a second: sends keepalive newlines to waiting replicas, and times out stalled
   * transfers.
   */
  cron(): void {
    for (const replica of this.waiting.keys()) replica.write(KEEPALIVE);
    for (const replica of this.file.waiting) replica.write(KEEPALIVE);
    this.sockets.cron();
    this.file.cron();
  }

  /** Whether replicas are waiting, and there is no reason to wait for more. */
  private get isDelayOver(): boolean {
    if (this.waiting.size === 0) return false;
    const { clock, config } = this.parts;
    const { values } = config;
    const group = this.nextGroup();
    const enough = values['repl-diskless-sync-max-replicas'];
    if (!this.canUseSockets(group) || (enough > 0 && group.length >= enough)) return true;
    if (group.some(this.parts.isAwaited)) return true;
    const since = this.waiting.get(group[0]!)!;
    return clock.monotonicNow() - since >= values['repl-diskless-sync-delay'] * 1000;
  }

  /** The replica that has waited longest, and all others with the same filter. */
  private nextGroup(): readonly Replica[] {
    const all = [...this.waiting.keys()];
    return all.filter(({ filter }) => filter === all[0]!.filter);
  }

  /** A filtered snapshot is always diskless, since it must never become dump.rdb. */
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
      for (const replica of group) this.sendFullResync(replica, position);
      this.sockets.begin(group, format, group[0]!.filter);
    } else if (this.file.begin(group, format, position)) {
      for (const replica of group) this.sendFullResync(replica, position);
    } else this.refuse(group);
    this.onBegun();
  }

  /** Sends +FULLRESYNC, and retains the stream from the snapshot's position. */
  private sendFullResync(replica: Replica, { id, offset }: StreamPosition): void {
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
