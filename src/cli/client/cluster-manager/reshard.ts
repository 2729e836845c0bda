/** `--cluster reshard`: moves a number of slots to one master. It prompts for what the options omit. */

import { rangesText } from '../../../cluster/nodes-table.js';
import { SLOT_COUNT } from '../../../keyspace/key-slot.js';
import { UsageError } from '../../usage-error.js';
import { chooseMover, stepsOf } from './atomic-mover.js';
import { checkCluster } from './check.js';
import type { ManagedNode } from './node.js';
import type { SlotMove } from './slot-mover.js';
import type { Topology } from './topology.js';

export async function reshard(topology: Topology): Promise<boolean> {
  const { manager } = topology;
  if (!(await checkCluster(topology)))
    throw new UsageError('*** Please fix your cluster problems before resharding');
  let { slots: count, to } = manager.settings;
  while (!(Number.isInteger(count) && count > 0 && count <= SLOT_COUNT))
    count = Number(
      await manager.ask(`How many slots do you want to move (from 1 to ${SLOT_COUNT})? `),
    );
  while (!to) to = await manager.ask('What is the receiving node ID? ');
  const target = findMaster(topology, to);
  if (target === undefined) return false;
  const sources = await chooseSources(topology, target);
  if (sources.length === 0) throw new UsageError('*** No source nodes given, operation aborted.');
  const moves = planMoves(sources, target, count);
  const plan = manager.settings.isAtomic
    ? stepsOf(moves).map(
        ({ slots, source }) => `    Moving slot range ${rangesText(slots)} from ${source.id}`,
      )
    : moves.map(({ slot, source }) => `    Moving slot ${slot} from ${source.id}`);
  const lines = [
    `\nReady to move ${count} slots.`,
    '  Source nodes:',
    ...sources.map((node) => topology.describe(node, '    ')),
    '  Destination node:',
    topology.describe(target, '    '),
    '  Resharding plan:',
    ...plan,
  ];
  manager.print(lines.join('\n'));
  const move = await chooseMover(topology, [target, ...sources], 'lines');
  if (!(await manager.confirm('Do you want to proceed with the proposed reshard plan (yes/no)? ')))
    return false;
  await move(moves);
  return true;
}

function findMaster(topology: Topology, id: string): ManagedNode | undefined {
  const node = topology.find(id);
  if (node?.isMaster) return node;
  topology.manager.print(
    `*** The specified node (${id}) is not known or not a master, please retry.`,
  );
  return undefined;
}

async function chooseSources(topology: Topology, target: ManagedNode): Promise<ManagedNode[]> {
  const { manager, masters } = topology;
  const given = manager.settings.from?.split(',').filter(Boolean);
  if (given === undefined) {
    manager.print('Please enter all the source node IDs.');
    manager.print("  Type 'all' to use all the nodes as source nodes for the hash slots.");
    manager.print("  Type 'done' once you entered all the source nodes IDs.");
  }
  const sources = new Set<ManagedNode>();
  for (;;) {
    const id = given
      ? (given.shift() ?? 'done')
      : await manager.ask(`Source node #${sources.size + 1}: `);
    if (id === 'done') return [...sources];
    if (id === 'all') return masters.filter((node) => node !== target);
    const node = findMaster(topology, id);
    if (node === target)
      manager.print('*** It is not possible to use the target node as source node.');
    else if (node !== undefined) sources.add(node);
  }
}

/**
 * Each source gives its lowest slots, in proportion to how many it has. The share of the largest is
 * rounded up and the others down, so the plan may be a few slots short, as redis-cli's is.
 */
function planMoves(
  sources: readonly ManagedNode[],
  target: ManagedNode,
  count: number,
): SlotMove[] {
  const total = sources.reduce((sum, { slots }) => sum + slots.length, 0);
  return sources
    .toSorted((a, b) => b.slots.length - a.slots.length)
    .flatMap((source, i) => {
      const share = (i === 0 ? Math.ceil : Math.floor)((count * source.slots.length) / total);
      return source.slots.slice(0, share).map((slot) => ({ slot, source, target }));
    });
}
