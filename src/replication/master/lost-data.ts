/**
 * The master's side of `replica-refuse-empty-master restarted` and `history`. It has lost a replica's data if
 * that data is not from this process, and one of these holds:
 *
 * - It started without keys, and without an AOF or a replication ID that would explain that.
 * - Its files have the replica's replication ID, and end before the replica's last write.
 * - Its RDB file is older than that write.
 *
 * With `restarted`, the replica names no write, so only the first case applies.
 *
 * A server that a failover has sent here may rightly have other writes. For it, only the first case
 * counts, and only until some replica has synced.
 *
 * If the replica can be promoted, the master yields: it refuses writes, and a failover replaces it.
 * That discards what it has accepted since its start, so it yields only for the first `repl-timeout`.
 */
import { LogThrottle } from '../../platform/log-throttle.js';
import type { ClientApi } from '../../server/api/client.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { ipOf } from '../../server/clients/peers.js';
import type { History } from '../history.js';
import { checksHistory, type HistoryCheck, parseCheck, type Verdict } from '../history-check.js';
import type { Restart } from '../restart.js';
import type { Replicas } from './replicas.js';

/** An RDB file has its time in whole seconds, and a replica samples the time of a write. */
const FILE_TIME_STEP_MS = 2000;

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
  /** Undefined once the server has been a replica: its data then no longer comes from its start. */
  private start: { readonly atMs: number; readonly isEmpty: boolean } | undefined = undefined;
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
  }

  /** Whether a replica has data that this master lacks, or none has been able to say so yet. */
  get mayLackData(): boolean {
    return this.isYielding || (checksHistory(this.parts.config) && this.isBlank);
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
    const verdict = check === undefined ? 'UNKNOWN' : this.judge(check);
    if (verdict !== 'LOST') return verdict;
    const address = this.addressOf(client);
    const yields = check!.canBePromoted && this.mayYield;
    if (yields) this.successors.add(address);
    else this.successors.delete(address);
    const effect = this.isYielding
      ? 'Writes are refused until a failover, for at most repl-timeout.'
      : 'If you have restored it on purpose, set replica-refuse-empty-master to no on that ' +
        'replica until it has synced, and then set it back. Otherwise follow "Promoting the ' +
        'replica" in docs/replication.md.';
    if (this.throttle.allows(effect))
      this.parts.log.warning(
        `This master has started without data that replica ${address} keeps. ${effect}`,
      );
    return yields ? 'YIELDING' : 'LOST';
  }

  private judge({ changeAgeMs, changeOffset, id, isNew }: HistoryCheck): Verdict {
    const { clock, history, restart } = this.parts;
    const { position, source } = restart;
    if (this.start === undefined || history.ownIds.has(id)) return 'OK';
    if (isNew) return this.isBlank ? 'LOST' : 'OK';
    if (position?.id === id) return changeOffset > position.offset ? 'LOST' : 'OK';
    if (source === 'aof') return 'UNKNOWN';
    if (this.start.isEmpty) return 'LOST';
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
