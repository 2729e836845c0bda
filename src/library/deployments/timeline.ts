/**
 * Advances the clocks of a deployment together.
 *
 * Time passes in steps, with a round of heartbeats after each. Once the nodes are at rest, further
 * heartbeats would change nothing, so the rest of the period is skipped, and each node is told that its
 * peers were reachable meanwhile. If they do not come to rest, as during a partition, the steps cover
 * enough time for all failure detection to conclude, and the nodes experience the skipped time as a stall.
 */

import { endTurn, expireAndFlush, skip } from '../advance.js';
import { isPeer } from '../client-counts.js';
import type { Member } from './member.js';
import type { Network } from './network.js';

export const STEP_MS = 100;
/** After a skip of this length, the cron's tasks that run once a second are all due. */
const MIN_SKIP_MS = 1000;
/** Failure detection concludes within this time plus a few node timeouts. */
const CONCLUSION_MS = 10_000;
const CONCLUSION_TIMEOUTS = 3;

export class Timeline {
  /** @param hasConverged whether all nodes agree on the topology, and the replicas are up to date */
  constructor(
    private readonly nodes: readonly Member[],
    private readonly network: Network,
    private readonly hasConverged: () => boolean,
  ) {}

  /** @param timeoutMs the time after which an unresponsive node is considered failed */
  async advance(ms: number, timeoutMs: number): Promise<void> {
    const conclusionMs = CONCLUSION_MS + CONCLUSION_TIMEOUTS * timeoutMs;
    for (const { core } of this.nodes) endTurn(core);
    let passedMs = 0;
    // Rest counts only if it has outlasted a round of heartbeats: an injected fault may be waiting for one.
    let wasAtRest = false;
    while (passedMs < ms) {
      const leftMs = ms - passedMs;
      const maySkip = leftMs > MIN_SKIP_MS && this.isAtRest;
      if (maySkip && wasAtRest) {
        this.skip(leftMs);
        for (const node of this.nodes) excuseSilence(node);
        passedMs = ms;
      } else if (maySkip) {
        for (const { core } of this.nodes) core.sentinel?.state.pingAtNextTick();
      } else if (passedMs >= conclusionMs && leftMs > conclusionMs) {
        this.skip(leftMs - conclusionMs);
        passedMs = ms - conclusionMs;
      }
      wasAtRest = maySkip;
      const stepMs = Math.min(STEP_MS, ms - passedMs);
      await this.step(stepMs);
      passedMs += stepMs;
    }
    for (const { core } of this.nodes) expireAndFlush(core);
    await this.network.drain();
  }

  async step(ms: number): Promise<void> {
    for (const { server } of this.nodes) server.clock.advance(ms);
    await this.network.drain();
  }

  private skip(ms: number): void {
    for (const { core, server } of this.nodes) skip(core, server.clock, ms);
  }

  private get isAtRest(): boolean {
    return this.nodes.every(isAtRest) && this.hasConverged();
  }
}

/** Whether a node is healthy, and waits for nothing from another node. */
function isAtRest({ core, state, unreachable }: Member): boolean {
  if (state !== 'running' || unreachable.size > 0) return false;
  const { cluster, cron, pauses, scripting, sentinel } = core;
  if (cron.paused || pauses.isPaused('writes') || scripting.isSuspended) return false;
  return (cluster ?? sentinel?.state)?.isAtRest ?? true;
}

/** Keeps a node from taking skipped time for a stall, or for the silence of its peers. */
function excuseSilence({ core }: Member): void {
  const nowMs = core.clock.monotonicNow();
  for (const client of core.clients.all()) {
    if (isPeer(client)) client.lastInteractionMs = nowMs;
  }
  core.cluster?.state.skipTo(nowMs);
  core.sentinel?.state.skipTo(nowMs);
}
