/**
 * Config epoch collisions between two masters (Redis: `clusterHandleConfigEpochCollision`). The
 * master with the smaller node ID takes a new epoch, which requires a write of nodes.conf. If that
 * write fails and the masters' claims overlap, both would accept writes for the same slots. respd
 * therefore adds two rules:
 * - A master that has failed to break such a tie stops serving the slots that both claim
 *   (`view.disputed`).
 * - The master with the greater ID breaks the tie itself after a node timeout. It has been the only
 *   writer, and must not lose the slots when the other's disk is repaired.
 *
 * A tie without overlap is not urgent. A master that may have been replaced breaks it by a ballot.
 */
import { NodeFlag } from '../bus/packet.js';
import type { Ballots } from './ballots.js';
import type { ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import { commonRanges } from './slot-map.js';
import type { ClusterView } from './view.js';

/** A tie in which the other master claims slots of this one. */
interface Contest {
  readonly epoch: number;
  readonly sinceMs: number;
  claimed: Uint8Array;
  /** Whether this node has tried to take a new epoch. */
  isStuck: boolean;
}

export class Ties {
  private readonly contests = new Map<ClusterNode, Contest>();

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
    private readonly ballots: Ballots,
  ) {}

  /** Checks a master's own claim for a collision. */
  heard(other: ClusterNode, claimed: Uint8Array): void {
    const { myself } = this.view;
    if (!this.isTied(other)) return;
    if (this.overlaps(claimed)) this.contest(other, claimed);
    else {
      this.contests.delete(other);
      if (myself.id < other.id) this.breakTie(other);
    }
  }

  /** Checks a claim relayed in an UPDATE, since the two masters may not reach each other. */
  heardOf(other: ClusterNode, epoch: number, claimed: Uint8Array): void {
    const isCurrent = epoch === other.configEpoch;
    if (isCurrent && this.isTied(other) && this.overlaps(claimed)) this.contest(other, claimed);
  }

  /**
   * Called once a second. Retries failed saves, and breaks ties with FAIL masters, which cannot do
   * so themselves and would keep the contested slots in some nodes' views.
   */
  retry(): void {
    const { all, myself } = this.view;
    if (!myself.isVoter) return;
    for (const node of all) {
      if (node.is(NodeFlag.Fail) || this.contests.get(node)?.isStuck) this.breakTie(node);
    }
  }

  /** At the end of each input: drops contests that are over, and updates `view.disputed`. */
  review(): void {
    const { contests, view } = this;
    if (contests.size === 0 && view.disputed.length === 0) return;
    for (const [other, { epoch }] of contests) {
      const isOpen = this.isTied(other) && other.configEpoch === epoch && view.nodes.has(other.id);
      if (!isOpen) contests.delete(other);
    }
    const disputed = [...contests.values()]
      .filter(({ isStuck }) => isStuck)
      .flatMap(({ claimed }) => commonRanges(view.myself.slots, claimed));
    if (JSON.stringify(disputed) === JSON.stringify(view.disputed)) return;
    if (view.disputed.length === 0) {
      view.log(
        'warning',
        'Another master claims slots of this node under the same configEpoch, and a new epoch ' +
          "can't be saved. These slots are not served until the tie is broken.",
      );
    }
    view.disputed = disputed;
    view.isChanged = true;
  }

  private isTied(other: ClusterNode): boolean {
    const { myself } = this.view;
    return myself.isMaster && other.isMaster && other.configEpoch === myself.configEpoch;
  }

  private overlaps(claimed: Uint8Array): boolean {
    return commonRanges(this.view.myself.slots, claimed).length > 0;
  }

  private contest(other: ClusterNode, claimed: Uint8Array): void {
    const { myself, nowMs, settings } = this.view;
    const contest = this.contests.get(other) ?? {
      epoch: other.configEpoch,
      sinceMs: nowMs,
      claimed,
      isStuck: false,
    };
    // The packet's buffer may be reused.
    contest.claimed = Uint8Array.from(claimed);
    this.contests.set(other, contest);
    if (myself.id > other.id && nowMs - contest.sinceMs <= settings.nodeTimeoutMs) return;
    contest.isStuck = true;
    this.breakTie(other);
  }

  private breakTie(other: ClusterNode): void {
    const { ballots, view } = this;
    const { myself } = view;
    if (!this.isTied(other)) return;
    const needsBallot = ballots.isOpen || (myself.isVoter && myself.replicas.size > 0);
    if (needsBallot && !this.contests.has(other)) {
      if (!ballots.isOpen) ballots.open({ ranges: [], onSettled() {} });
      return;
    }
    if (!view.takeEpoch(view.currentEpoch + 1)) return;
    // A node that does not know this epoch could take it too, and its claims would be ignored.
    this.messages.pongAll();
    view.log(
      'verbose',
      `configEpoch collision with node ${other}. configEpoch set to ${view.myself.configEpoch}`,
    );
  }
}
