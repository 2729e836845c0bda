/** The cures of a cluster's problems that run `respd cli --cluster`, with its addresses and IDs filled in. */
import { parseAddress } from '../cluster/nodes-table.js';
import { hasSlots, isWorking, type Member, replicasOf } from '../cluster/problems.js';
import { itemsOf, type Reading } from './reading.js';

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
  return `Run ${manager(`fix ${target(node)}`)}, which assigns the slots. It does not bring back the keys of a master that has left the cluster.`;
}

/** @returns undefined where the cure of CLUSTER EXPLAIN is complete */
export function downCure(
  member: Member,
  view: Reading,
  readingOf: (id: string) => Reading | undefined,
): string | undefined {
  const isReplaced = member.flags.includes('noaddr');
  if (!isReplaced && !member.flags.includes('fail')) return undefined;
  // A node that is not told brings it back to the others after a minute.
  const forget = manager(`call ${target(view)} CLUSTER FORGET ${member.id}`);
  const revive = isReplaced
    ? 'If it has moved, send CLUSTER MEET with its new address. If it has restarted without its nodes.conf, it is a new node now.'
    : 'Start it again. If it is running, check that the network lets the other nodes connect to its bus port.';
  if (!hasSlots(member)) return `${revive} If it is gone for good, run ${forget}.`;
  const replicas = replicasOf(member, view.members).filter(isWorking);
  const successor = replicas.find(({ id }) => !hasMissedImport(readingOf(id)));
  if (successor !== undefined)
    return `If its replica ${successor.name} does not take over, it may lack writes, so start the master again if it still has its data. Otherwise send that replica \`CLUSTER FAILOVER FORCE\`. Then run the doctor again.`;
  if (replicas.length > 0)
    return `${revive} Its replica ${replicas[0]!.name} lacks the keys of a slot migration. Only if the master's data is lost for good, send that replica \`CLUSTER FAILOVER FORCE\`.`;
  return `${revive} If its data is lost for good, run ${forget}, and then run the doctor again.`;
}

function hasMissedImport(node: Reading | undefined): boolean {
  const problems = itemsOf(node?.replies.get('CLUSTER EXPLAIN PROBLEMS'));
  return problems.some((problem) => String(itemsOf(problem)[0]) === 'import-missed');
}
