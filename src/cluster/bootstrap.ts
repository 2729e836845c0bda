/**
 * Bootstraps a whole, empty cluster at once. Each node gets a nodes.conf that already lists all
 * nodes, so no CLUSTER MEET is needed. Until its cluster state is first ok, such a node
 * has never served a client and cannot have been replaced in a failover, so it skips
 * the startup delays that guard against that (state/health.ts).
 */
import { SLOT_COUNT } from '../keyspace/key-slot.js';
import type { Replication } from '../replication/replication.js';
import type { ClusterState } from './state/cluster-state.js';

export interface PlannedNode {
  readonly id: string;
  readonly ip: string;
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
}

/** A respd-specific nodes.conf variable, which Redis ignores. The node's first save drops it. */
export const NEVER_SERVED_LINE = 'vars newborn 1\n';

/**
 * Generates the initial nodes.conf of each node.
 * @param masters the first `masters` nodes are masters; the others become their replicas,
 *   round-robin
 */
export function firstNodesFiles(nodes: readonly PlannedNode[], masters: number): string[] {
  const firstSlot = (shard: number) => Math.round((shard * SLOT_COUNT) / masters);
  return nodes.map((myself) => {
    const lines = nodes.map(({ busPort, id, ip, port, tlsPort }, i) => {
      const shard = i % masters;
      const masterId = nodes[shard]!.id;
      const address = `${ip}:${port}@${busPort},,tls-port=${tlsPort},shard-id=${masterId}`;
      const role = `${id === myself.id ? 'myself,' : ''}${i < masters ? 'master -' : `slave ${masterId}`}`;
      const slots = i < masters ? ` ${firstSlot(shard)}-${firstSlot(shard + 1) - 1}` : '';
      return `${id} ${address} ${role} 0 0 ${shard + 1} connected${slots}\n`;
    });
    return `${lines.join('')}vars currentEpoch ${masters} lastVoteEpoch 0\n${NEVER_SERVED_LINE}`;
  });
}

/**
 * Speeds up the first sync of a bootstrapped node. CLUSTER SLOTS lists a replica only once its
 * replication offset is above 0, which normally takes the master's first PING plus some gossip: 10
 * s or more. Here the master sends that PING as soon as a replica is online, and the replica
 * broadcasts its offset immediately.
 */
export class FirstSync {
  private pingedReplicas = 0;

  constructor(
    private readonly replication: Replication,
    private readonly state: ClusterState,
  ) {
    replication.link.cron();
  }

  /** Called at the end of each turn. @returns whether it must be called again */
  resume(): boolean {
    const { facts, myself } = this.state.view;
    if (!myself.isMaster) {
      if (facts.offset > 0) this.state.announce();
      return facts.offset === 0;
    }
    const { fullSyncs, replicas, replicationCron } = this.replication;
    fullSyncs.startIfReady();
    const online = [...replicas.all()].filter(({ state }) => state === 'online').length;
    if (online > this.pingedReplicas) replicationCron.ping();
    this.pingedReplicas = online;
    return online < myself.replicas.size;
  }
}
