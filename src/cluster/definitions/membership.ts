/**
 * Which cluster a node's definitions belong to. Redis Cluster has no ID, so a ledger takes one when it records its
 * first version, and keeps it. Masters with different IDs take nothing from each other, until one of them joins the
 * other's cluster and gives up its own versions. The cluster is where the slots are.
 */

import { createHash } from 'node:crypto';
import type { FanOutParts } from '../fan-out/parts.js';
import type { ClusterNode } from '../state/cluster-node.js';
import { type Entry, isVersioned } from './entry.js';

/** An ID that the nodes of a cluster arrive at without a message: a digest of its shards. */
export function deriveClusterId({ view }: FanOutParts): string {
  const owners = view.all.filter((node) => node.isVoter);
  const shards = (owners.length > 0 ? owners : [view.myself]).map((node) => node.shardId);
  return createHash('sha1').update(shards.sort().join()).digest('hex');
}

/**
 * Whether this node must join the cluster of `sender`. A replica follows its master, and a master without slots any
 * master that has some. Otherwise that cluster must be certain to serve more slots, or as many with the better
 * claim: only one of the two nodes has versions to lose, or else the lower ID.
 * @param idOf a node's cluster ID, or undefined if the node has not told it yet
 */
export function mustJoin(
  { view }: FanOutParts,
  sender: ClusterNode,
  entries: { readonly mine: readonly Entry[]; readonly theirs: readonly Entry[] },
  idOf: (node: ClusterNode) => string | undefined,
): boolean {
  const [mine, theirs] = [idOf(view.myself)!, idOf(sender)!];
  if (mine === theirs) return false;
  if (!view.myself.isMaster) return sender === view.myself.master;
  if (sender.isVoter && !view.myself.isVoter) return true;
  let lead = 0;
  for (const node of view.all) {
    if (!node.isVoter || (node !== view.myself && !node.isRespd)) continue;
    const id = idOf(node) ?? mine;
    if (id === theirs) lead += node.slotCount;
    else if (id === mine) lead -= node.slotCount;
  }
  if (lead !== 0) return lead > 0;
  const hasVersions = entries.theirs.some(isVersioned);
  return hasVersions === entries.mine.some(isVersioned) ? theirs < mine : hasVersions;
}
