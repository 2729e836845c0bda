/**
 * The replica's side of `replica-refuse-empty-master`. Except with `yes` and `no`, it first asks its master
 * (../history-check.ts) whether that has lost its data.
 *
 *     value       the master yields   it has lost data   it cannot tell, and sends no keys
 *     auto        wait                save, then sync    save, then sync; also with under half of the keys
 *     restarted   wait                refuse             sync; a warning says so
 *     history     wait                refuse             refuse
 *     yes                                                refuse, whatever the master
 */
import type { Database } from '../../keyspace/database.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { BeforeSyncSave } from '../../persistence/rdb/before-sync.js';
import type { Call } from '../../server/api/call.js';
import type { ClientApi } from '../../server/api/client.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { HELLO_CHANNEL, OWN_SENTINEL_PREFIX } from '../../server/api/replication/replication.js';
import {
  followsAnyway,
  formatCheck,
  parseVerdict,
  staysDetached,
  type Verdict,
} from '../history-check.js';
import type { LostData } from '../master/lost-data.js';
import type { StreamApplier } from './apply.js';

/** The replica asks again every second, unless the master is unreachable. */
const YIELD_VALIDITY_MS = 5000;
/** No file of the master can lack it. */
const NO_WRITE = { changeOffset: 0, changeAgeMs: undefined };
const UNPROTECTED =
  "'replica-refuse-empty-master restarted' cannot protect this replica, because its master is not respd. " +
  'If that master restarts empty, this replica loses its data too. Use the value auto ' +
  'while it has this master.';
const LOST_DATA =
  'Refusing to sync with a master that has restarted without the data of this replica. If you ' +
  'have restored the master on purpose, discard this data with CONFIG SET ' +
  'replica-refuse-empty-master no, and set it back after the sync. Otherwise follow ' +
  '"Promoting the replica" in docs/replication.md.';
const EMPTY_MASTER =
  'Refusing a full sync from an empty master, which would delete all keys here. To allow it, ' +
  'CONFIG SET replica-refuse-empty-master no, and set it back after the sync.';
const AWAITS_FAILOVER =
  'The master has restarted without data, so this replica waits for a failover, for at most repl-timeout.';
const SAVES_FIRST = 'The full sync waits until the present data has been saved.';

/**
 * The master is the one that the data came from, its successor by a failover, or another server. In
 * the last case, replacing the data is what was asked for. After a start it is unknown, because files
 * prove neither where their data came from nor that it is current. Such data is worth a save, and no more.
 */
export type MasterKind = 'same' | 'successor' | 'other' | 'unknown';

export interface DataGuardParts {
  readonly applier: StreamApplier;
  readonly beforeSync: Pick<BeforeSyncSave, 'cancel' | 'isPending' | 'request'>;
  readonly call: Call;
  readonly clock: Clock;
  readonly config: Config;
  readonly keyspace: Pick<Keyspace, 'databases'>;
  readonly log: Log;
  readonly lostData: Pick<LostData, 'isBlank' | 'synced'>;
  /** Expired keys do not count. */
  hasKeys(): boolean;
  /** Whether a cluster would elect this replica if its master yielded. */
  isElectable(): boolean;
  /** Whether the rules of a synchronous group decide whose data wins. */
  isSuperseded(): boolean;
}

export type DatabaseSize = Pick<Database, 'index' | 'size'>;

interface Moment {
  readonly offset: number;
  readonly atMs: number;
}

export class DataGuard {
  private master: MasterKind = 'unknown';
  private verdict: Verdict = 'UNKNOWN';
  private verdictMs = 0;
  /** Whether a verdict has been LOST since the last sync. A later restart does not undo that. */
  private hasBeenLeft = false;
  /** The last write from the master, as sampled by the cron. PINGs raise the offset too. */
  private change: Moment | undefined = undefined;
  /** When sampling began. Until a write is seen, the last one may have come just before. */
  private origin: Moment | undefined = undefined;
  private isSampling = false;
  private hasWarned = false;
  /** Whether the data has been offered to `beforeSync` since the last sync. */
  private hasRequestedSave = false;

