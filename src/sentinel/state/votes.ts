/**
 * The voter's side of the leader election (election.ts has the overview). A Sentinel votes at most
 * once per master and epoch, for the first candidate that asks. The vote is saved before it is
 * counted or sent.
 *
 * Redis: `sentinelVoteLeader`. Unlike Redis 7.2, respd also votes in an epoch below its current
 * one, which another master's election may have raised. It does not vote while it leads a failover
 * of that master, or if it cannot save the vote.
 */

import { invariant } from '../../platform/invariant.js';
import type { Address } from './addresses.js';
import { type Group, NO_LEADER, type Vote } from './group.js';
import type { SentinelView } from './view.js';

/** The reply to SENTINEL IS-MASTER-DOWN-BY-ADDR. */
export interface Opinion extends Vote {
  readonly isSdown: boolean;
}

/** Jitter, so that the voters do not all start a failover at once if their leader fails. */
const SPREAD_MS = 1000;
const NO_VOTE: Vote = { leader: NO_LEADER, epoch: 0 };

export class Votes {
  constructor(private readonly view: SentinelView) {}

  /**
   * Handles IS-MASTER-DOWN-BY-ADDR. @param wanted the requested vote; its leader is NO_LEADER for a
   * plain SDOWN query
   */
  answer(master: Address, wanted: Vote, reply: (opinion: Opinion) => void): void {
    const { view } = this;
    const group = [...view.groups.values()].find((each) =>
      view.addresses.areSame(each.master.address, master),
    );
    const isSdown = group?.master.isSdown === true && !view.tilt.isOn;
    if (group === undefined || wanted.leader === NO_LEADER) {
      reply({ isSdown, ...NO_VOTE });
      return;
    }
    view.raiseEpoch(wanted.epoch);
    view.electionEpoch = Math.max(view.electionEpoch, wanted.epoch);
    if (this.isFree(group, wanted.epoch)) this.cast(group, wanted);
    this.whenSaved(group, (vote) => reply({ isSdown, ...vote }));
  }

  /**
   * Whether this Sentinel may still vote in `epoch`. An active leader does not help to elect a
   * second one.
   */
  isFree({ configEpoch, failover, vote }: Group, epoch: number): boolean {
    const isLeading = failover !== undefined && failover.state !== 'wait_start';
    return epoch > vote.epoch && epoch > configEpoch && !isLeading;
  }

  cast(group: Group, vote: Vote): void {
    const { view } = this;
    invariant(vote.epoch > group.vote.epoch, 'a Sentinel votes once per master and epoch');
    group.vote = vote;
    group.attemptMs = view.nowMs + view.outside.random() * SPREAD_MS;
    view.announce('warning', '+vote-for-leader', `${vote.leader} ${vote.epoch}`, group);
  }

  /** @param then receives the current vote once it is on disk, or NO_VOTE if the save fails */
  whenSaved(group: Group, then: (vote: Vote) => void): void {
    const { vote } = group;
    if (vote === group.savedVote) {
      then(vote);
      return;
    }
    this.view.save((isSaved) => {
      if (isSaved) group.savedVote = vote;
      then(isSaved ? vote : NO_VOTE);
    });
  }
}
