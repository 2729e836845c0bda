/** The loss of a zone: just under half of the masters lose power at once. Each has one replica. */
import { World } from '../../world.js';
import { Group } from './group.js';

/** A fast disk's fsync. */
const SYNC_US = 1000;
const LIMIT = 12;

/** @returns the node timeouts until every survivor serves again, and one survivor's log lines */
export function zoneRepair(nodes: number, nodeTimeoutMs: number, seed: number) {
  const world = new World(seed);
  const group = new Group(world, nodes, nodes / 2, { nodeTimeoutMs });
  const lost = Math.ceil(nodes / 4) - 1;
  let logLines = 0;
  for (const machine of group.machines) {
    machine.log = () => {};
    // Nothing restarts, and formatting each file would take most of the run.
    machine.save = (isUrgent) => {
      if (isUrgent) world.spentUs += SYNC_US;
      return true;
    };
  }
  group.start();
  group.run(2500 + world.draws('moment').below(nodeTimeoutMs / 2));
  group.machines[lost].log = (level) => void (logLines += Number(level !== 'verbose'));
  for (const machine of group.machines.slice(0, lost)) machine.dies(true);
  const lostUs = world.nowUs;
  const ids = group.layout.ids.slice(0, lost);
  const isRepaired = () =>
    group.live.every(({ view }) => view.isUp && ids.every((id) => !view.nodes.get(id)!.isVoter));
  group.runUntil(isRepaired, LIMIT * nodeTimeoutMs);
  if (world.failure !== undefined) throw world.failure;
  return { timeouts: (world.nowUs - lostUs) / 1000 / nodeTimeoutMs, logLines };
}
