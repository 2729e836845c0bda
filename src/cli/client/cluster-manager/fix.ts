/**
 * `--cluster fix`: gives each open, uncovered or shared slot one owner, and moves all its keys there.
 *
 *     cover the slots, because MIGRATE needs a cluster that is up  ->  finish interrupted migrations
 *       ->  move the keys that other masters hold to the owner
 *
 * A master deletes its keys when gossip takes a slot from it, so a slot is never claimed against its
 * owner. A slot stays open until its keys have moved, so that `check` shows an unfinished repair.
 */

import { rangesText, slotsBetween } from '../../../cluster/nodes-table.js';
import { SLOT_COUNT } from '../../../keyspace/key-slot.js';
import { pause } from '../stdio.js';
import { checkCluster, sharedSlots, showInfo } from './check.js';
import { ClusterFailure } from './manager.js';
import type { ManagedNode } from './node.js';
import { moveKeys, moveSlots, type SlotMove } from './slot-mover.js';
import type { Topology } from './topology.js';

type Owners = Map<number, ManagedNode>;

/** A node saves all its open slots with each change, so few are opened together. */
const OPEN_AT_ONCE = 16;
const POLL_MS = 100;
const MAX_POLLS = 300;
/** The wording for uncovered slots, by the number of masters that have keys in them. */
const COVERINGS = [
  ['no keys across the cluster', 'covering with a random node'],
  ['keys in just one node', 'covering with those nodes'],
  ['keys in multiple nodes', 'moving keys into a single node'],
] as const;

export async function fix(topology: Topology): Promise<boolean> {
  const { manager, masters } = topology;
  await showInfo(topology);
  if (await checkCluster(topology)) return true;
  requireAllMasters(topology);
  const owners = await planCoverage(topology);
  const open = new Set(masters.flatMap(({ self }) => [...self.migrating, ...self.importing]));
  const shared = manager.settings.searchesOwners ? (await sharedSlots(topology)).keys() : [];
  const migrations: SlotMove[] = [];
  for (const slot of new Set([...open, ...shared])) {
    if (owners.has(slot)) continue;
    manager.print(`>>> Fixing ${open.has(slot) ? 'open' : 'multiple owners for'} slot ${slot}`);
    // Gossip would also choose the claim with the highest epoch.
    const claimants = masters.filter(({ slots }) => slots.includes(slot));
    const source = claimants.sort((a, b) => b.self.epoch - a.self.epoch)[0]!;
    const targets = masters.filter((node) => node !== source && node.self.importing.includes(slot));
    // A master that gives up its last slot may become a replica, and drop the keys that it has imported.
    const isSafe = source.self.importing.length === 0 || source.slots.some((own) => !open.has(own));
    if (
      isSafe &&
      claimants.length === 1 &&
      targets.length === 1 &&
      source.self.migrating.includes(slot)
    )
      migrations.push({ slot, source, target: targets[0]! });
    else owners.set(slot, source);
  }
  const strays = await assign(topology, owners);
  if (strays.length + migrations.length > 0) await waitUntil(topology, () => isUp(topology));
  await collect(topology, strays);
  await moveSlots(topology, migrations, 'lines');
  await topology.refresh();
  const moved = new Map(migrations.map(({ slot, target }) => [slot, target]));
  await collect(topology, await assign(topology, moved));
  await waitUntil(topology, () => topology.refresh().then(() => topology.isConsistent));
  return checkCluster(topology, { listsNodes: false });
}

function requireAllMasters(topology: Topology): void {
  const { manager, masters, nodes } = topology;
  if (masters.length === 0) throw new ClusterFailure('[ERR] No master is reachable.');
  const { length } = nodes[0]!.entries.filter(
    ({ flags, id }) => flags.includes('master') && topology.find(id) === undefined,
  );
  if (length === 0) return;
  const warning = `*** Fixing slots with ${length} unreachable masters gives their slots to other nodes, and loses their keys.`;
  if (!manager.settings.ignoresUnreachableMasters)
    throw new ClusterFailure(`${warning} To proceed, use --cluster-fix-with-unreachable-masters.`);
  manager.print(warning);
}

