/**
 * The failover election, on the replica's side (votes.ts has the masters' side). A replica of a
 * FAIL master increments currentEpoch and requests votes. With votes from a majority of the masters
 * that have slots, it takes its master's slots, and the election's epoch becomes its config epoch.
 *
 *     master is FAIL ─> delay by rank ─> FAILOVER_AUTH_REQUEST ─> quorum of ACKs ─> promote, broadcast PONG
 *                       `plan`           `begin`                  `voted`           `win`
 *
 * Each master votes once per epoch, so simultaneous elections split the votes. The delay orders the
 * candidates: the replica with the greatest replication offset goes first. An attempt expires after
 * 2 node timeouts (at least 2 s), and is retried after twice that time.
 *
 * `check` is Redis's `clusterHandleSlaveFailover`, and `Roles.replaceMaster` is
 * `clusterFailoverReplaceYourMaster`. Differences from Redis 7.2:
 * - The base delay scales with the node timeout, and a replica that is known to be the best has
 *   none. Redis always waits 500 to 1000 ms.
 * - Equal offsets are ranked by node ID, and shards whose masters fail together by the master's ID.
 *   A shard starts as soon as those before it have a new master.
 * - An attempt that can no longer succeed is restarted at once (`isLost`), and one whose votes may
 *   have gone to another shard after a short wait (`isHindered`).
 * - The candidate repeats the FAIL message before it requests votes.
 * - A replica that has missed an atomic slot import holds no election (last-import.ts).
 * - If nodes.conf cannot be saved, the election is postponed. Redis exits.
 *
 * Source: "Replica election and promotion" in the Redis Cluster specification.
 */

