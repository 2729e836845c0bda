/** Planted bugs that the simulation must detect. */
import type { Bug } from '../../scenario.js';
import type { Machine } from './machine.js';

export const stateBugs: Readonly<Record<string, Bug<Machine>>> = {
  /** A vote is sent before it is saved. */
  voteBeforeSave({ view }) {
    const { save } = view;
    let savedVote = view.lastVoteEpoch;
    view.save = () => {
      if (view.lastVoteEpoch === savedVote) return save.call(view);
      savedVote = view.lastVoteEpoch;
      view.changed(true);
      return true;
    };
  },

  /** A master votes for every candidate in an epoch. */
  votesTwice({ state, view }) {
    const { votes } = state['receiver']['parts'];
    const { requested } = votes;
    votes.requested = (...request) => {
      const { lastVoteEpoch } = view;
      view.lastVoteEpoch = 0;
      requested.apply(votes, request);
      view.lastVoteEpoch ||= lastVoteEpoch;
    };
  },

  /** One vote is enough. */
  noMajority({ view }) {
    Object.defineProperty(view, 'quorum', { value: 1 });
  },

  /** An epoch is used though it could not be saved. */
  unsavedEpoch({ view }) {
    const { save } = view;
    view.save = () => save.call(view) || true;
  },

  /** The last claim wins, whatever its epoch. */
  lastClaimWins({ view: { slots } }) {
    const { holdings } = slots;
    slots.holdings = (ranges) =>
      holdings.call(slots, ranges).map((each) => ({ ...each, isClaimed: false }));
  },

  /** A partitioned master keeps serving. */
  servesAlone({ state }) {
    state['health']['holdsForMajority'] = () => true;
  },

  /** A master trusts its stale view after a process pause. */
  trustsAfterSleep({ state }) {
    state['health'].awaitMajority = () => {};
  },

  /** Config epoch collisions are not resolved. */
  keepsCollision({ state }) {
    state['ties']['breakTie'] = () => {};
  },

  /** A master serves slots whose tie it cannot break. */
  servesDisputed({ view }) {
    view.isDisputed = () => false;
  },

  /** An UPDATE is answered by an UPDATE. */
  echoesUpdates({ state }) {
    const receiver = state['receiver'];
    const applyHeader = receiver['applyHeader'];
    receiver['applyHeader'] = (sender, { header }, link) =>
      applyHeader.call(receiver, sender, { type: 'mfstart', header }, link);
  },

  /** A failed election is not retried. */
  noSecondElection({ state }) {
    const election = state['election'];
    const plan = election['plan'];
    election['plan'] = () => {
      if (election['attempt'] === undefined) plan.call(election);
    };
  },

  /** Gossip brings a forgotten node back. */
  ignoresBans({ view }) {
    view.isBanned = () => false;
  },
};
