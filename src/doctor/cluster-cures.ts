/** The cures of a cluster's problems that run `respd cli --cluster`, with its addresses and IDs filled in. */
import { parseAddress } from '../cluster/nodes-table.js';
import { hasSlots, type Member } from '../cluster/problems.js';
import type { Reading } from './reading.js';

export function manager(words: string): string {
  return `\`respd cli --cluster ${words}\``;
}

/** The cluster manager cannot use a Unix socket. */
export function target({ address }: Reading): string {
  return parseAddress(address) ? address : 'HOST:PORT';
}

/** Without a master's ID, the node joins the master with the fewest replicas, of which some may be down. */
export function addReplica(node: Reading, master?: Member): string {
  const of = master ? ` --cluster-master-id ${master.id}` : '';
  return manager(`add-node NEW-HOST:PORT ${target(node)} --cluster-slave${of}`);
}

export function fillEmptyMasters(node: Reading): string {
  return manager(`rebalance ${target(node)} --cluster-use-empty-masters`);
}

export function coverageCure(node: Reading): string {
  return `Run ${manager(`fix ${target(node)}`)}, which assigns them. It does not bring back the keys of a master that has left the cluster.`;
}

/** @returns undefined where the cure of CLUSTER EXPLAIN is complete */
export function downCure(member: Member, view: Reading): string | undefined {
  if (hasSlots(member) || !member.flags.some((flag) => flag === 'fail' || flag === 'noaddr'))
    return undefined;
  // A node that is not told brings it back to the others after a minute.
  const forget = manager(`call ${target(view)} CLUSTER FORGET ${member.id}`);
  const revive = member.flags.includes('noaddr')
    ? 'If it has moved, send CLUSTER MEET with its new address.'
    : 'Start it again. If it is running, check that the network lets the other nodes connect to its bus port.';
  return `${revive} If it is gone for good, run ${forget}.`;
}
