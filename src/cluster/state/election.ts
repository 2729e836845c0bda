/**
 * A replica's way to its master's place, once that has failed: masters vote, and who has most of their votes
 * takes the slots under a new epoch.
 *
 * Replicas of one master take turns, the one with most data first. So do shards whose masters fail together:
 * each master has one vote in an epoch, and elections at the same time would take them from each other.
 */
import { type Header, NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { ManualFailover } from './manual-failover.js';
import type { Messages } from './messages.js';
import type { Roles } from './roles.js';
import type { ClusterView } from './view.js';

/** An election lasts for so many node timeouts, or at least for so long. */
const DURATION = 2;
const MIN_DURATION_MS = 2000;
/** Its delay: so much of the node timeout, at most so long, and the same again by chance. */
const DELAY_SHARE = 30;
const MAX_DELAY_MS = 500;
/** … and so much for each replica, and each shard, that goes first. */
const REPLICA_TURN_MS = 1000;
const SHARD_TURN_MS = 500;
const REPEAT_LOG_MS = 10_000;

interface Attempt {
  /** When votes are asked for. */
  startMs: number;
  rank: number;
  /** 0: they were not asked for yet. */
  epoch: number;
  /** What the request has named: the master's epoch, and so many slots. */
  masterEpoch: number;
  slotCount: number;
  readonly voters: Set<ClusterNode>;
}

export class Election {
  private attempt: Attempt | undefined = undefined;
  private reason = '';
  private reasonMs = 0;

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
    private readonly roles: Roles,
    private readonly manual: ManualFailover,
  ) {}

  /** What was begun is void. */
  reset(): void {
    this.attempt = undefined;
  }

  /** A master has voted for this node. */
  voted(voter: ClusterNode, { currentEpoch }: Header): void {
    const { attempt } = this;
    if (attempt === undefined || attempt.epoch === 0) return;
    if (voter.isVoter && currentEpoch >= attempt.epoch) attempt.voters.add(voter);
  }

  /** Goes on, as far as that is possible. */
  check(): void {
    const { view } = this;
    const isManual = this.manual.canStart;
    if (!this.isCalledFor(isManual)) {
      this.reason = '';
      this.reset();
      return;
    }
    if (!isManual && !this.hasFreshData()) {
      this.explain(
        'Disconnected from master for longer than allowed. ' +
          "Please check the 'cluster-replica-validity-factor' configuration option.",
      );
      return;
    }
    const durationMs = Math.max(DURATION * view.settings.nodeTimeoutMs, MIN_DURATION_MS);
    const ageMs = this.attempt === undefined ? Infinity : view.nowMs - this.attempt.startMs;
    if (ageMs > 2 * durationMs || this.isLost(this.attempt!)) this.plan();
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

  /** Whether this is a replica whose master's slots nobody serves, or that an admin has chosen. */
  private isCalledFor(isManual: boolean): boolean {
    const { myself, settings } = this.view;
    const { master } = myself;
    if (myself.isMaster || master === undefined || master.slotCount === 0) return false;
    return isManual || (master.is(NodeFlag.Fail) && !settings.neverFailsOver);
  }

  /** Whether it is of no use to wait: the request was outdated, or its epoch is another's. */
  private isLost({ epoch, masterEpoch, slotCount, voters }: Attempt): boolean {
    const { all, shardMaster } = this.view;
    if (epoch === 0) return false;
    // A master that was replaced and its successor would be two votes of one shard.
    for (const voter of voters) if (!voter.isVoter) return true;
    if (shardMaster.configEpoch > masterEpoch || shardMaster.slotCount > slotCount) return true;
    return all.some((node) => node.configEpoch === epoch);
  }

  private hasFreshData(): boolean {
    const { facts, nowMs, settings } = this.view;
    const { nodeTimeoutMs, replicaPingPeriodMs, validityFactor } = settings;
    if (validityFactor === 0) return true;
    if (!facts.hasMastersData || facts.masterSeenMs === undefined) return false;
    const ageMs = nowMs - facts.masterSeenMs - nodeTimeoutMs;
    return ageMs <= replicaPingPeriodMs + nodeTimeoutMs * validityFactor;
  }

  private plan(): void {
    const { facts, nowMs } = this.view;
    const { isPending } = this.manual;
    const rank = isPending ? 0 : this.rank();
    const delayMs = isPending ? 0 : this.delay(rank);
    this.attempt = {
      startMs: nowMs + delayMs,
      rank,
      epoch: 0,
      masterEpoch: 0,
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

  private delay(rank: number): number {
    const { facts, settings } = this.view;
    const turns = rank * REPLICA_TURN_MS + this.shardsBefore() * SHARD_TURN_MS;
    if (turns === 0 && this.isSurelyBest()) return 0;
    const base = Math.min(settings.nodeTimeoutMs / DELAY_SHARE, MAX_DELAY_MS);
    return Math.round(base + facts.random() * base + turns);
  }

  /** How many replicas of the master should go first: they have more data, or as much and a smaller id. */
  private rank(): number {
    const { facts, myself } = this.view;
    let rank = 0;
    for (const other of myself.master!.replicas) {
      if (other === myself || other.is(NodeFlag.NoFailover)) continue;
      if (other.offset > facts.offset) rank++;
      else if (other.offset === facts.offset && other.isWorking && other.id < myself.id) rank++;
    }
    return rank;
  }

  /** How many shards go first, of those whose masters have failed and that have somebody to elect. */
  private shardsBefore(): number {
    const { myself, nodes } = this.view;
    let count = 0;
    for (const node of nodes.values()) {
      if (node === myself.master || !node.isVoter || !node.is(NodeFlag.Fail)) continue;
      if (node.workingReplicas > 0 && node.id < myself.master!.id) count++;
    }
    return count;
  }

  /** Whether all others have said how far they are since the master fell silent. */
  private isSurelyBest(): boolean {
    const { shardMaster, myself, settings } = this.view;
    const silentSinceMs = shardMaster.failedMs - settings.nodeTimeoutMs / 2;
    for (const other of myself.master!.replicas) {
      if (other === myself || other.is(NodeFlag.NoFailover | NodeFlag.Fail)) continue;
      if (other.offsetMs <= silentSinceMs) return false;
    }
    return true;
  }

  /** Others may have told of more data meanwhile. */
  private adjust(attempt: Attempt): void {
    const rank = this.rank();
    if (rank <= attempt.rank) return;
    const addedMs = (rank - attempt.rank) * REPLICA_TURN_MS;
    attempt.startMs += addedMs;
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
    const { shardMaster } = view;
    attempt.epoch = view.currentEpoch;
    attempt.masterEpoch = shardMaster.configEpoch;
    attempt.slotCount = shardMaster.slotCount;
    view.log('warning', `Starting a failover election for epoch ${attempt.epoch}.`);
    // Who has not heard yet that the master has failed would refuse its vote.
    const isNews = view.nowMs - shardMaster.failedMs < view.settings.nodeTimeoutMs;
    if (shardMaster.is(NodeFlag.Fail) && shardMaster.failedWithSlots && isNews)
      this.messages.fail(shardMaster);
    this.messages.requestVotes(this.manual.isPending);
  }

  private win(attempt: Attempt): void {
    if (!this.roles.replaceMaster(attempt.epoch)) {
      this.postpone(attempt);
      return;
    }
    this.view.log('warning', "Failover election won: I'm the new master.");
    this.view.log('warning', `configEpoch set to ${attempt.epoch} after successful failover`);
  }

  /** A save has failed: votes are asked for anew, after the next replica has had its turn. */
  private postpone(attempt: Attempt): void {
    attempt.startMs = this.view.nowMs + REPLICA_TURN_MS;
    attempt.epoch = 0;
    attempt.voters.clear();
    this.explain("The file of nodes can't be written.");
  }

  /** Says why it can't take over yet: once, and again after a while. */
  private explain(reason: string): void {
    const { nowMs } = this.view;
    if (reason === this.reason && nowMs - this.reasonMs < REPEAT_LOG_MS) return;
    this.reason = reason;
    this.reasonMs = nowMs;
    this.view.log('warning', `Currently unable to failover: ${reason}`);
  }
}
