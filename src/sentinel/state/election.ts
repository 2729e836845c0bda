/**
 * ODOWN and the leader election. While a master is SDOWN, this Sentinel polls the others with
 * SENTINEL IS-MASTER-DOWN-BY-ADDR. When `quorum` Sentinels, itself included, see SDOWN, the master
 * is ODOWN and a failover starts. The Sentinel takes an epoch, votes for itself, and sends the same
 * command with its ID to request votes. The leader needs both `quorum` votes and a majority of all
 * known Sentinels.
 *
 *     SDOWN ─ quorum agrees ─> ODOWN ─> request votes in epoch E ─> enough votes ─> leader (failovers.ts)
 *             `check`                   `beginRound` ^      │       `outcome`
 *                                                    └──────┘ split vote: new epoch after 0.5 to 2 s
 *
 * In Redis, `check` is `sentinelCheckObjectivelyDown`, `ask` is
 * `sentinelAskMasterStateToOtherSentinels`, and `outcome` is `sentinelGetLeader` with
 * `sentinelFailoverWaitStart`. Differences from Redis 7.2:
 * - A round requests and counts votes in its own epoch only. Redis uses the current epoch, which
 *   all masters share, so when several fail at once it can lose votes or elect two leaders.
 * - Masters that fail together share an epoch (`takeEpoch`).
 * - A split vote is retried as shown. Redis waits for twice `failover-timeout`.
 * - Peers that do not see SDOWN yet are polled five times as often at first.
 *
 * Source: "SDOWN and ODOWN failure state" and "Configuration epochs" in the Redis Sentinel
 * documentation.
 */
import { type Failover, type Group, NO_LEADER, type Peer, type Vote } from './group.js';
import type { Links } from './links.js';
import type { Answer } from './outside.js';
import { isSentinelId, parseCount } from './settings.js';
import type { SentinelView } from './view.js';
import type { Votes } from './votes.js';

/** A peer's SDOWN answer expires after this many ask periods. */
const ANSWER_PERIODS = 5;
/**
 * Peers detect a failure up to a ping period later. Shortly after SDOWN, they are polled this many
 * times as often.
 */
const HURRY = 5;
const RETRY_MIN_MS = 500;
const RETRY_SPREAD_MS = 1500;

export class Election {
  /** Called when a vote arrives, or this Sentinel's own vote has been saved. */
  onVote: (group: Group) => void = () => {};

  constructor(
    private readonly view: SentinelView,
    private readonly links: Links,
    private readonly votes: Votes,
  ) {}

  /** Called on each tick outside TILT. Polls the peers, and sets or clears ODOWN. */
  check(group: Group): void {
    const { view } = this;
    const { nowMs, periods } = view;
    const { failover, master, options } = group;
    const isElecting = failover?.state === 'wait_start';
    const isEarly = nowMs - master.sdownSinceMs < 2 * periods['ping-period'];
    let agreeing = 1;
    for (const peer of group.peers) {
      if (nowMs - peer.answeredMs > ANSWER_PERIODS * periods['ask-period']) peer.saysDown = false;
      if (peer.saysDown) agreeing++;
      const periodMs = periods['ask-period'] / (isEarly && !peer.saysDown ? HURRY : 1);
      if ((master.isSdown || isElecting) && nowMs - peer.askedMs > periodMs) this.ask(peer);
    }
    const isAgreed = master.isSdown && agreeing >= options.quorum;
    if (isAgreed === (group.odownSinceMs !== 0)) return;
    group.odownSinceMs = isAgreed ? nowMs : 0;
    if (isAgreed) view.event('warning', '+odown', master, `#quorum ${agreeing}/${options.quorum}`);
    else view.event('warning', '-odown', master);
  }

