/** `--cluster rebalance`: moves slots until each master has a share in proportion to its weight. */
import { SLOT_COUNT } from '../../../keyspace/key-slot.js';
import { twoDecimals } from '../../../text/memory-units.js';
import { chooseMover, type Mover } from './atomic-mover.js';
import { checkCluster } from './check.js';
import { ClusterFailure } from './manager.js';
import type { ManagedNode } from './node.js';
import type { Topology } from './topology.js';

interface Balance {
  readonly node: ManagedNode;
  /** The slots that the node has to give away; negative if it receives slots. */
  surplus: number;
}

export async function rebalance(topology: Topology): Promise<boolean> {
  const { manager } = topology;
  const { thresholdPercent } = manager.settings;
  const weights = weightsOf(topology);
  if (!(await checkCluster(topology, { listsNodes: false })))
    throw new ClusterFailure('*** Please fix your cluster problems before rebalancing');
  noteEmptyMasters(topology, weights);
  const totalWeight = [...weights.values()].reduce((sum, weight) => sum + weight, 0);
  if (totalWeight === 0) throw new ClusterFailure('*** At least one master needs a weight above 0');
  const balances = [...weights].map(([node, weight]) => ({
    node,
    surplus: node.slots.length - Math.floor((SLOT_COUNT * weight) / totalWeight),
  }));
  const isOff = ({ node, surplus }: Balance) =>
    node.slots.length === 0
      ? surplus < -1
      : (100 * Math.abs(surplus)) / node.slots.length > thresholdPercent;
  if (thresholdPercent === 0 || !balances.some(isOff)) {
    manager.print(
      `*** No rebalancing needed! All nodes are within the ${twoDecimals(thresholdPercent)}% threshold.`,
    );
    return true;
  }
  // The shares were rounded down. The slots left over go to the receivers, in turn.
  const receivers = balances.filter(({ node, surplus }) => surplus <= 0 && weights.get(node)! > 0);
  const leftOver = balances.reduce((sum, { surplus }) => sum + surplus, 0);
  for (let i = 0; i < leftOver && receivers.length > 0; i++)
    receivers[i % receivers.length]!.surplus--;
  balances.sort((a, b) => a.surplus - b.surplus);
  manager.print(
    `>>> Rebalancing across ${balances.length} nodes. Total weight = ${twoDecimals(totalWeight)}`,
  );
  if (manager.options.isVerbose)
    for (const { node, surplus } of balances)
      manager.print(`${node.address} balance is ${surplus} slots`);
  const involved = balances.filter(({ surplus }) => surplus !== 0).map(({ node }) => node);
  if (involved.length === 0) return true;
  const move = await chooseMover(topology, involved, 'marks');
  for (const giver of balances.toReversed())
    for (const receiver of balances) await transfer(topology, giver, receiver, move);
  return true;
}

/** The masters that take part, with their weights. */
function weightsOf({ manager, masters }: Topology): Map<ManagedNode, number> {
  const { usesEmptyMasters, weights: assignments } = manager.settings;
  const involved = masters.filter(({ slots }) => usesEmptyMasters || slots.length > 0);
  const weights = new Map(involved.map((node) => [node, 1]));
  for (const assignment of assignments) {
    const [, prefix = '', weight] = /^(.+)=(\d+\.?\d*|\.\d+)$/.exec(assignment) ?? [];
    if (weight === undefined) throw new ClusterFailure(`*** invalid input ${assignment}`);
    const [node, second] = masters.filter(({ id }) => id.startsWith(prefix.toLowerCase()));
    if (node === undefined) throw new ClusterFailure(`*** No such master node ${prefix}`);
    if (second !== undefined)
      throw new ClusterFailure(`*** More than one node ID starts with ${prefix}`);
    if (weights.has(node)) weights.set(node, Number(weight));
  }
  return weights;
}

/** Scripts that run it as redis-cli get redis-cli's output. */
function noteEmptyMasters({ manager, masters }: Topology, weights: Map<ManagedNode, number>): void {
  const { stderr } = manager.stdio;
  if (manager.options.program !== 'respd cli' && !stderr.isTTY) return;
  for (const { address } of masters.filter((node) => !weights.has(node)))
    stderr.write(`${address} has no slots, and gets none without --cluster-use-empty-masters.\n`);
}

/** Moves as many slots as the giver has to spare and the receiver lacks. */
async function transfer(
  topology: Topology,
  giver: Balance,
  receiver: Balance,
  move: Mover,
): Promise<void> {
  const { manager } = topology;
  const [source, target] = [giver.node, receiver.node];
  const count = Math.min(giver.surplus, -receiver.surplus);
  if (count <= 0) return;
  manager.print(`Moving ${count} slots from ${source.address} to ${target.address}`);
  const moves = source.slots.slice(0, count).map((slot) => ({ slot, source, target }));
  const kept = source.slots.slice(count);
  if (manager.settings.isSimulation) manager.print('#'.repeat(count));
  else await move(moves);
  source.self.slots = kept;
  giver.surplus -= count;
  receiver.surplus += count;
}
