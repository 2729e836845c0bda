/**
 * The FAILOVER command: this master and one of its replicas swap roles without losing writes.
 *
 *     no-failover ──FAILOVER──> waiting-for-sync ──replica caught up──> failover-in-progress ──┐
 *          ^                          │ writes are paused         this server is a replica,    │
 *          ├──── ABORT, or timeout ───┘                           and sends PSYNC … FAILOVER   │
 *          ├──── the target refuses: this server becomes a master again ───────────────────────┤
 *          └──── the target accepts: paused writers are redirected or get READONLY ────────────┘
 *
 * The target is promoted by the PSYNC of this server, which is already a replica by then. So there
 * are never two masters at once.
 * Source: `failoverCommand` and `updateFailoverStatus` in Redis 7.2's replication.c.
 */

import { invariant } from '../platform/invariant.js';
import { ReplyError } from '../resp/reply-error.js';
import type { Clock } from '../server/api/clock.js';
import type { Log } from '../server/api/log.js';
import type { PausesApi } from '../server/api/pauses.js';
import type {
  FailoverApi,
  FailoverOptions,
  FailoverState,
} from '../server/api/replication/failover.js';
import type { MasterAddress } from '../server/api/replication/replication.js';
import type { History } from './history.js';
import type { Replica } from './master/replica.js';
import type { Replicas } from './master/replicas.js';

const NONE = new ReplyError('ERR No failover in progress.');
const ALREADY = new ReplyError('ERR FAILOVER already in progress.');
const IS_REPLICA = new ReplyError('ERR FAILOVER is not valid when server is a replica.');
const NO_REPLICAS = new ReplyError('ERR FAILOVER requires connected replicas.');
const NOT_FORCED = new ReplyError(
  'ERR FAILOVER with force option requires both a timeout and target HOST and IP.',
);
const NO_TARGET = new ReplyError('ERR FAILOVER target HOST and PORT is not a replica.');
const NOT_ONLINE = new ReplyError('ERR FAILOVER target replica is not online.');
const NOT_A_MEMBER = new ReplyError(
  'ERR FAILOVER target is not a member of the synchronous group.',
);
const NO_MEMBERS = new ReplyError(
  'ERR FAILOVER requires a connected member of the synchronous group.',
);

export interface FailoverParts {
  readonly clock: Clock;
  readonly history: History;
  readonly log: Log;
  readonly pauses: PausesApi;
  readonly replicas: Replicas;
  isReplica(): boolean;
  /** False for a replica outside this master's synchronous group. */
  mayLead(replica: Replica): boolean;
  /** Whether a group's master has replies that it could no longer send as a replica. */
  holdsOutput(): boolean;
  /** `follow` makes this server a replica of `master`; `lead` makes it a master again. */
  follow(master: MasterAddress): void;
  lead(): void;
}

export class Failover implements FailoverApi {
  state: FailoverState = 'no-failover';
  private target: MasterAddress | undefined = undefined;
  private isForced = false;
  /** The timeout, in monotonic time. */
  private untilMs = Number.POSITIVE_INFINITY;
  /** The replication offset that the target must reach. */
  private wanted = 0;

  constructor(private readonly parts: FailoverParts) {}

  begin({ isForced, target, timeoutMs }: FailoverOptions): void {
    const { clock, history, isReplica, log, mayLead, pauses, replicas } = this.parts;
    if (this.state !== 'no-failover') throw ALREADY;
    if (isReplica()) throw IS_REPLICA;
    if (replicas.count === 0) throw NO_REPLICAS;
    if (isForced && (timeoutMs === undefined || target === undefined)) throw NOT_FORCED;
    if (target !== undefined) this.checkTarget(target);
    else if (![...replicas.all()].some(mayLead)) throw NO_MEMBERS;
    log.notice(`FAILOVER requested to ${nameOf(target)}.`);
    this.target = target;
    this.isForced = isForced;
    this.untilMs = clock.monotonicNow() + (timeoutMs ?? Number.POSITIVE_INFINITY);
    this.wanted = history.offset;
    this.state = 'waiting-for-sync';
    replicas.askForAcks();
    pauses.set('failover', { waits: 'writes' });
  }

  private checkTarget(target: MasterAddress): void {
    const replica = this.find(target);
    if (replica === undefined) throw NO_TARGET;
    if (replica.state !== 'online') throw NOT_ONLINE;
    if (!this.parts.mayLead(replica)) throw NOT_A_MEMBER;
  }

  private find({ host, port }: MasterAddress): Replica | undefined {
    const name = host.toLowerCase();
    for (const replica of this.parts.replicas.all()) {
      const { ip, port: itsPort } = replica.facts;
      if (itsPort === port && ip.toLowerCase() === name) return replica;
    }
    return undefined;
  }

  abort(): void {
    if (this.state === 'no-failover') throw NONE;
    this.giveUp('Failover manually aborted');
  }

  private giveUp(why: string): void {
    const { lead, log } = this.parts;
    log.notice(`FAILOVER to ${nameOf(this.target)} aborted: ${why}`);
    if (this.state === 'failover-in-progress') lead();
    this.end();
  }

  private end(): void {
    this.state = 'no-failover';
    this.parts.pauses.end('failover');
  }

  /**
   * Checks whether a replica has caught up or the timeout has passed. Must be called often in
   * `waiting-for-sync`.
   */
  check(): void {
    if (this.state !== 'waiting-for-sync') return;
    const { clock, log } = this.parts;
    const { target } = this;
    const ready = this.parts.holdsOutput() ? undefined : this.findReady();
    if (ready !== undefined) {
      log.notice(`Failover target ${nameOf(ready)} is synced, failing over.`);
      this.handOver(ready);
      return;
    }
    if (clock.monotonicNow() < this.untilMs) return;
    if (!this.isForced || target === undefined) {
      this.giveUp('Replica never caught up before timeout');
      return;
    }
    log.notice(`FAILOVER to ${nameOf(target)} time out exceeded, failing over.`);
    this.handOver(target);
  }

  /** The target if it has caught up; without a target, the first replica that has. */
  private findReady(): MasterAddress | undefined {
    const { mayLead, replicas } = this.parts;
    const candidates = this.target === undefined ? replicas.all() : [this.find(this.target)];
    for (const replica of candidates) {
      if (replica === undefined || !replica.acknowledges || !replica.has(this.wanted)) continue;
      const { ip, port, state } = replica.facts;
      if (state === 'online' && port !== 0 && mayLead(replica)) return { host: ip, port };
    }
    return undefined;
  }

  private handOver(target: MasterAddress): void {
    invariant(
      this.parts.pauses.isPaused('writes'),
      'writes are paused while FAILOVER swaps the roles',
    );
    this.target = target;
    this.state = 'failover-in-progress';
    this.parts.follow(target);
  }

  /** Handles the target's reply to PSYNC … FAILOVER. */
  answered(isAccepted: boolean): void {
    if (this.state !== 'failover-in-progress') return;
    if (isAccepted) this.end();
    else this.giveUp('Failover target rejected psync request');
  }
}

function nameOf(target: MasterAddress | undefined): string {
  return target === undefined ? 'any replica' : `${target.host}:${target.port}`;
}
