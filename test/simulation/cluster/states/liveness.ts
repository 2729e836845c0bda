/**
 * Liveness properties, which must hold after the faults end. The checks return what is still wrong.
 *
 *     C8   All nodes agree on slot owners and replicas' masters, and the respd nodes on the secret.
 *          Masters' epochs differ.
 *     C9   If most masters are alive, and each dead one has a replica with its data, the cluster
 *          is up everywhere.
 *     C10  Every pair of nodes has two links. Replicas replicate masters. No node is in
 *          handshake, PFAIL or FAIL.
 */
import type { ClusterNode } from '../../../../src/cluster/state/cluster-node.js';
import { isSameMap } from '../../../../src/cluster/state/slot-map.js';
import type { Group } from './group.js';
import type { Machine } from './machine.js';

/** Checks C9 among the live nodes. */
export function lackOfService(group: Group): string | undefined {
  for (const { host, view } of group.live) {
    if (!view.isUp) return `C9: the cluster is down on ${host.name}`;
    for (const slot of group.slots) {
      const owner = group.withId(view.slots.ownerOf(slot)?.id);
      if (!owner?.host.isUp || !owner.serves(slot)) {
        return `C9: ${host.name} sends slot ${slot} to ${owner?.host.name}, which does not serve it`;
      }
    }
  }
  return undefined;
}

/** Whether C9 promises service without some machines, by the newest that the others know. */
export function canServe(group: Group, live: readonly Machine[]): boolean {
  const masters = new Set(group.slots.map((slot) => newestOwner(live, slot)?.id));
  const dead = [...masters].filter((id) => !live.some((machine) => machine.id === id));
  const hasHeir = (id: string | undefined) =>
    live.some(
      ({ hasMastersData, settings, view }) =>
        view.shardMaster.id === id && (hasMastersData || settings.validityFactor === 0),
    );
  return 2 * dead.length < masters.size && dead.every(hasHeir);
}

function newestOwner(machines: readonly Machine[], slot: number): ClusterNode | undefined {
  let newest: ClusterNode | undefined;
  for (const { view } of machines) {
    const owner = view.slots.ownerOf(slot);
    if (owner === undefined || view.slots.unclaimed.has(slot)) continue;
    if (newest === undefined || owner.configEpoch > newest.configEpoch) newest = owner;
  }
  return newest;
}

/** Checks C8 to C10 when all cluster members are alive. */
export function disorder(group: Group): string | undefined {
  const { live } = group;
  for (const machine of live) {
    const { host, masterIp, view } = machine;
    if (view.nodes.size !== live.length) return `C10: ${host.name} knows ${view.nodes.size} nodes`;
    if (!view.shardMaster.isMaster) return `C10: ${host.name} follows no master`;
    if (masterIp !== view.myself.master?.ip) return `C10: ${host.name} replicates ${masterIp}`;
    for (const other of live) {
      const [rule, what] = disagreement(machine, other) ?? [];
      if (rule !== undefined) return `${rule}: ${host.name} ${what} ${other.host.name}`;
    }
  }
  return lackOfService(group);
}

function disagreement(machine: Machine, other: Machine): [rule: string, what: string] | undefined {
  const { view } = machine;
  const node = view.nodes.get(other.id);
  const truth = other.view.myself;
  if (node?.ip !== other.ip) return ['C8', 'lacks the address of'];
  if (node === truth) return undefined;
  if (!node.link?.isOpen || !node.inbound?.isOpen) return ['C10', 'lacks a link with'];
  if (!node.isWorking) return ['C10', 'doubts'];
  if (node.master?.id !== truth.master?.id) return ['C8', 'is wrong about the master of'];
  if (!isSameMap(node.slots, truth.slots)) return ['C8', 'is wrong about the slots of'];
  if (node.epoch !== truth.epoch) return ['C8', 'is wrong about the epoch of'];
  const shareSecret = !machine.speaksAsRedis && !other.speaksAsRedis;
  if (shareSecret && view.secret !== other.view.secret) return ['C8', 'has another secret than'];
  if (!node.isMaster || !view.myself.isMaster) return undefined;
  return node.configEpoch === view.myself.configEpoch ? ['C8', 'has the epoch of'] : undefined;
}