  /**
   * Picks the failover's epoch. Masters that fail together share the current epoch, unless it is
   * known only from hello messages: it may then belong to a forced failover.
   */
  takeEpoch(group: Group, failover: Failover): void {
    const { view } = this;
    const { currentEpoch, electionEpoch } = view;
    const isForced = failover.cause === 'forced';
    const isShared =
      !isForced && electionEpoch === currentEpoch && this.votes.isFree(group, currentEpoch);
    failover.epoch = isShared ? currentEpoch : currentEpoch + 1;
    view.raiseEpoch(failover.epoch);
    if (!isForced) view.electionEpoch = failover.epoch;
  }

  beginRound(group: Group, failover: Failover): void {
    failover.retryMs = 0;
    this.votes.cast(group, { leader: this.view.myId, epoch: failover.epoch });
    this.votes.whenSaved(group, () => this.onVote(group));
    for (const peer of group.peers) this.ask(peer);
  }

  /** Evaluates the election, and starts the next round after a split vote. */
  outcome(group: Group, failover: Failover): 'won' | 'lost' | 'open' {
    const { nowMs, outside, periods } = this.view;
    const { options, peers, savedVote, vote } = group;
    // This Sentinel has since voted for another leader, and must not compete with it.
    if (vote.epoch > failover.epoch) return 'lost';
    if (savedVote === vote && (failover.cause === 'forced' || this.isElected(group, vote)))
      return 'won';
    if (
      nowMs - failover.startMs >
      Math.min(periods['election-timeout'], options['failover-timeout'])
    )
      return 'lost';
    const isRival = (other?: Vote) =>
      other !== undefined && other.epoch >= vote.epoch && other.leader !== vote.leader;
    if (peers.some((peer) => isRival(peer.vote) && this.isElected(group, peer.vote!)))
      return 'lost';
    const present = peers.filter(({ isWorking }) => isWorking);
    if (present.length + 1 < this.needed(group) || savedVote !== vote) return 'open';
    if (present.some(({ answeredEpoch }) => answeredEpoch < failover.epoch)) return 'open';
    failover.retryMs ||= nowMs + RETRY_MIN_MS + outside.random() * RETRY_SPREAD_MS;
    if (nowMs < failover.retryMs) return 'open';
    if (failover.cause === 'odown' && group.odownSinceMs === 0) return 'lost';
    this.takeEpoch(group, failover);
    this.beginRound(group, failover);
    return 'open';
  }

  needed({ majority, options }: Group): number {
    return Math.max(majority, options.quorum);
  }

  private isElected(group: Group, { epoch, leader }: Vote): boolean {
    const cast = [group.savedVote, ...group.peers.map(({ vote }) => vote)];
    const count = cast.filter((vote) => vote?.epoch === epoch && vote.leader === leader).length;
    return count >= this.needed(group);
  }

  private ask(peer: Peer): void {
    const { links, view } = this;
    if (!links.canSend(peer)) return;
    const { failover, master } = peer.group;
    const wantsVote = failover?.state === 'wait_start' && failover.cause !== 'forced';
    const epoch = wantsVote ? failover.epoch : view.currentEpoch;
    const question = [
      ...view.words(master.address),
      String(epoch),
      wantsVote ? view.myId : NO_LEADER,
    ];
    peer.askedMs = view.nowMs;
    links.send(peer, ['SENTINEL', 'is-master-down-by-addr', ...question], (answer) => {
      if (master.isDropped || peer.isDropped || !Array.isArray(answer)) return;
      this.answered(peer, answer);
      if (!wantsVote) return;
      peer.answeredEpoch = epoch;
      this.onVote(peer.group);
    });
  }

  private answered(peer: Peer, [isSdown, leader, votedEpoch]: Answer[]): void {
    const { view } = this;
    peer.answeredMs = view.nowMs;
    peer.saysDown = isSdown === 1;
    const epoch = parseCount(String(votedEpoch));
    if (typeof leader !== 'string' || !isSentinelId(leader) || epoch === undefined) return;
    if (peer.vote?.epoch !== epoch)
      view.outside.log('notice', `${peer.runId} voted for ${leader} ${epoch}`);
    peer.vote = { leader, epoch };
    view.raiseEpoch(epoch);
  }
}
