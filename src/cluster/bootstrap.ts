/**
 * A cluster that is started as a whole, without data. Each node is given a nodes.conf that names all, so nobody has
 * to meet. And since no node has ever served, none can have been replaced: the waits that guard against that are
 * left out (state/health.ts).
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

/** A variable of respd's own, which Redis skips. The node's first save leaves it out. */
export const NEWBORN_LINE = 'vars newborn 1\n';

/** The first nodes.conf of each node. @param masters so many come first; the others are their replicas in turn */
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
    return `${lines.join('')}vars currentEpoch ${masters} lastVoteEpoch 0\n${NEWBORN_LINE}`;
  });
}

/**
 * Clients are told of a replica only when its offset is above 0, which takes the master's first PING and then some
 * gossip: 10 s and more. A newborn node does its part of that at once.
 */
export class FirstSync {
  private pingedReplicas = 0;

  constructor(
    private readonly replication: Replication,
    private readonly state: ClusterState,
  ) {
    replication.link.cron();
  }

  /** At the end of each turn. @returns whether there is more to do */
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
