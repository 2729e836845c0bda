/**
 * The master's side of `replica-refuse-empty-master`. It has lost a replica's data if
 * that data is not from this process, and one of these holds:
 *
 * - It started without keys, and without an AOF or a replication ID that would explain that.
 * - Its files have the replica's replication ID, and end before the replica's last write.
 * - Its RDB file is older than that write.
 *
 * With `restarted`, the replica names no write, so only the first case applies.
 *
 * With `auto`, the verdict LOST costs the replica only a save. So it is also the answer for any RDB file
 * that does not prove the opposite, and from a master that was promoted before it had ever synced. It is not
 * the answer for an AOF, whose last second any power failure takes. Only the first case leads to a failover.
 *
 * A server that a failover has sent here may rightly have other writes. For it, only the first case
 * counts, and only until some replica has synced.
 *
 * If the replica can be promoted, the master yields: it refuses writes, and a failover replaces it.
 * That discards what it has accepted since its start, so it yields only for the first `repl-timeout`.
 * With `auto`, it saves those writes before it follows its successor.
 */
import { LogThrottle } from '../../platform/log-throttle.js';
import type { ClientApi } from '../../server/api/client.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { ipOf } from '../../server/clients/peers.js';
import type { History } from '../history.js';
import {
  followsAnyway,
  type HistoryCheck,
  parseCheck,
  staysDetached,
  type Verdict,
} from '../history-check.js';
import type { Restart } from '../restart.js';
import type { Replicas } from './replicas.js';

/** An RDB file has its time in whole seconds, and a replica samples the time of a write. */
const FILE_TIME_STEP_MS = 2000;

const YIELDS = 'Writes are refused until a failover, for at most repl-timeout.';
const IS_FOLLOWED =
  'That replica will sync unless it is promoted. Its server log says whether it has saved its data.';
const IS_REFUSED =
  'If you have restored it on purpose, set replica-refuse-empty-master to no on that ' +
  'replica until it has synced, and then set it back. Otherwise follow "Promoting the ' +
  'replica" in docs/replication.md.';

export interface LostDataParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly history: History;
  readonly log: Log;
  readonly replicas: Replicas;
  readonly restart: Restart;
}

export class LostData {
  /** Whether it has started empty as a master, and has not synced with any server since. */
  isBlank = false;
  /** Whether it has asked to be replaced. Its successor lacks the writes since its start. */
  hasYielded = false;
  /** Undefined once the server has been a replica: its data then no longer comes from its start. */
  private start: { readonly atMs: number; readonly isEmpty: boolean } | undefined = undefined;
  /** Whether it was promoted without any data. */
  private isEmptySuccessor = false;
  /** The addresses of the replicas to which it yields. */
  private readonly successors = new Set<string>();
  private readonly throttle = new LogThrottle(() => this.parts.clock.monotonicNow());

  constructor(private readonly parts: LostDataParts) {}

  /** The server has loaded its files, and is a master. */
  begin(hasKeys: boolean): void {
    const { clock, restart } = this.parts;
    this.isBlank = !hasKeys && restart.position === undefined && restart.source !== 'aof';
    this.start = { atMs: clock.monotonicNow(), isEmpty: this.isBlank };
  }

  /** The server has synced with a master, or a replica is about to sync with it. */
  synced(): void {
    this.isBlank = false;
  }

  /** The server has become a replica. */
  end(): void {
    this.start = undefined;
    this.hasYielded = this.isEmptySuccessor = false;
  }

  /** The server is being promoted, and has neither keys nor a position. */
  promotedEmpty(): void {
    this.isEmptySuccessor = true;
  }

  /** Whether a replica has data that this master lacks, or none has been able to say so yet. */
  get mayLackData(): boolean {
    const { config } = this.parts;
    const mayBeReplaced = staysDetached(config) || (followsAnyway(config) && this.mayYield);
    return this.isYielding || (this.isBlank && mayBeReplaced);
  }

  get isYielding(): boolean {
    const { parts, successors } = this;
    if (successors.size === 0) return false;
    // A replica that syncs has been told to give up its data.
    for (const { client } of parts.replicas.all()) successors.delete(this.addressOf(client));
    if (!this.mayYield) successors.clear();
    return successors.size > 0;
  }

  /** REPLCONF check-history */
  check(client: ClientApi, text: string): Verdict {
    const check = parseCheck(text);
    if (check === undefined) return 'UNKNOWN';
    const verdict = this.judge(check);
    if (verdict !== 'LOST') return verdict;
    const { canBePromoted, follows } = check;
    const address = this.addressOf(client);
    const yields = canBePromoted && this.mayYield && (!follows || this.start!.isEmpty);
    this.hasYielded ||= yields;
    if (yields) this.successors.add(address);
    else this.successors.delete(address);
    const effect = this.isYielding ? YIELDS : follows ? IS_FOLLOWED : IS_REFUSED;
    if (this.throttle.allows(effect))
      this.parts.log.warning(
        `This master has started without data that replica ${address} keeps. ${effect}`,
      );
    // A replica that would follow waits for another's promotion instead.
    return yields || (follows && this.isYielding) ? 'YIELDING' : 'LOST';
  }

  private judge({ changeAgeMs, changeOffset, follows, id, isNew }: HistoryCheck): Verdict {
    const { clock, history, restart } = this.parts;
    const { position, source } = restart;
    if (history.ownIds.has(id)) return 'OK';
    if (this.start === undefined) return follows && this.isEmptySuccessor ? 'LOST' : 'OK';
    if (isNew) return this.isBlank ? 'LOST' : 'OK';
    if (follows && source === 'aof') return 'UNKNOWN';
    if (position?.id === id) return changeOffset > position.offset ? 'LOST' : 'OK';
    if (source === 'aof') return 'UNKNOWN';
    if (this.start.isEmpty || follows) return 'LOST';
    if (!source?.rdbMs || changeAgeMs === undefined) return 'UNKNOWN';
    return source.rdbMs + FILE_TIME_STEP_MS < clock.now() - changeAgeMs ? 'LOST' : 'UNKNOWN';
  }

  private get mayYield(): boolean {
    const { clock, config } = this.parts;
    if (this.start === undefined) return false;
    return clock.monotonicNow() - this.start.atMs < 1000 * config.values['repl-timeout'];
  }

  private addressOf(client: ClientApi): string {
    const { address, port } = this.parts.replicas.optionsOf(client);
    return `${address || ipOf(client.addr)}:${port}`;
  }
}
