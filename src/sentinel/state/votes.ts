/** This Sentinel's vote: one for each master and epoch, and on the disk before anybody counts it. */
import type { Address } from './addresses.js';
import { type Group, NOBODY, type Vote } from './group.js';
import type { SentinelView } from './view.js';

/** The answer to SENTINEL IS-MASTER-DOWN-BY-ADDR. */
export interface Opinion extends Vote {
  readonly isSdown: boolean;
}

/** So that those who have voted for the same leader don't all try at once when it has failed. */
const SPREAD_MS = 1000;
const NO_VOTE: Vote = { leader: NOBODY, epoch: 0 };

export class Votes {
  constructor(private readonly view: SentinelView) {}

  /** Another Sentinel asks. @param wanted its leader is NOBODY if it wants no vote */
  answer(master: Address, wanted: Vote, reply: (opinion: Opinion) => void): void {
    const { view } = this;
    const group = [...view.groups.values()].find((each) =>
      view.addresses.areSame(each.master.address, master),
    );
    const isSdown = group?.master.isSdown === true && !view.tilt.isOn;
    if (group === undefined || wanted.leader === NOBODY) {
      reply({ isSdown, ...NO_VOTE });
      return;
    }
    view.raiseEpoch(wanted.epoch);
    view.electionEpoch = Math.max(view.electionEpoch, wanted.epoch);
    if (this.isFree(group, wanted.epoch)) this.cast(group, wanted);
    this.whenSaved(group, (vote) => reply({ isSdown, ...vote }));
  }

  /** Whether it may still vote in this epoch. A leader at work helps no second one to begin. */
  isFree({ configEpoch, failover, vote }: Group, epoch: number): boolean {
    const isLeading = failover !== undefined && failover.state !== 'wait_start';
    return epoch > vote.epoch && epoch > configEpoch && !isLeading;
  }

  cast(group: Group, vote: Vote): void {
    const { view } = this;
    group.vote = vote;
    group.attemptMs = view.nowMs + view.outside.random() * SPREAD_MS;
    view.announce('warning', '+vote-for-leader', `${vote.leader} ${vote.epoch}`, group);
  }

  /** @param then told the present vote once a crash can't take it back; or none, if it can't be saved */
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
