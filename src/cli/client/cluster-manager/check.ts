/** `--cluster info` and `--cluster check`. Other subcommands run the check before they change anything. */

import { slotsBetween } from '../../../cluster/nodes-table.js';
import { SLOT_COUNT } from '../../../keyspace/key-slot.js';
import { twoDecimals } from '../../../text/memory-units.js';
import type { Topology } from './topology.js';

export async function showInfo(topology: Topology): Promise<void> {
  const { manager, masters } = topology;
  let total = 0;
  for (const node of masters) {
    const keys = Number(await node.command('DBSIZE'));
    total += keys;
    manager.print(
      `${node.address} (${node.id.slice(0, 8)}...) -> ${keys} keys | ${node.slots.length} slots | ` +
        `${topology.replicasOf(node).length} slaves.`,
    );
  }
  manager.print(`[OK] ${total} keys in ${masters.length} masters.`);
  manager.print(`${twoDecimals(total / SLOT_COUNT)} keys per slot on average.`);
}

/** @returns whether the cluster is healthy */
export async function checkCluster(
  topology: Topology,
  { listsNodes = true } = {},
): Promise<boolean> {
  const { isConsistent, manager, nodes } = topology;
  manager.print(`>>> Performing Cluster Check (using node ${nodes[0]!.address})`);
  if (listsNodes) for (const node of nodes) manager.print(topology.describe(node));
  manager.print(
    isConsistent
      ? '[OK] All nodes agree about slots configuration.'
      : "[ERR] Nodes don't agree about configuration!",
  );
  const results = [isConsistent, checkOpenSlots(topology), checkCoverage(topology)];
  if (manager.settings.searchesOwners) results.push(await checkOwners(topology));
  return results.every(Boolean);
}

function checkOpenSlots({ manager, nodes }: Topology): boolean {
  manager.print('>>> Check for open slots...');
  const open = new Set<number>();
  for (const { address, self } of nodes) {
    for (const state of ['migrating', 'importing'] as const) {
      if (self[state].length === 0) continue;
      manager.print(`[WARNING] Node ${address} has slots in ${state} state ${self[state]}.`);
      for (const slot of self[state]) open.add(slot);
    }
  }
  if (open.size > 0) manager.print(`[WARNING] The following slots are open: ${[...open]}.`);
  return open.size === 0;
}

function checkCoverage({ manager, nodes }: Topology): boolean {
  manager.print('>>> Check slots coverage...');
  const isCovered = new Set(nodes.flatMap(({ slots }) => slots)).size === SLOT_COUNT;
  manager.print(
    isCovered
      ? `[OK] All ${SLOT_COUNT} slots covered.`
      : `[ERR] Not all ${SLOT_COUNT} slots are covered by nodes.\n`,
  );
  return isCovered;
}

async function checkOwners(topology: Topology): Promise<boolean> {
  const { manager } = topology;
  manager.print('>>> Check for multiple slot owners...');
  const shared = await sharedSlots(topology);
  for (const [slot, owners] of shared)
    manager.print(
      [`[WARNING] Slot ${slot} has ${owners.length} owners:`, ...owners].join('\n    '),
    );
  if (shared.size === 0) manager.print('[OK] No multiple owners found.');
  return shared.size === 0;
}

/** The slots that several masters claim or have keys in, with their addresses. */
export async function sharedSlots({ masters }: Topology): Promise<Map<number, string[]>> {
  const all = slotsBetween(0, SLOT_COUNT - 1);
  const owners = all.map((): string[] => []);
  for (const node of masters) {
    const claimed = new Set(node.slots);
    const counts = await node.keyCounts(all);
    for (const slot of all) if (claimed.has(slot) || counts[slot]) owners[slot]!.push(node.address);
  }
  return new Map([...owners.entries()].filter(([, addresses]) => addresses.length > 1));
}
