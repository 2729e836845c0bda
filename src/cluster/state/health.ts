/**
 * Computes `cluster_state` (Redis: `clusterUpdateState`). It is ok if a majority of the masters is
 * reachable and, with `cluster-require-full-coverage`, all slots are served. Unlike in Redis, a
 * master also stops serving after a stall or when it loses touch with the majority, until a
 * majority has answered again.
 */

import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import { NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { ClusterView } from './view.js';

/**
 * A master may have been failed over while it was down. It waits this long after startup to find
 * out.
 */
const START_DELAY_MS = 2000;
/**
 * It also waits after being in a minority partition: for the node timeout, clamped to this range.
 */
const MIN_REJOIN_MS = 500;
const MAX_REJOIN_MS = 5000;
/**
 * In node timeouts. A master has lost touch with a node after no packet for OUT_OF_TOUCH and a PING
 * pending for UNANSWERED. This can precede PFAIL, and has to, because the master's own replica is
 * elected without delay.
 */
const OUT_OF_TOUCH = 1.25;
const UNANSWERED = 0.25;

export class Health {
  private firstLookMs: number | undefined = undefined;
  /** Since when this master has been waiting for PONGs from a majority of masters. */
  private waitingSinceMs: number | undefined = undefined;

  constructor(private readonly view: ClusterView) {}

  /**
   * Stops serving until a majority of masters has answered, because this master may have been
   * failed over.
   */
  awaitMajority(): void {
    const { myself, nowMs, size } = this.view;
    if (myself.isVoter && size > 1) this.waitingSinceMs = nowMs;
  }

  /** @param isCalm as from `Pings.tick` */
  tick(isCalm: boolean): void {
    const { isUp, slots } = this.view;
    if (isCalm && isUp && slots.assigned === SLOT_COUNT) return;
    this.checkTouch();
    this.update();
  }

  /** Stops serving if this master is cut off from the majority. */
  private checkTouch(): void {
    const { myself, nowMs, settings } = this.view;
    if (!myself.isVoter || this.waitingSinceMs !== undefined) return;
    const timeoutMs = Math.max(settings.nodeTimeoutMs, MIN_REJOIN_MS);
    const isInTouch = this.holdsForMajority(
      (node) =>
        nowMs - node.dataReceivedMs <= OUT_OF_TOUCH * timeoutMs ||
        node.silentMs(nowMs) <= UNANSWERED * timeoutMs,
    );
    if (!isInTouch) this.awaitMajority();
  }

  /** Recomputes `view.isUp`. */
  update(): void {
    const { view } = this;
    const { myself, nowMs } = view;
    if (this.firstLookMs === undefined) {
      this.firstLookMs = nowMs;
      this.awaitMajority();
    }
    const mayBeReplaced = myself.isMaster && !view.isUp && !view.hasNeverServed;
    if (mayBeReplaced && nowMs - this.firstLookMs < START_DELAY_MS) return;
    const reachesMajority = this.holdsForMajority((node) => node.isWorking);
    if (!reachesMajority && view.slots.assigned > 0) view.minorityMs = nowMs;
    if (this.waitingSinceMs !== undefined && this.hasMajorityAnswered(this.waitingSinceMs))
      this.waitingSinceMs = undefined;
    const isUp = reachesMajority && this.waitingSinceMs === undefined && this.isCovered();
    if (isUp === view.isUp) return;
    if (mayBeReplaced && nowMs - view.minorityMs < this.rejoinMs) return;
    view.isUp = isUp;
    view.hasNeverServed = false;
    view.isChanged = true;
    view.log(isUp ? 'notice' : 'warning', `Cluster state changed: ${isUp ? 'ok' : 'fail'}`);
  }

  private get rejoinMs(): number {
    const { nodeTimeoutMs } = this.view.settings;
    return Math.min(Math.max(nodeTimeoutMs, MIN_REJOIN_MS), MAX_REJOIN_MS);
  }

  private isCovered(): boolean {
    const { settings, slots, voters } = this.view;
    if (!settings.needsFullCoverage) return true;
    return slots.assigned === SLOT_COUNT && !voters.some((node) => node.is(NodeFlag.Fail));
  }

  private hasMajorityAnswered(waitingSinceMs: number): boolean {
    const { hasNeverServed, myself, nowMs } = this.view;
    if (!myself.isVoter) return true;
    // Wait for a possible UPDATE: Redis sends it after the PONG, and over its own outbound link.
    if (!hasNeverServed && nowMs - waitingSinceMs < MIN_REJOIN_MS) return false;
    return this.holdsForMajority(
      (node) => node === myself || node.pongReceivedMs >= waitingSinceMs,
    );
  }

  /** Whether `holds` is true for a majority of the masters with slots. */
  private holdsForMajority(holds: (node: ClusterNode) => boolean): boolean {
    let lead = 0;
    for (const node of this.view.voters) lead += holds(node) ? 1 : -1;
    return lead > 0;
  }
}
