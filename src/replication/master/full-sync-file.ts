/**
 * Disk-based full sync, through dump.rdb. It is used with `repl-diskless-sync no`, and for replicas
 * without the `eof` capability, which need the length in advance. A replica that connects during
 * the save can share the file, provided that the stream since the cut is being retained for another
 * replica.
 *
 * A file that lacks data, or is not in the configured format, never becomes dump.rdb (see also
 * ../sync-file.ts). It keeps its temporary name, and is unlinked once the transfers have opened it.
 */
import { join } from 'node:path';
import type { Disk } from '../../formats/disk.js';
import { RdbVersion } from '../../formats/rdb/format.js';
import type { RdbSaves } from '../../persistence/rdb/saves.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import type { StreamPosition } from '../../server/api/replication/replication.js';
import { systemErrorText } from '../../text/system-error.js';
import type { ReplicationCounters } from '../counters.js';
import { isPersistent, staysWithoutFile } from '../sync-file.js';
import { FileTransfer } from './file-transfer.js';
import type { SyncFormat } from './rdb-versions.js';
import type { Replica } from './replica.js';

export interface FullSyncFileParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly counters: ReplicationCounters;
  readonly disk: Disk;
  readonly log: Log;
  readonly rdbSaves: RdbSaves;
  /** The whole file has been sent to the replica. */
  onSent(replica: Replica): void;
  /** The file could not be written. */
  onBroken(replicas: Iterable<Replica>): void;
}

/** A save in progress, and the replicas that wait for it. */
interface Saving {
  readonly replicas: Set<Replica>;
  readonly position: StreamPosition;
  readonly format: SyncFormat;
  readonly isRdbFile: boolean;
}

export class FullSyncFile {
  private saving: Saving | undefined = undefined;
  private readonly transfers = new Map<Replica, FileTransfer>();
  /** Whether the current dump.rdb was written for a full sync. */
  private isForReplicas = false;

  constructor(private readonly parts: FullSyncFileParts) {}

  /** Replicas that wait for the running save. */
  get waiting(): Iterable<Replica> {
    return this.saving?.replicas ?? [];
  }

  /** @returns false if the save could not be started */
  begin(replicas: readonly Replica[], format: SyncFormat, position: StreamPosition): boolean {
    const { config, disk, onBroken, rdbSaves } = this.parts;
    const named = config.values['rdb-version'];
    const hasOwnVersion =
      named === 'auto'
        ? !format.isLossy && format.version !== RdbVersion.Valkey
        : Number(named) === format.version;
    const isNarrow = config.values['rdb-stream-backlen'] === 'narrow';
    const isRdbFile =
      hasOwnVersion && format.isNarrow === isNarrow && !staysWithoutFile(config, disk);
    const saving: Saving = { replicas: new Set(replicas), position, format, isRdbFile };
    const hasBegun = rdbSaves.saveForReplicas(format, isRdbFile, (path) => {
      this.saving = undefined;
      if (path === undefined) {
        onBroken(saving.replicas);
        return;
      }
      for (const replica of saving.replicas) this.send(replica, path);
      if (!isRdbFile) disk.removeLater(path, () => {});
      else if (saving.replicas.size > 0) this.isForReplicas = true;
    });
    if (hasBegun) this.saving = saving;
    return hasBegun;
  }

  /**
   * Attaches a replica to the running save, if it is compatible.
   * @returns the snapshot's position in the stream, or undefined if it is not
   */
  join(replica: Replica, suits: (format: SyncFormat) => boolean): StreamPosition | undefined {
    const { saving } = this;
    if (saving === undefined || replica.filter !== undefined || !suits(saving.format)) {
      return undefined;
    }
    const isKept = [...saving.replicas].some(({ rdbOnly }) => !rdbOnly);
    if (!isKept && !replica.rdbOnly) return undefined;
    saving.replicas.add(replica);
    return saving.position;
  }

  /**
   * Handles a disconnected replica. If no other waits for the save, it is aborted unless it also
   * serves as a regular save.
   */
  forget(replica: Replica): void {
    this.transfers.get(replica)?.close();
    this.transfers.delete(replica);
    const { config, rdbSaves } = this.parts;
    const { saving } = this;
    if (saving === undefined || !saving.replicas.delete(replica)) return;
    const isOfUse = saving.isRdbFile && config.values.save.length > 0;
    if (saving.replicas.size === 0 && !isOfUse) rdbSaves.kill();
  }

  /**
   * Called once a second. With `rdb-del-sync-files`, deletes the RDB file if persistence is
   * disabled.
   */
  cron(): void {
    const { config, disk, log } = this.parts;
    const { dbfilename, dir } = config.values;
    if (!config.values['rdb-del-sync-files']) this.isForReplicas = false;
    if (!this.isForReplicas || this.saving !== undefined || this.transfers.size > 0) return;
    if (isPersistent(config)) return;
    this.isForReplicas = false;
    log.notice('Removing the RDB file used to feed replicas in a persistence-less instance');
    disk.removeLater(join(dir, dbfilename), () => {});
  }

  private send(replica: Replica, path: string): void {
    const { clock, counters, disk, log, onSent } = this.parts;
    replica.state = 'send_bulk';
    try {
      const transfer = new FileTransfer(path, disk, replica, {
        defer: (go) => clock.defer(go),
        onSent: () => {
          this.transfers.delete(replica);
          onSent(replica);
        },
        onBytes(count) {
          counters.outputBytes += count;
        },
        onFailed: (why) => {
          log.warning(`Read error sending DB to replica: ${why}`);
          replica.client.close(false);
        },
      });
      this.transfers.set(replica, transfer);
    } catch (error) {
      log.warning(`SYNC failed. Can't open/stat DB after BGSAVE: ${systemErrorText(error)}`);
      replica.client.close(false);
    }
  }
}
