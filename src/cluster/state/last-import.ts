/**
 * A replica that has missed an atomic slot import is not elected until it has caught up. It would
 * take over the imported slots without their keys, and so lose writes that WAIT has confirmed.
 *
 * The target records where the import ends in its replication stream. That record is part of its
 * claim: it is saved with the slots, travels with them in packets, and passes to a promoted replica.
 * A majority of the masters knows the claim before the slots are served, and these refuse their
 * votes to a candidate that does not know it (votes.ts). The candidate then compares the record
 * with its own data. docs/epochs-design.md has the format and the limits.
 */
import type { Problem } from '../../text/problem.js';
import { HISTORY_DIGITS, type LastImport } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { ClusterView } from './view.js';

export const MISSED_IMPORT: Problem = [
  'This replica lacks keys that its master has imported by an atomic slot migration, so it is not elected.',
  'Start the master or another of its replicas. If their data is lost, CLUSTER FAILOVER FORCE promotes this replica without those keys.',
];

/** Whether this node is a replica whose data lacks the last import of its shard. */
export function hasMissedImport({ facts, myself: { master } }: ClusterView): boolean {
  if (master === undefined || facts.data === undefined) return false;
  const { epoch, history, offset } = master.lastImport;
  const { data } = facts;
  // A master that has been restored or forced into its role may lack the import itself.
  const continues = historyOf(data.previousId) === history && master.offset >= offset;
  if (historyOf(data.id) === history || continues) return data.offset < offset;
  // Offsets of different histories cannot be compared. A later history has a later epoch.
  return data.masterEpoch < epoch;
}

export function historyOf(replicationId: string): string {
  return replicationId.slice(0, HISTORY_DIGITS);
}

/**
 * Takes the record from a packet.
 * @param source 'own' if the master has sent it itself. Another node's record may be outdated.
 */
export function noteImport(
  view: ClusterView,
  master: ClusterNode,
  lastImport: LastImport,
  source: 'own' | 'relayed',
): void {
  const { epoch } = lastImport;
  const known = master.lastImport.epoch;
  if (!master.isMaster || epoch > master.configEpoch) return;
  if (source === 'own' ? epoch === known : epoch <= known) return;
  master.lastImport = lastImport;
  view.changed(true);
}