import { invariant } from '../../platform/invariant.js';
import { LogThrottle } from '../../platform/log-throttle.js';
import { type Header, NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import { isRankFinal, replicaRank, shardsBefore } from './election-order.js';
import { hasMissedImport, MISSED_IMPORT } from './last-import.js';
import type { ManualFailover } from './manual-failover.js';
import type { Messages } from './messages.js';
import type { Roles } from './roles.js';
import type { ClusterView } from './view.js';

/** An attempt expires after DURATION node timeouts, but not before MIN_DURATION_MS. */
const DURATION = 2;
const MIN_DURATION_MS = 2000;
/**
 * The base delay is the node timeout / DELAY_SHARE, at most MAX_DELAY_MS. Random jitter adds up to
 * as much again.
 */
const DELAY_SHARE = 30;
const MAX_DELAY_MS = 500;
/** Additional delay for each replica, and each shard, that ranks before this one. */
const REPLICA_TURN_MS = 1000;
const SHARD_TURN_MS = 500;
/** How long the first attempt waits for late votes. It doubles with each retry. */
const LATE_VOTES_MS = 100;
const REPEAT_LOG_MS = 10_000;

/** How long a candidate counts votes. */
export function electionMs(nodeTimeoutMs: number): number {
  return Math.max(DURATION * nodeTimeoutMs, MIN_DURATION_MS);
}

function hasFreshData({ facts, nowMs, settings }: ClusterView, isMasterYielding: boolean): boolean {
  const { nodeTimeoutMs, replicaPingPeriodMs, validityFactor } = settings;
  if (validityFactor === 0) return true;
  if (!facts.hasMastersData) return false;
  // A former master has never had a link. Its data is still better than none.
  if (facts.masterSeenMs === undefined) return isMasterYielding;
  const ageMs = nowMs - facts.masterSeenMs - nodeTimeoutMs;
  return ageMs <= replicaPingPeriodMs + nodeTimeoutMs * validityFactor;
}

/** Whether this replica would hold an election if its master yielded. */
export function canReplaceYielding(view: ClusterView): boolean {
  const { myself, settings } = view;
  return myself.master?.isVoter === true && !settings.neverFailsOver && hasFreshData(view, true);
}

/**
 * Whether a missed import keeps this replica from an automatic failover. A master that yields has
 * lost the imported keys too, and a validity factor of 0 means "always fail over".
 */
export function isHeldByImport(view: ClusterView): boolean {
  const { facts, settings } = view;
  return settings.validityFactor !== 0 && !facts.isMasterYielding && hasMissedImport(view);
}

function turnsOf(rank: number, shards: number): number {
  return rank * REPLICA_TURN_MS + shards * SHARD_TURN_MS;
}

interface Attempt {
  /** When to request votes. */
  startMs: number;
  /** When the turns of the replicas and shards before this one begin. */
  turnsMs: number;
  rank: number;
  shards: number;
  /** The number of hindered attempts just before this one. */
  readonly retries: number;
  /** The election's epoch; 0 until votes are requested. */
  epoch: number;
  /** The master's config epoch, import epoch and slot count as sent in the request. */
  masterEpoch: number;
  importEpoch: number;
  slotCount: number;
  readonly voters: Set<ClusterNode>;
}

export class Election {
  private attempt: Attempt | undefined = undefined;
  /** The greatest epoch of another shard's request for votes, and the time of a sibling's last. */
  private rivalEpoch = 0;
  private siblingMs = Number.NEGATIVE_INFINITY;
  private readonly throttle = new LogThrottle(() => this.view.nowMs, REPEAT_LOG_MS);

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
    private readonly roles: Roles,
    private readonly manual: ManualFailover,
  ) {}

  /** Abandons the current attempt. */
  reset(): void {
    this.attempt = undefined;
  }

  /** Counts a FAILOVER_AUTH_ACK. */
  voted(voter: ClusterNode, { currentEpoch }: Header): void {
    const { attempt } = this;
    if (attempt === undefined || attempt.epoch === 0) return;
    if (voter.isVoter && currentEpoch >= attempt.epoch) attempt.voters.add(voter);
  }

  /** Another replica has requested votes. */
  heardRequest(candidate: ClusterNode, { currentEpoch }: Header): void {
    if (candidate.master === this.view.shardMaster) this.siblingMs = this.view.nowMs;
    else this.rivalEpoch = Math.max(this.rivalEpoch, currentEpoch);
  }

  /** Advances the election as far as possible. Called after every input. */
  check(): void {
    const { view } = this;
    const isManual = this.manual.canStart;
    if (!this.isNeeded(isManual)) {
      this.throttle.reset();
      this.reset();
      return;
    }
    if (!isManual && isHeldByImport(view)) {
      this.explain(MISSED_IMPORT.join(' '));
      return;
    }
    if (!isManual && !hasFreshData(view, view.facts.isMasterYielding === true)) {
      this.explain(
        'Disconnected from master for longer than allowed. ' +
          "Please check the 'cluster-replica-validity-factor' configuration option.",
      );
      return;
    }
    if (view.facts.isHeldByScript) {
      this.explain('A script is running, and writes from the master are waiting for it.');
      return;
    }
    const durationMs = electionMs(view.settings.nodeTimeoutMs);
    const ageMs = this.attempt === undefined ? Infinity : view.nowMs - this.attempt.startMs;
    if (ageMs > 2 * durationMs || this.isLost(this.attempt!)) this.plan();
    else if (this.isHindered(this.attempt!)) this.plan(this.attempt!.retries + 1);
    const attempt = this.attempt!;
    if (attempt.epoch === 0 && !this.manual.isPending) this.adjust(attempt);
    if (view.nowMs < attempt.startMs) {
      this.explain('Waiting the delay before I can start a new failover.');
      return;
    }
    if (view.nowMs - attempt.startMs > durationMs) {
      this.explain('Failover attempt expired.');
      return;
    }
    if (attempt.epoch === 0) this.begin(attempt);
    else if (attempt.voters.size >= view.quorum) this.win(attempt);
    else this.explain('Waiting for votes, but majority still not reached.');
  }

  /**
   * Whether this is a replica of a master with slots, and that master is FAIL or yields, or a
   * manual failover is ready.
   */
  private isNeeded(isManual: boolean): boolean {
    const { facts, myself, settings } = this.view;
    const { master } = myself;
    if (myself.isMaster || master === undefined || master.slotCount === 0) return false;
    const isUnfit = master.is(NodeFlag.Fail) || facts.isMasterYielding === true;
    return isManual || (isUnfit && !settings.neverFailsOver);
  }

  /**
   * Whether the attempt cannot succeed: its request was stale, or another node has taken its epoch.
   */
  private isLost({ epoch, importEpoch, masterEpoch, slotCount, voters }: Attempt): boolean {
    const { all, shardMaster } = this.view;
    if (epoch === 0) return false;
    // A voter has been replaced. Its vote and its successor's would count one shard twice.
    for (const voter of voters) if (!voter.isVoter) return true;
    if (shardMaster.configEpoch > masterEpoch || shardMaster.slotCount > slotCount) return true;
    if (shardMaster.lastImport.epoch > importEpoch) return true;
    return all.some((node) => node.configEpoch === epoch);
  }

  /**
   * Whether a new attempt may get the votes that this one lacks. A refusal is silent, but has a cause:
   * the epoch is no longer the only current one, or the voters were out of reach.
   */
  private isHindered({ epoch, retries, startMs, voters }: Attempt): boolean {
    const { currentEpoch, minorityMs, nowMs, quorum, settings } = this.view;
    if (epoch === 0 || voters.size >= quorum) return false;
    if (currentEpoch === epoch && this.rivalEpoch < epoch && minorityMs < startMs) return false;
    if (nowMs - startMs < LATE_VOTES_MS * 2 ** retries) return false;
    // Siblings that have split the votes must both let them expire.
    if (startMs - this.siblingMs < electionMs(settings.nodeTimeoutMs)) return false;
    // Redis does not vote for the same shard again so soon.
    return this.view.voters.filter((node) => node.isRespd && node.isWorking).length >= quorum;
  }

  private plan(retries = 0): void {
    const { facts, nowMs } = this.view;
    const { isPending } = this.manual;
    const rank = isPending ? 0 : replicaRank(this.view);
    const shards = isPending ? 0 : shardsBefore(this.view);
    const baseMs = isPending ? 0 : this.baseDelay(rank + shards === 0);
    const delayMs = baseMs + turnsOf(rank, shards);
    this.attempt = {
      startMs: nowMs + delayMs,
      turnsMs: nowMs + baseMs,
      rank,
      shards,
      retries,
      epoch: 0,
      masterEpoch: 0,
      importEpoch: 0,
      slotCount: 0,
      voters: new Set(),
    };
    this.view.log(
      'warning',
      `Start of election delayed for ${delayMs} milliseconds (rank #${rank}, offset ${facts.offset}).`,
    );
    if (delayMs === 0) return;
    const { master } = this.view.myself;
    this.messages.pongAll((node) => node.master === master);
  }

  private baseDelay(isFirst: boolean): number {
    const { facts, minorityMs, nowMs, settings } = this.view;
    // An operator who restores the majority with TAKEOVER needs Redis's delay for the other shards.
    if (nowMs - minorityMs < MAX_DELAY_MS) return MAX_DELAY_MS;
    if (isFirst && isRankFinal(this.view)) return 0;
    const base = Math.min(settings.nodeTimeoutMs / DELAY_SHARE, MAX_DELAY_MS);
    return Math.round(base + facts.random() * base);
  }

  /** Ranks again: shards may have been repaired, and other replicas may have reported greater offsets. */
  private adjust(attempt: Attempt): void {
    const rank = Math.max(replicaRank(this.view), attempt.rank);
    const shards = shardsBefore(this.view);
    if (shards < attempt.shards) attempt.turnsMs = Math.max(attempt.turnsMs, this.view.nowMs);
    attempt.shards = shards;
    attempt.startMs = attempt.turnsMs + turnsOf(rank, shards);
    if (rank === attempt.rank) return;
    const addedMs = (rank - attempt.rank) * REPLICA_TURN_MS;
    attempt.rank = rank;
    this.view.log(
      'warning',
      `Replica rank updated to #${rank}, added ${addedMs} milliseconds of delay.`,
    );
  }

  private begin(attempt: Attempt): void {
    const { view } = this;
    view.currentEpoch++;
    if (!view.save()) {
      view.currentEpoch--;
      this.postpone(attempt);
      return;
    }
    invariant(view.isSaved, "an election's epoch is saved before votes are requested");
    const { shardMaster } = view;
    attempt.startMs = view.nowMs;
    attempt.epoch = view.currentEpoch;
    attempt.masterEpoch = shardMaster.configEpoch;
    attempt.importEpoch = shardMaster.lastImport.epoch;
    attempt.slotCount = shardMaster.slotCount;
    view.log('warning', `Starting a failover election for epoch ${attempt.epoch}.`);
    // A master that has missed the FAIL message would refuse to vote.
    if (this.hasJustFailed(shardMaster)) this.messages.fail(shardMaster);
    this.messages.requestVotes(this.manual.isPending || view.facts.isMasterYielding === true);
  }

  /** A FAIL message may have waited in a socket during a stall, so this node's own PING must agree. */
  private hasJustFailed(master: ClusterNode): boolean {
    const { nowMs, settings } = this.view;
    const isSilent =
      master.pingSentMs !== 0 && nowMs - master.pingSentMs > settings.nodeTimeoutMs / 4;
    const isNews = nowMs - master.failedMs < settings.nodeTimeoutMs;
    return master.is(NodeFlag.Fail) && master.failedWithSlots && isNews && isSilent;
  }

  private win(attempt: Attempt): void {
    const votes = this.view.voters.filter((node) => attempt.voters.has(node));
    invariant(2 * votes.length > this.view.size, 'an election is won by a majority of the masters');
    if (!this.roles.replaceMaster(attempt.epoch)) {
      this.postpone(attempt);
      return;
    }
    this.view.log('warning', "Failover election won: I'm the new master.");
    this.view.log('warning', `configEpoch set to ${attempt.epoch} after successful failover`);
  }

  /** After a failed save: requests votes again later, once the next replica has had its chance. */
  private postpone(attempt: Attempt): void {
    attempt.startMs = this.view.nowMs + REPLICA_TURN_MS;
    attempt.turnsMs = attempt.startMs - turnsOf(attempt.rank, attempt.shards);
    attempt.epoch = 0;
    attempt.voters.clear();
    this.explain("The cluster config file can't be written.");
  }

  /**
   * Logs why the failover cannot proceed, and throttles repeats (Redis: `clusterLogCantFailover`).
   */
  private explain(reason: string): void {
    if (!this.throttle.allows(reason)) return;
    this.view.log('warning', `Currently unable to failover: ${reason}`);
  }
}
