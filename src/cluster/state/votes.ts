/** A master's vote: one in each epoch, for a replica whose master has failed. */
import { type Header, MessageFlag, NodeFlag } from '../bus/packet.js';
import type { Claims } from './claims.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import type { ClusterView } from './view.js';

/** In node timeouts: for so long a replica that got a vote may have won, and its siblings get none. */
const VOTE_LIFE = 2;

export class Votes {
  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
    private readonly claims: Claims,
  ) {}

  /** A replica asks for this node's vote. */
  requested(candidate: ClusterNode, request: Header, link: BusLink): void {
    const { view } = this;
    if (!view.myself.isVoter) return;
    const refusal = this.refusal(candidate, request, link);
    if (refusal !== undefined) {
      view.log('warning', `Failover auth denied to ${candidate}: ${refusal}`);
      return;
    }
    view.lastVoteEpoch = view.currentEpoch;
    // A vote that a crash would take back could be given twice.
    if (!view.save()) {
      view.log('warning', `No vote for ${candidate}: the file of nodes can't be written`);
      return;
    }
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
      return 'another replica of its master has just got a vote';
    const [taken] = this.claims.newerThan(request.configEpoch, request.slots);
    if (taken === undefined) return undefined;
    const owner = taken.owner!;
    // It may have missed its master's last epoch, and would ask in vain for ever.
    this.messages.update(link, owner);
    return `slot ${taken.from} epoch (${owner.configEpoch}) > reqEpoch (${request.configEpoch})`;
  }

  private hasVotedForSibling(candidate: ClusterNode): boolean {
    const { nowMs, settings } = this.view;
    const { configEpoch, vote } = candidate.master!;
    if (vote === undefined || vote.candidate === candidate || vote.epoch < configEpoch)
      return false;
    return nowMs - vote.atMs < VOTE_LIFE * settings.nodeTimeoutMs;
  }
}
