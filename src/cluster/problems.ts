/**
 * The problems that a table of nodes shows. CLUSTER EXPLAIN takes the table from the node's own
 * state, and the doctor from CLUSTER NODES. Programs match these sentences, so they do not change.
 */
import { SLOT_COUNT } from '../keyspace/key-slot.js';
import { toRanges } from '../server/api/cluster/slot-moves.js';
import type { Problem } from '../text/problem.js';
import { slotsBetween } from './nodes-table.js';

export interface Member {
  readonly id: string;
  readonly name: string;
  readonly host: string;
  readonly busPort: number;
  /** As in CLUSTER NODES. */
  readonly flags: readonly string[];
  readonly masterId: string | undefined;
  readonly slots: readonly number[];
}

const SHOWN_RANGES = 8;
export const FIX = 'redis-cli --cluster fix';

export function hasSlots({ flags, slots }: Member): boolean {
  return flags.includes('master') && slots.length > 0;
}

export function isWorking({ flags }: Member): boolean {
  return !flags.includes('fail') && !flags.includes('fail?');
}

export function replicasOf<T extends Member>(master: Member, all: readonly T[]): T[] {
  return all.filter(({ masterId }) => masterId === master.id);
}

export function quorumProblem(all: readonly Member[]): Problem | undefined {
  const voters = all.filter(hasSlots);
  const working = voters.filter(isWorking).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  if (voters.length === 0 || working >= quorum) return undefined;
  return [
    `This node reaches ${working} of ${voters.length} masters, but needs ${quorum} to serve clients or hold an election.`,
    'Check the network. If the others are permanently lost, send CLUSTER FAILOVER TAKEOVER to their replicas.',
  ];
}

export function coverageProblem(all: readonly Member[]): Problem | undefined {
  if (all.reduce((sum, { slots }) => sum + slots.length, 0) === SLOT_COUNT) return undefined;
  const isOwned = new Uint8Array(SLOT_COUNT);
  for (const { slots } of all) for (const slot of slots) isOwned[slot] = 1;
  return [
    `No node serves ${slotsText(slotsBetween(0, SLOT_COUNT - 1).filter((slot) => !isOwned[slot]))}.`,
    `Send CLUSTER ADDSLOTSRANGE to a master, or run ${FIX}.`,
  ];
}

export function openSlotsProblem(slots: readonly number[], way: string, other: string): Problem {
  return [
    `This node is moving ${slotsText(slots)} ${way} ${other}.`,
    `If no resharding is running, run ${FIX}.`,
  ];
}

/** Why a node does not answer, if so. @param reports how many other masters agree, if known */
export function nodeProblem(
  node: Member,
  all: readonly Member[],
  reports?: number,
): Problem | undefined {
  const { busPort, flags, host, id, name } = node;
  if (flags.includes('handshake'))
    return [
      `No reply to the handshake yet from ${host}, bus port ${busPort}.`,
      'Check that this port is open, too.',
    ];
  if (flags.includes('noaddr'))
    return [
      `Another node has the address of ${id}.`,
      'Send CLUSTER MEET with its new address, or CLUSTER FORGET if it is gone.',
    ];
  if (flags.includes('fail')) return failureProblem(node, all);
  if (!flags.includes('fail?')) return undefined;
  const agreed = reports === undefined ? '' : ` Failure reports from other masters: ${reports}.`;
  return [
    `${name} does not answer this node (PFAIL).${agreed}`,
    `Check its process and its bus port ${busPort}.`,
  ];
}

function failureProblem(node: Member, all: readonly Member[]): Problem {
  const failed = `${node.name} has failed.`;
  if (!hasSlots(node))
    return [
      `${failed} It has no slots.`,
      `Restart it, or send CLUSTER FORGET ${node.id} to all other nodes.`,
    ];
  const slots = slotsText(node.slots);
  const successor = replicasOf(node, all).find(isWorking);
  if (successor === undefined)
    return [`${failed} No replica can take over ${slots}.`, 'Restart the node.'];
  return [
    `${failed} Its replica ${successor.name} has not taken over ${slots} yet.`,
    "Check that replica's server log, or send it CLUSTER FAILOVER FORCE.",
  ];
}

/** Why a master cannot fail over. A cluster without any replica is taken to be meant so. */
export function replicaProblem(node: Member, all: readonly Member[]): string | undefined {
  if (!hasSlots(node) || all.every(({ masterId }) => masterId === undefined)) return undefined;
  if (replicasOf(node, all).some(isWorking)) return undefined;
  return `${node.name} has no working replica: its slots cannot fail over.`;
}

export function slotsText(slots: readonly number[]): string {
  const ranges = toRanges(slots).map(({ from, to }) => (from === to ? from : `${from}-${to}`));
  const more = ranges.length > SHOWN_RANGES ? ` and others, ${slots.length} in all` : '';
  return `slot${slots.length > 1 ? 's' : ''} ${ranges.slice(0, SHOWN_RANGES).join(', ')}${more}`;
}
