/**
 * How a master gets a new config epoch without an election. docs/epochs-design.md has the reasoning.
 *
 *     waiting ──> reserving ──majority: claim──> confirming ──majority──> settled
 *        ^────────────────────────────────────────────┘ a greater epoch has appeared
 *
 *     the slots are lost, in any step ──> conceding ──majority──> settled
 *
 * Invariant: an epoch is claimed only after a majority of the masters has moved past it, so every later
 * election beats it. The node neither serves nor deletes the slots of a ballot until it is settled.
 */
import type { SlotRange } from '../../server/api/cluster/slot-moves.js';
import type { Header, LastImport } from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import { Poll } from './polls.js';
import { commonRanges } from './slot-map.js';
import type { ClusterView } from './view.js';

/** The chance of a retry at each tick. Two rivals must not keep outbidding each other. */
const RETRY_CHANCE = 0.5;

export interface Proposal {
  /** The slots in question. None, if the node only needs a new epoch for those that it has. */
  readonly ranges: readonly SlotRange[];
  /** The other master that may claim them. */
  readonly rival?: ClusterNode;
  /** The epoch must be greater than this. */
  readonly aboveEpoch?: number;
  /** Until this monotonic time, the node only waits for the rival's claim. */
  readonly fromMs?: number;
  /** For slots that the node does not own yet. If `mayTake` is false, the ballot ends. */
  readonly taker?: {
    /** Where their import ends in the replication stream. */
    readonly end: Omit<LastImport, 'epoch'>;
    mayTake(): boolean;
    onTaken(): void;
  };
  /** It claims nothing, and is settled as soon as a majority has answered. */
  readonly isProbe?: boolean;
  /** Runs inside a `ClusterState` input, like the other callbacks. */
  onSettled(): void;
}

interface Ballot {
  readonly proposal: Proposal;
  readonly wasVoter: boolean;
  /** The rival's shard before the claim. */
  readonly rivalShard: string | undefined;
  step: 'waiting' | 'reserving' | 'confirming' | 'conceding' | 'probing';
  poll: Poll | undefined;
  epoch: number;
  mustTake: boolean;
  /** Whether the rival has shown, since the reservation, that it does not claim the slots. */
  isUnopposed: boolean;
}