  constructor(private readonly parts: DataGuardParts) {}

  /** Whether the master has lost data that this replica has. */
  get keepsData(): boolean {
    const isRefused = this.verdict === 'LOST' && staysDetached(this.parts.config);
    return (isRefused || this.verdict === 'YIELDING') && this.isOn;
  }

  /** Whether the link must wait for the save of the present data. */
  get isSaving(): boolean {
    return this.parts.beforeSync.isPending;
  }

  /** Whether the master continues without this replica, so that any that follows it has newer data. */
  get isLeftBehind(): boolean {
    return this.hasBeenLeft && this.keepsData;
  }

  get isMasterYielding(): boolean {
    if (this.verdict !== 'YIELDING' || !this.isOn) return false;
    return this.parts.clock.monotonicNow() - this.verdictMs < YIELD_VALIDITY_MS;
  }

  /**
   * Why a snapshot that has arrived must not be loaded now.
   * @param hasSameHistory whether it has the replication ID of the present data
   * @param firstDatabase may read the snapshot. It returns undefined for one without keys.
   */
  snapshotRefusal(
    hasSameHistory: boolean,
    firstDatabase: () => DatabaseSize | undefined,
  ): string | undefined {
    const { config, hasKeys, isSuperseded } = this.parts;
    if (isSuperseded()) return undefined;
    const isDoubtful = this.verdict !== 'OK' && this.isOn;
    if (followsAnyway(config)) {
      if (!isDoubtful || hasSameHistory || this.hasRequestedSave) return undefined;
      return this.lacksMostKeys(firstDatabase()) ? this.saveFirst() : undefined;
    }
    const refuses =
      config.values['replica-refuse-empty-master'] === true
        ? hasKeys()
        : this.usesHistory && this.master === 'same' && isDoubtful;
    return refuses && firstDatabase() === undefined ? EMPTY_MASTER : undefined;
  }

  /** Clients write to a master that has restarted empty, so its snapshot usually has a few keys. */
  private lacksMostKeys(first: DatabaseSize | undefined): boolean {
    if (first === undefined) return true;
    const replaced = this.parts.keyspace.databases.slice(0, first.index + 1);
    return replaced.reduce((sum, { size }) => sum + size, 0) > 2 * first.size;
  }

  /** This server has started empty as a master, and a failover has replaced it. Its successor lacks its writes. */
  saveOwnWrites(): void {
    if (followsAnyway(this.parts.config) && this.parts.hasKeys()) this.saveFirst();
  }

  /** @returns the reason to put the sync off, unless there is nothing to wait for */
  private saveFirst(): string | undefined {
    if (!this.hasRequestedSave) this.parts.beforeSync.request();
    this.hasRequestedSave = true;
    return this.isSaving ? SAVES_FIRST : undefined;
  }

  /** Whether this replica has started empty and has not synced, so that it must not be promoted. */
  get lacksData(): boolean {
    const { applier, config, hasKeys, isSuperseded, lostData } = this.parts;
    if (isSuperseded()) return false;
    return (
      staysDetached(config) && (lostData.isBlank || (applier.position === undefined && !hasKeys()))
    );
  }

  private get usesHistory(): boolean {
    return this.parts.config.values['replica-refuse-empty-master'] === 'history';
  }

  private get isOn(): boolean {
    const { config, hasKeys, isSuperseded, lostData } = this.parts;
    if (isSuperseded()) return false;
    const asks = followsAnyway(config) || (staysDetached(config) && this.master !== 'unknown');
    return asks && this.master !== 'other' && !lostData.isBlank && hasKeys();
  }

