/** Whether the cluster is up, as this node sees it: whether slots are served, and most masters answer. */

import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import { NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { ClusterView } from './view.js';

/** A master that has just started may have been replaced: it waits to hear of that. */
const START_DELAY_MS = 2000;
/** The same after it was among a minority: for a node's timeout, within these bounds. */
const MIN_REJOIN_MS = 500;
const MAX_REJOIN_MS = 5000;
/**
 * In node timeouts: a master is out of touch with a node that has sent nothing for so long, and has owed an
 * answer for so long. That is before it suspects the node, since its own replica is elected without delay.
 */
const OUT_OF_TOUCH = 1.25;
const UNANSWERED = 0.25;

export class Health {
  private firstLookMs: number | undefined = undefined;
  private minorityMs = Number.NEGATIVE_INFINITY;
  /** Since when this master waits for most masters to answer again. */
  private doubtedMs: number | undefined = undefined;

  constructor(private readonly view: ClusterView) {}

  /** Another may have taken this master's place. It serves nobody until most masters have answered again. */
  distrust(): void {
    const { myself, nowMs, size } = this.view;
    if (myself.isVoter && size > 1) this.doubtedMs = nowMs;
  }

  /** With each tick: a master that is cut off stops to serve. */
  checkTouch(): void {
    const { myself, nowMs, settings } = this.view;
    if (!myself.isVoter || this.doubtedMs !== undefined) return;
    const timeoutMs = Math.max(settings.nodeTimeoutMs, MIN_REJOIN_MS);
    const isInTouch = this.holdsForMost(
      (node) =>
        nowMs - node.dataReceivedMs <= OUT_OF_TOUCH * timeoutMs ||
        node.silentMs(nowMs) <= UNANSWERED * timeoutMs,
    );
    if (!isInTouch) this.distrust();
  }

  /** Looks at all nodes anew. */
  update(): void {
    const { view } = this;
    const { myself, nowMs } = view;
    if (this.firstLookMs === undefined) {
      this.firstLookMs = nowMs;
      this.distrust();
    }
    const mayBeReplaced = myself.isMaster && !view.isUp && !view.isNewborn;
    if (mayBeReplaced && nowMs - this.firstLookMs < START_DELAY_MS) return;
    const isAmongMost = this.holdsForMost((node) => node.isWorking);
    if (!isAmongMost && view.slots.assigned > 0) this.minorityMs = nowMs;
    if (this.doubtedMs !== undefined && this.isReassured(this.doubtedMs))
      this.doubtedMs = undefined;
    const isUp = isAmongMost && this.doubtedMs === undefined && this.isCovered();
    if (isUp === view.isUp) return;
    if (mayBeReplaced && nowMs - this.minorityMs < this.rejoinMs) return;
    view.isUp = isUp;
    view.isNewborn = false;
    view.isChanged = true;
    view.log(isUp ? 'notice' : 'warning', `Cluster state changed: ${isUp ? 'ok' : 'fail'}`);
  }

  private get rejoinMs(): number {
    const { nodeTimeoutMs } = this.view.settings;
    return Math.min(Math.max(nodeTimeoutMs, MIN_REJOIN_MS), MAX_REJOIN_MS);
  }

  private isCovered(): boolean {
    const { all, settings, slots } = this.view;
    if (!settings.needsFullCoverage) return true;
    return (
      slots.assigned === SLOT_COUNT &&
      !all.some((node) => node.slotCount > 0 && node.is(NodeFlag.Fail))
    );
  }

  private isReassured(doubtedMs: number): boolean {
    const { isNewborn, myself, nowMs } = this.view;
    if (!myself.isVoter) return true;
    // Redis says over a link of its own, after its PONG, whose the slots are by now.
    if (!isNewborn && nowMs - doubtedMs < MIN_REJOIN_MS) return false;
    return this.holdsForMost((node) => node === myself || node.pongReceivedMs >= doubtedMs);
  }

  /** Whether something is true of most masters with slots. */
  private holdsForMost(holds: (node: ClusterNode) => boolean): boolean {
    let lead = 0;
    for (const node of this.view.all) if (node.isVoter) lead += holds(node) ? 1 : -1;
    return lead > 0;
  }
}
