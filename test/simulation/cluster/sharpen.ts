/**
 * Random faults seldom hit a handover, which takes milliseconds, or last long enough for a
 * failover.
 */
import type { Fault, FaultKind } from '../faults.js';
import type { Draws } from '../random.js';
import { TIMEOUT_MS } from './layout.js';

const HANDOVERS: readonly FaultKind[] = ['failover', 'reshard'];
const OUTAGES: readonly FaultKind[] = ['kill', 'power', 'torn', 'isolate', 'sleep', 'reuse'];
const HANDOVER_MS = 10;
const CHANCE = 0.4;

/**
 * Moves some faults into the preceding handover, and extends some outages beyond the node timeout.
 */
export function sharpen(faults: readonly Fault[], draws: Draws): Fault[] {
  return faults.map((fault, i) => {
    const before = faults[i - 1];
    let { atMs, forMs } = fault;
    if (before !== undefined && HANDOVERS.includes(before.kind) && draws.chance(CHANCE)) {
      atMs = Math.min(atMs, before.atMs + draws.below(HANDOVER_MS));
    }
    if (OUTAGES.includes(fault.kind) && draws.chance(CHANCE))
      forMs += draws.between(TIMEOUT_MS, 2 * TIMEOUT_MS);
    return { ...fault, atMs, forMs };
  });
}
