/**
 * Chooses the RDB version of a full sync. A replica rejects a version that is too new for it, and
 * only Valkey and respd announce what they can read.
 *
 *     sent REPLCONF version    the newest that it reads; for Valkey 9, version 80 if there are hash field TTLs
 *     wants only the snapshot  the oldest that holds all data, since it is a backup
 *     any other replica        the oldest that holds all data, but streams raise it to 10 at most, which Redis 7.0
 *                              reads. After two failed attempts it is assumed to be Redis 6.2, and gets 9.
 *
 * `rdb-version` overrides the last two rules. Any data that a replica does not get is logged.
 */
import { RDB_VERSION_MIN, RdbVersion } from '../../formats/rdb/format.js';
import { forcedVersion, streamLossText, streamsVersion } from '../../formats/rdb/needed-version.js';
import type { RdbSettingsParts, SyncEncoding } from '../../persistence/rdb/settings.js';
import type { Replica } from './replica.js';

const ATTEMPTS = 2;
/** Maximum number of addresses in `failures`. */
const REMEMBERED_MAX = 1000;

/** The format of one snapshot. */
export interface SyncFormat extends SyncEncoding {
  /** Whether this version drops stream metadata. */
  readonly isLossy: boolean;
}

export class RdbVersions {
  /** By replica address: consecutive full syncs at version 10 that were never acknowledged. */
  private readonly failures = new Map<string, number>();
  private readonly onTrial = new WeakSet<Replica>();

  constructor(private readonly rdb: RdbSettingsParts) {}

  /**
   * Chooses the format for the first waiting replica. Must be called at the cut.
   * @returns the format, and the replicas that can share it: those that can read it, and lose
   *   nothing that they could have read
   */
  choose(waiting: readonly Replica[]): { format: SyncFormat; group: Replica[] } {
    const { databases } = this.rdb.keyspace;
    const isAll = waiting[0]!.filter === undefined;
    const forced = isAll ? forcedVersion(databases, this.rdb.functions()) : RDB_VERSION_MIN;
    const mayLose = waiting.some(
      (one) => Math.max(forced, this.readBy(one)) < RdbVersion.SetListpacks,
    );
    const needed = isAll && mayLose ? streamsVersion(databases) : RDB_VERSION_MIN;
    const versionOf = (replica: Replica) =>
      this.needsValkeyFormat(replica, forced)
        ? RdbVersion.Valkey
        : Math.max(forced, this.readBy(replica), Math.min(needed, this.triedOn(replica)));
    // Replicas share a snapshot if this is equal.
    const held = (replica: Replica) =>
      versionOf(replica) === RdbVersion.Valkey ? -1 : Math.min(needed, versionOf(replica));
    const isNarrow = this.readsNarrow(waiting[0]!);
    const group = waiting.filter(
      (replica) => held(replica) === held(waiting[0]!) && this.readsNarrow(replica) === isNarrow,
    );
    const version = group.reduce((least, one) => Math.min(least, versionOf(one)), Infinity);
    const format = {
      version,
      isLossy: version < needed,
      isNarrow,
      onAmbiguous: this.warningFor(group),
    };
    for (const replica of group) this.note(replica, format, forced);
    return { format, group };
  }

  /** Whether a replica may share a snapshot that was started for others. */
  suits(replica: Replica, { isLossy, isNarrow, version }: SyncFormat): boolean {
    if (isLossy || isNarrow !== this.readsNarrow(replica)) return false;
    return version <= Math.max(this.readBy(replica), this.triedOn(replica));
  }

  /** The replica has disconnected. */
  forget(replica: Replica): void {
    const { failures } = this;
    if (replica.hasAcknowledged) failures.delete(replica.name);
    else if (this.onTrial.has(replica)) {
      if (failures.size >= REMEMBERED_MAX) failures.clear();
      failures.set(replica.name, (failures.get(replica.name) ?? 0) + 1);
    }
  }

  private note(replica: Replica, { isLossy, version }: SyncFormat, forced: number): void {
    if (version === RdbVersion.Valkey) return;
    const { capabilities, name } = replica;
    const known = this.readBy(replica);
    if (replica.version === '') {
      if (version > Math.max(known, forced) && replica.acknowledges && !replica.rdbOnly)
        this.onTrial.add(replica);
    } else if (version > known && !capabilities.respd) {
      this.rdb.log.warning(
        `Replica ${name} (version ${replica.version}) cannot load this dataset, which needs RDB version ` +
          `${version}. It will keep retrying until it is upgraded.`,
      );
    }
    if (!isLossy) return;
    const advice =
      replica.version === '' ? ' If it is Redis 7.2 or newer, set rdb-version 11.' : '';
    this.rdb.log.warning(
      `Replica ${name} will receive incomplete data. ${streamLossText(version)}.${advice}`,
    );
  }

  /** The form of backlens in streams (formats/rdb/backlen.ts). Redis's handshake does not tell it. */
  private readsNarrow({ capabilities, version }: Replica): boolean {
    const { config, keyspace } = this.rdb;
    if (keyspace.databases.some((db) => db.content.hasHadStreams)) {
      if (capabilities.respd) return false;
      if (version.startsWith('9.1.')) return true;
    }
    return config.values['rdb-stream-backlen'] === 'narrow';
  }

  /** Warns once that the form of backlens is a guess, if it is. */
  private warningFor(group: readonly Replica[]): () => void {
    const names = group.filter(({ version }) => version === '').map(({ name }) => name);
    return () => {
      for (const name of names.splice(0)) {
        this.rdb.log.warning(
          `A stream has a string of a length that Redis versions encode differently. Replica ${name} ` +
            'needs rdb-stream-backlen narrow if it is Redis 8.8, and wide if it is older.',
        );
      }
    };
  }

  private needsValkeyFormat(replica: Replica, forced: number): boolean {
    if (replica.version !== '') return replica.isValkey9 && forced === RdbVersion.FieldExpiry;
    return this.rdb.config.values['rdb-version'] === '80' && forced <= RdbVersion.FieldExpiry;
  }

  /** The newest of Redis's versions that the replica is known to read. */
  private readBy({ version }: Replica): number {
    if (version === '') return this.configured ?? RDB_VERSION_MIN;
    const [major = 0, minor = 0] = version.split('.').map(Number);
    if (major > 7 || (major === 7 && minor >= 2)) return RdbVersion.SetListpacks;
    return major === 7 ? RdbVersion.Listpacks : RDB_VERSION_MIN;
  }

  /**
   * The newest version to try for the sake of stream metadata, without knowing that the replica
   * reads it.
   */
  private triedOn({ acknowledges, name, rdbOnly, version }: Replica): number {
    if (version !== '' || this.configured !== undefined) return RDB_VERSION_MIN;
    if (rdbOnly || !acknowledges) return RdbVersion.SetListpacks;
    return (this.failures.get(name) ?? 0) < ATTEMPTS ? RdbVersion.Listpacks : RDB_VERSION_MIN;
  }

  private get configured(): number | undefined {
    const version = this.rdb.config.values['rdb-version'];
    if (version === '80') return RdbVersion.SetListpacks;
    return version === 'auto' ? undefined : Number(version);
  }
}
