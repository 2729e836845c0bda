/**
 * Slots whose owner is being decided by a ballot (../state/ballots.ts). Until it is settled, their
 * commands are blocked and their keys are kept, and a restart repeats it.
 */
import type { Proposal } from '../state/ballots.js';
import { toSlots } from '../state/slot-map.js';
import type { MoveParts } from './move.js';

/** Must not be called inside a `ClusterState` input. @returns the key for `Ballots.close` */
export function beginHandover(parts: MoveParts, wanted: Proposal): Proposal {
  const { clock, cluster, routes, strays } = parts;
  const slots = toSlots(wanted.ranges);
  const proposal: Proposal = {
    ...wanted,
    onSettled() {
      strays.leaveHandover(slots);
      routes.hold(proposal, [], 'all');
      wanted.onSettled();
    },
  };
  routes.hold(proposal, slots, 'all');
  strays.enterHandover(slots);
  cluster.command(clock.monotonicNow(), () => cluster.ballots.open(proposal));
  return proposal;
}