export class Ballots {
  private ballots: readonly Ballot[] = [];
  private readonly pongs = new WeakMap<BusLink, number>();

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
  ) {}

  get isOpen(): boolean {
    return this.ballots.some(({ proposal }) => !proposal.isProbe);
  }

  open(proposal: Proposal): void {
    const ballot: Ballot = {
      proposal,
      wasVoter: this.view.myself.isVoter,
      rivalShard: proposal.rival?.shardId,
      step: 'waiting',
      poll: undefined,
      epoch: 0,
      mustTake: proposal.taker !== undefined,
      isUnopposed: false,
    };
    this.ballots = [...this.ballots, ballot];
    if (proposal.isProbe) this.poll(ballot, 'probing');
    else if (proposal.fromMs === undefined) this.reserve(ballot);
  }

  /** Ends a ballot. Before it is settled, that is safe only if neither side can claim the slots. */
  close(proposal: Proposal): void {
    if (!this.ballots.some((ballot) => ballot.proposal === proposal)) return;
    this.ballots = this.ballots.filter((ballot) => ballot.proposal !== proposal);
    proposal.onSettled();
  }

  /** A node has answered a PING on this node's outbound link. */
  answered(sender: ClusterNode, header: Header, link: BusLink): void {
    const pongs = (this.pongs.get(link) ?? 0) + 1;
    this.pongs.set(link, pongs);
    for (const ballot of this.ballots) {
      ballot.poll?.hear(sender, header, link, pongs);
      if (sender !== ballot.proposal.rival || ballot.step !== 'confirming') continue;
      ballot.isUnopposed ||=
        header.currentEpoch > ballot.epoch &&
        (header.master !== '' || commonRanges(header.slots, this.view.myself.slots).length === 0);
    }
  }

  tick(): void {
    const { facts, nowMs } = this.view;
    for (const ballot of this.ballots) {
      const { poll, proposal, step } = ballot;
      const isOutbid = step === 'confirming' && this.isOutbid(ballot);
      const hasWaited = step === 'waiting' && nowMs > (proposal.fromMs ?? 0);
      if ((hasWaited || isOutbid) && facts.random() < RETRY_CHANCE) this.reserve(ballot);
      else poll?.ask(this.votersOf(ballot));
    }
  }

  /** Advances all ballots as far as possible. Called after every input. */
  check(): void {
    for (const ballot of this.ballots) this.advance(ballot);
  }

  private advance(ballot: Ballot): void {
    const { myself, slots } = this.view;
    const { proposal } = ballot;
    const owners = slots.holdings(proposal.ranges).flatMap(({ owner }) => owner ?? []);
    const isOnlyEpoch = proposal.ranges.length === 0;
    if (ballot.mustTake ? !proposal.taker!.mayTake() : isOnlyEpoch && !myself.isMaster) {
      this.close(proposal);
      return;
    }
    const hasLost = !isOnlyEpoch && !ballot.mustTake && !owners.includes(myself);
    if (hasLost && ballot.step !== 'conceding') this.poll(ballot, 'conceding', owners);
    const hasMajority = () => ballot.poll!.hasMajorityOf(this.votersOf(ballot));
    if (ballot.step === 'reserving' && hasMajority()) this.claim(ballot, owners);
    const isConfirming = ballot.step === 'confirming';
    const isLastPoll = ballot.step === 'conceding' || ballot.step === 'probing';
    const mayEnd = isLastPoll || (isConfirming && !this.isOutbid(ballot));
    if ((isOnlyEpoch && isConfirming) || (mayEnd && hasMajority())) this.close(proposal);
  }

  private isOutbid({ epoch, isUnopposed }: Ballot): boolean {
    return this.view.currentEpoch > epoch + 1 && !isUnopposed;
  }

  private reserve(ballot: Ballot): void {
    const { view } = this;
    const { all, currentEpoch, myself } = view;
    // Reservations that could not be claimed would only disturb elections.
    if (view.isSaveOwed) return;
    // The next epoch that is this node's by the rank of its ID.
    const rank = all.filter(({ id }) => id < myself.id).length;
    const least = Math.max(currentEpoch, ballot.proposal.aboveEpoch ?? 0) + 1;
    ballot.epoch = least + ((rank + all.length - (least % all.length)) % all.length);
    ballot.isUnopposed = false;
    view.currentEpoch = ballot.epoch + 1;
    view.changed();
    this.poll(ballot, 'reserving');
  }

  private claim(ballot: Ballot, owners: readonly ClusterNode[]): void {
    const { messages, view } = this;
    const { epoch, mustTake, proposal } = ballot;
    ballot.step = 'waiting';
    if ([view.myself, ...owners].some(({ configEpoch }) => configEpoch >= epoch)) {
      this.reserve(ballot);
      return;
    }
    const isSaved = mustTake
      ? view.takeSlots(proposal.ranges, epoch, { ...proposal.taker!.end, epoch })
      : view.takeSlots([], epoch);
    if (!isSaved) return;
    ballot.mustTake = false;
    if (mustTake) proposal.taker!.onTaken();
    view.log('verbose', `configEpoch set to ${epoch}, which a majority has reserved`);
    messages.pongAll();
    this.poll(ballot, 'confirming');
  }

  private poll(ballot: Ballot, step: Ballot['step'], owners: readonly ClusterNode[] = []): void {
    const others = new Set(owners.concat(ballot.proposal.rival ?? []));
    ballot.step = step;
    ballot.poll = new Poll(this.view, this.messages, [...others]);
    ballot.poll.ask(this.votersOf(ballot));
  }

  /**
   * A claim can make its target a voter, and end the source's vote. The source's shard may not know
   * that yet, so the target counts the voters as they were before.
   */
  private votersOf({ proposal, rivalShard, wasVoter }: Ballot): ClusterNode[] {
    const { all, myself, nodes } = this.view;
    const { rival, taker } = proposal;
    const voters = all.filter((node) => node.isVoter && (node !== myself || wasVoter));
    if (taker === undefined || rival === undefined || !nodes.has(rival.id)) return voters;
    const hasVoter = rival.isVoter || voters.some(({ shardId }) => shardId === rivalShard);
    return hasVoter ? voters : [...voters, rival];
  }
}
