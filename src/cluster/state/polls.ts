/**
 * A poll sends a PING to each of some masters, and waits until a majority has answered that very PING.
 * These have then applied this node's epochs and claim, and have corrected the claim if it was stale.
 * PONGs carry no sequence number, but a link has one for each PING, in order.
 */
import { type Header, MessageFlag } from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import type { ClusterView } from './view.js';
import { hasPendingVote } from './votes.js';

export class Poll {
  private readonly asked = new Map<ClusterNode, { link: BusLink; pings: number }>();
  private readonly answered = new Set<ClusterNode>();

  /** @param others the nodes whose claims are relayed, and corrected, too */
  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
    private readonly others: readonly ClusterNode[],
  ) {}

  /** Asks those whose answer is neither in nor on its way. */
  ask(voters: readonly ClusterNode[]): void {
    const { answered, asked, messages } = this;
    for (const voter of voters) {
      const { link } = voter;
      if (!link?.isOpen || answered.has(voter)) continue;
      if (asked.get(voter)?.link === link && voter.pingSentMs !== 0) continue;
      for (const other of this.others)
        if (other !== voter && (other.isMaster || voter.isRespd)) messages.update(link, other);
      messages.ping(link, 'ping');
      if (asked.get(voter)?.link !== link)
        asked.set(voter, { link, pings: messages.pingsOn(link) });
    }
  }

  /** @param pongs how many the link has brought, including this one */
  hear(sender: ClusterNode, header: Header, link: BusLink, pongs: number): void {
    const question = this.asked.get(sender);
    if (question?.link !== link) return;
    if (header.isRespd && header.messageFlags & MessageFlag.VotePending) this.asked.delete(sender);
    else if (pongs >= question.pings) this.answered.add(sender);
  }

  hasMajorityOf(voters: readonly ClusterNode[]): boolean {
    const { answered, others, view } = this;
    const agrees = ![view.myself, ...others].some((node) => hasPendingVote(view, node));
    const ayes = voters.filter((voter) => (voter === view.myself ? agrees : answered.has(voter)));
    return 2 * ayes.length > voters.length || voters.length === 0;
  }
}