/** An uncovered slot goes to the master with most of its keys. Empty ones are shared out in ranges. */
async function planCoverage({ manager, masters }: Topology): Promise<Owners> {
  const covered = new Set(masters.flatMap(({ slots }) => slots));
  const slots = slotsBetween(0, SLOT_COUNT - 1).filter((slot) => !covered.has(slot));
  const counts = await Promise.all(masters.map((node) => node.keyCounts(slots)));
  const groups = COVERINGS.map((): number[] => []);
  const owners: Owners = new Map();
  for (const [i, slot] of slots.entries()) {
    const keys = counts.map((ofNode) => ofNode[i]!);
    const holders = keys.filter(Boolean).length;
    const share = Math.floor((i * masters.length) / slots.length);
    owners.set(slot, masters[holders === 0 ? share : keys.indexOf(Math.max(...keys))]!);
    groups[Math.min(holders, COVERINGS.length - 1)]!.push(slot);
  }
  if (slots.length > 0) manager.print('>>> Fixing slots coverage...');
  for (const [i, [state, remedy]] of COVERINGS.entries()) {
    if (groups[i]!.length === 0) continue;
    manager.print(`The following uncovered slots have ${state}:\n${rangesText(groups[i]!)}`);
    if (!(await manager.confirm(`Fix these slots by ${remedy}? (type 'yes' to accept): `)))
      throw new ClusterFailure('*** Nothing was changed.');
  }
  for (const [slot, { address }] of owners)
    manager.print(`>>> Covering slot ${slot} with ${address}`);
  return owners;
}

/** Tells every master the owners. @returns the keys that are elsewhere, whose slots stay open there */
async function assign({ masters }: Topology, owners: Owners): Promise<SlotMove[]> {
  const strays: SlotMove[] = [];
  for (const source of masters) {
    const moves = [...owners]
      .map(([slot, target]) => ({ slot, source, target }))
      .filter(({ target }) => target !== source);
    const claimed = new Set(source.slots);
    for (let at = 0; at < moves.length; at += OPEN_AT_ONCE)
      strays.push(...(await release(source, claimed, moves.slice(at, at + OPEN_AT_ONCE))));
  }
  for (const node of new Set(owners.values()))
    await claim(
      node,
      [...owners.keys()].filter((slot) => owners.get(slot) === node),
    );
  return strays;
}

/** @returns the moves whose slot has keys on `source`, and stays open there */
async function release(
  source: ManagedNode,
  claimed: ReadonlySet<number>,
  moves: readonly SlotMove[],
): Promise<SlotMove[]> {
  // An importing node ignores gossip about the slot, and lets its keys be counted and migrated.
  await Promise.all(
    moves.flatMap(({ slot, target }) => [
      claimed.has(slot) && source.command('CLUSTER', 'DELSLOTS', slot),
      setSlot(source, slot, 'STABLE'),
      setSlot(source, slot, 'NODE', target.id),
      setSlot(source, slot, 'IMPORTING', target.id),
    ]),
  );
  const counts = await source.keyCounts(moves.map(({ slot }) => slot));
  await Promise.all(moves.map(({ slot }, i) => counts[i] === 0 && setSlot(source, slot, 'STABLE')));
  return moves.filter((_, i) => counts[i]! > 0);
}

async function claim(node: ManagedNode, slots: readonly number[]): Promise<void> {
  await Promise.all(
    slots.flatMap((slot) => [setSlot(node, slot, 'STABLE'), setSlot(node, slot, 'NODE', node.id)]),
  );
  const own = new Set(node.slots);
  if (slots.some((slot) => !own.has(slot))) await node.command('CLUSTER', 'BUMPEPOCH');
}

async function collect(topology: Topology, strays: readonly SlotMove[]): Promise<void> {
  for (const move of strays) {
    const { slot, source, target } = move;
    topology.manager.print(
      `>>> Moving the keys of slot ${slot} from ${source.address} to its owner ${target.address}`,
    );
    await moveKeys(topology, move);
    await setSlot(source, slot, 'STABLE');
  }
}

function setSlot(node: ManagedNode, slot: number, ...state: string[]): Promise<unknown> {
  return node.command('CLUSTER', 'SETSLOT', slot, ...state);
}

async function isUp({ masters }: Topology): Promise<boolean> {
  const reports = await Promise.all(masters.map((node) => node.command('CLUSTER', 'INFO')));
  return reports.every((report) => String(report).includes('cluster_state:ok'));
}

/** If the time runs out, the next step reports what is wrong. */
async function waitUntil({ manager }: Topology, isDone: () => Promise<boolean>): Promise<void> {
  for (let polls = 0; polls < MAX_POLLS && !(await isDone()); polls++)
    await pause(manager.stdio, POLL_MS);
}
