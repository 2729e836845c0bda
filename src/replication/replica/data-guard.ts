/**
 * The replica's side of `replica-refuse-empty-master`. With `yes` it refuses an empty snapshot. With
 * `restarted` or `history` it first asks its master (../history-check.ts), and does not sync with one
 * that has lost its data. With `history`, a master that cannot tell is treated as with `yes`. With
 * `restarted`, such a master is followed, and a warning says so.
 */
import type { Call } from '../../server/api/call.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { HELLO_CHANNEL } from '../../server/api/replication/replication.js';
import { checksHistory, formatCheck, parseVerdict, type Verdict } from '../history-check.js';
import type { LostData } from '../master/lost-data.js';
import type { StreamApplier } from './apply.js';

/** The replica asks again every second, unless the master is unreachable. */
const YIELD_VALIDITY_MS = 5000;
/** No file of the master can lack it. */
const NO_WRITE = { changeOffset: 0, changeAgeMs: undefined };
const UNPROTECTED =
  "'replica-refuse-empty-master restarted' cannot protect this replica, because its master is not respd " +
  '0.8.0 or later. If that master restarts empty, this replica loses its data too. Use the value yes ' +
  'while it has this master.';

/**
 * The master is the one that the data came from, its successor by a failover, or another server. In
 * the last case, replacing the data is what was asked for. It is also assumed after a start, because
 * files prove neither where their data came from nor that it is current.
 */
export type MasterKind = 'same' | 'successor' | 'other';

export interface DataGuardParts {
  readonly applier: StreamApplier;
  readonly call: Call;
  readonly clock: Clock;
  readonly config: Config;
  readonly log: Log;
  readonly lostData: Pick<LostData, 'isBlank' | 'synced'>;
  /** Expired keys do not count. */
  hasKeys(): boolean;
  /** Whether a cluster would elect this replica if its master yielded. */
  isElectable(): boolean;
  /** Whether the rules of a synchronous group decide whose data wins. */
  isSuperseded(): boolean;
}

interface Moment {
  readonly offset: number;
  readonly atMs: number;
}

export class DataGuard {
  private master: MasterKind = 'other';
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

  constructor(private readonly parts: DataGuardParts) {}

  /** Whether the master has lost data that this replica has. */
  get keepsData(): boolean {
    return (this.verdict === 'LOST' || this.verdict === 'YIELDING') && this.isOn;
  }

  /** Whether the master continues without this replica, so that any that follows it has newer data. */
  get isLeftBehind(): boolean {
    return this.hasBeenLeft && this.keepsData;
  }

  get isMasterYielding(): boolean {
    if (this.verdict !== 'YIELDING' || !this.isOn) return false;
    return this.parts.clock.monotonicNow() - this.verdictMs < YIELD_VALIDITY_MS;
  }

  get refusesEmptySnapshot(): boolean {
    const { config, hasKeys, isSuperseded } = this.parts;
    if (isSuperseded()) return false;
    if (config.values['replica-refuse-empty-master'] === true) return hasKeys();
    return this.usesHistory && this.master === 'same' && this.verdict !== 'OK' && this.isOn;
  }

  /** Whether this replica has started empty and has not synced, so that it must not be promoted. */
  get lacksData(): boolean {
    const { applier, config, hasKeys, isSuperseded, lostData } = this.parts;
    if (isSuperseded()) return false;
    return (
      checksHistory(config) && (lostData.isBlank || (applier.position === undefined && !hasKeys()))
    );
  }

  private get usesHistory(): boolean {
    return this.parts.config.values['replica-refuse-empty-master'] === 'history';
  }

  private get isOn(): boolean {
    const { config, hasKeys, isSuperseded, lostData } = this.parts;
    if (isSuperseded()) return false;
    return checksHistory(config) && this.master !== 'other' && !lostData.isBlank && hasKeys();
  }

  /** The server has been promoted, or given another master. */
  leftMaster(next: MasterKind, wasReplica = true): void {
    if (this.master !== 'other' || !wasReplica) this.master = next;
    if (!wasReplica) this.change = this.origin = undefined;
    this.hasBeenLeft = false;
    this.verdict = 'UNKNOWN';
  }

  /** The link is about to come up. */
  synced(isFull: boolean): void {
    this.parts.lostData.synced();
    this.master = 'same';
    this.hasBeenLeft = false;
    this.verdict = 'UNKNOWN';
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
    const { applier, clock } = this.parts;
    if (!this.isOn || applier.position === undefined) return undefined;
    this.sample();
    const { canBePromoted, origin } = this;
    // A file's time is weak evidence. It may cause a failover, but must not detach the replica.
    const change = this.change ?? (canBePromoted ? origin : undefined);
    const write = {
      changeOffset: (change ?? origin)?.offset ?? 0,
      changeAgeMs: change && Math.round(clock.monotonicNow() - change.atMs),
    };
    return formatCheck({
      id: applier.position.id,
      ...(this.usesHistory ? write : NO_WRITE),
      canBePromoted,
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

  /** Takes the master's reply. @returns whether to sync with it */
  accepts(line: string): boolean {
    const verdict = parseVerdict(line);
    // After one more restart, the master has files again and can no longer tell.
    this.verdict = verdict === 'UNKNOWN' && this.keepsData ? 'LOST' : verdict;
    this.hasBeenLeft ||= this.verdict === 'LOST';
    this.verdictMs = this.parts.clock.monotonicNow();
    return !this.keepsData;
  }

  private get canBePromoted(): boolean {
    const { call, config, isElectable } = this.parts;
    const { values } = config;
    if (values['cluster-enabled']) return isElectable();
    const hasSentinels = call.server.pubsub.topics('channel').get(HELLO_CHANNEL) !== undefined;
    return hasSentinels && values['replica-priority'] !== 0;
  }
}