  /** The server has been promoted, or given another master. */
  leftMaster(next: MasterKind, wasReplica = true): void {
    const hasSynced = this.master === 'same' || this.master === 'successor';
    if (hasSynced || !wasReplica || next === 'other') this.master = next;
    if (!wasReplica) this.change = this.origin = undefined;
    this.forgetVerdict();
  }

  private forgetVerdict(): void {
    this.parts.beforeSync.cancel();
    this.hasRequestedSave = this.hasBeenLeft = false;
    this.verdict = 'UNKNOWN';
  }

  /** The link is about to come up. */
  synced(isFull: boolean): void {
    this.parts.lostData.synced();
    this.master = 'same';
    this.forgetVerdict();
    this.parts.applier.hasWritten = false;
    this.isSampling = true;
    if (isFull) this.change = this.origin = undefined;
  }

  /** Called on each run of the server cron. */
  sample(): void {
    const { applier } = this.parts;
    if (!this.isSampling) return;
    this.origin ??= this.now;
    if (applier.hasWritten) this.change = this.now;
    applier.hasWritten = false;
    this.isSampling = applier.master !== undefined || applier.hasLeftover;
  }

  private get now(): Moment {
    const { applier, clock } = this.parts;
    return { offset: applier.position?.offset ?? 0, atMs: clock.monotonicNow() };
  }

  /** The argument of REPLCONF check-history, if it is to be sent. */
  question(): string | undefined {
    const { applier, clock, config } = this.parts;
    if (!this.isOn || applier.position === undefined) return undefined;
    this.sample();
    const { canBePromoted, origin } = this;
    const follows = followsAnyway(config);
    // A file's time is weak evidence. It may cause a failover, but must not detach the replica.
    const change = this.change ?? (canBePromoted ? origin : undefined);
    const write = {
      changeOffset: (change ?? origin)?.offset ?? (follows ? applier.position.offset : 0),
      changeAgeMs: change && Math.round(clock.monotonicNow() - change.atMs),
    };
    return formatCheck({
      id: applier.position.id,
      ...(this.usesHistory || follows ? write : NO_WRITE),
      canBePromoted,
      follows,
      isNew: this.master === 'successor',
    });
  }

  /** Whether to find out that the master knows REPLCONF check-history, even without a question. */
  get needsSupport(): boolean {
    return (
      this.parts.config.values['replica-refuse-empty-master'] === 'restarted' && !this.hasWarned
    );
  }

  /** The master does not know REPLCONF check-history. */
  unsupported(): void {
    if (!this.needsSupport) return;
    this.hasWarned = true;
    this.parts.log.warning(UNPROTECTED);
  }

  /** Takes the master's reply. @returns the reason not to sync with it now, if there is one */
  refusal(line: string): string | undefined {
    const verdict = parseVerdict(line);
    // After one more restart, the master has files again and can no longer tell.
    this.verdict = verdict === 'UNKNOWN' && this.keepsData ? 'LOST' : verdict;
    this.hasBeenLeft ||= this.verdict === 'LOST';
    this.verdictMs = this.parts.clock.monotonicNow();
    if (!followsAnyway(this.parts.config)) return this.keepsData ? LOST_DATA : undefined;
    if (this.keepsData) return AWAITS_FAILOVER;
    return this.verdict === 'LOST' ? this.saveFirst() : undefined;
  }

  private get canBePromoted(): boolean {
    const { call, config, isElectable } = this.parts;
    const { values } = config;
    if (this.master === 'unknown') return false;
    if (values['cluster-enabled']) return isElectable();
    const sentinels = call.server.pubsub.topics('channel').get(HELLO_CHANNEL)?.subscribers.keys();
    // Redis's Sentinels do not replace a master that yields, so it would refuse writes in vain.
    const counts = ({ name }: ClientApi) =>
      staysDetached(config) || name.startsWith(OWN_SENTINEL_PREFIX);
    return values['replica-priority'] !== 0 && [...(sentinels ?? [])].some(counts);
  }
}
