/**
 * The failover election, on the masters' side (election.ts has the overview). A master with slots
 * votes at most once per epoch, for a replica whose master is FAIL and whose slot configuration is
 * current.
 *
 * Redis: `clusterSendFailoverAuthIfNeeded`. Redis 7.2 refuses every second vote about the same
 * master for 2 node timeouts. respd refuses it only to a different replica, and not in a manual
 * failover. It also answers a stale request with an UPDATE.
 */

import { invariant } from '../../platform/invariant.js';
import { type Header, MessageFlag, NodeFlag } from '../bus/packet.js';
import type { Claims } from './claims.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import { electionMs } from './election.js';
import type { Messages } from './messages.js';
import type { ClusterView } from './view.js';

/**
 * In node timeouts: how long a replica that got a vote may still win. Its siblings get no vote
 * during that time.
 */
const VOTE_LIFE = 2;

/** Whether this node has voted for a replica of `master` that may have won, or may still win. */
export function hasPendingVote({ nowMs, settings }: ClusterView, master: ClusterNode): boolean {
  const { vote } = master;
  if (vote?.candidate.master !== master) return false;
  return nowMs - vote.atMs <= electionMs(settings.nodeTimeoutMs);
}

export class Votes {
  /** The links whose next PONG reports a pending vote. */
  private readonly doubted = new WeakSet<BusLink>();

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
    private readonly claims: Claims,
  ) {}

  /** An UPDATE about `master` has arrived, which may be part of a poll (polls.ts). */
  polledAbout(master: ClusterNode, link: BusLink): void {
    if (hasPendingVote(this.view, master)) this.doubted.add(link);
  }

  /** The message flags for the PONG that answers a PING. */
  pongFlags(sender: ClusterNode | undefined, link: BusLink): number {
    if (!sender?.isRespd) return 0;
    const { view } = this;
    const isPending =
      this.doubted.delete(link) ||
      hasPendingVote(view, sender) ||
      hasPendingVote(view, view.myself);
    return isPending ? MessageFlag.VotePending : 0;
  }

  /** Handles a FAILOVER_AUTH_REQUEST. */
  requested(candidate: ClusterNode, request: Header, link: BusLink): void {
    const { view } = this;
    if (!view.myself.isVoter) return;
    const refusal = this.refusal(candidate, request, link);
    if (refusal !== undefined) {
      view.log('warning', `Failover auth denied to ${candidate}: ${refusal}`);
      return;
    }
    invariant(
      request.currentEpoch === view.currentEpoch && view.currentEpoch > view.lastVoteEpoch,
      'a master votes only in the current epoch, and only once',
    );
    view.lastVoteEpoch = view.currentEpoch;
    // Save first: a vote that is forgotten in a crash could be given twice.
    if (!view.save()) {
      view.log('warning', `Cannot vote for ${candidate}: the cluster config file can't be written`);
      return;
    }
    invariant(view.isSaved, 'a vote is saved before it is sent');
    candidate.master!.vote = { candidate, atMs: view.nowMs, epoch: request.configEpoch };
    this.messages.plain(link, 'auth-ack');
    view.log('notice', `Failover auth granted to ${candidate} for epoch ${view.currentEpoch}`);
  }

  private refusal(candidate: ClusterNode, request: Header, link: BusLink): string | undefined {
    const { currentEpoch, lastVoteEpoch } = this.view;
    if (request.currentEpoch < currentEpoch) {
      return `reqEpoch (${request.currentEpoch}) < curEpoch(${currentEpoch})`;
    }
    if (lastVoteEpoch >= currentEpoch) return `already voted for epoch ${currentEpoch}`;
    if (candidate.isMaster) return 'it is a master node';
    if (candidate.master === undefined) return "I don't know its master";
    const isForced = (request.messageFlags & MessageFlag.ForceVote) !== 0;
    if (!candidate.master.is(NodeFlag.Fail) && !isForced) return 'its master is up';
    if (!isForced && this.hasVotedForSibling(candidate))
      return 'another replica of its master has recently received a vote';
    const [taken] = this.claims.newerThan(request.configEpoch, request.slots);
    if (taken === undefined)
      return isForced ? undefined : this.unknownImport(candidate.master, request, link);
    const owner = taken.owner!;
    // The candidate may have missed its master's latest epoch, and would otherwise be refused
    // forever.
    this.messages.update(link, owner);
    return `slot ${taken.from} epoch (${owner.configEpoch}) > reqEpoch (${request.configEpoch})`;
  }

  /** The candidate may have learned the claim from a node that does not relay imports. */
  private unknownImport(
    master: ClusterNode,
    { lastImport }: Header,
    link: BusLink,
  ): string | undefined {
    if (lastImport === undefined || lastImport.epoch >= master.lastImport.epoch) return undefined;
    this.messages.update(link, master);
    return `it does not know of its master's slot import in epoch ${master.lastImport.epoch}`;
  }

  private hasVotedForSibling(candidate: ClusterNode): boolean {
    const { nowMs, settings } = this.view;
    const { configEpoch, vote } = candidate.master!;
    if (vote === undefined || vote.candidate === candidate || vote.epoch < configEpoch)
      return false;
    return nowMs - vote.atMs < VOTE_LIFE * settings.nodeTimeoutMs;
  }
}
