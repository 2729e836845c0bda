/**
 * Plans a new cluster: which nodes are masters, their slots, and the master of each replica. The
 * nodes of a shard should be on different hosts, so that it survives the loss of one.
 */
import { SLOT_COUNT } from '../../../keyspace/key-slot.js';

interface OnHost {
  readonly host: string;
}

export interface Shard<T> {
  readonly master: T;
  readonly firstSlot: number;
  readonly lastSlot: number;
  readonly replicas: T[];
}

/** The other nodes are dealt to the masters as replicas: `replicasEach` to each, then the rest in turn. */
export function planShards<T extends OnHost>(
  nodes: readonly T[],
  masterCount: number,
  replicasEach: number,
): Shard<T>[] {
  const ordered = alternateHosts(nodes);
  const boundary = (i: number) => Math.round((i * SLOT_COUNT) / masterCount);
  const shards = ordered.slice(0, masterCount).map(
    (master, i): Shard<T> => ({
      master,
      firstSlot: boundary(i),
      lastSlot: boundary(i + 1) - 1,
      replicas: [],
    }),
  );
  // Starting with the second one shifts the replicas against the masters by one host.
  const spare = [...ordered.slice(masterCount + 1), ...ordered.slice(masterCount, masterCount + 1)];
  const deal = ({ master, replicas }: Shard<T>) => {
    const elsewhere = spare.findIndex(({ host }) => host !== master.host);
    replicas.push(...spare.splice(Math.max(elsewhere, 0), 1));
  };
  for (const shard of shards) for (let i = 0; i < replicasEach; i++) deal(shard);
  while (spare.length > 0) shards.forEach(deal);
  return shards;
}

/** One node of each host, then a second one of each, and so on. */
function alternateHosts<T extends OnHost>(nodes: readonly T[]): T[] {
  const hosts = [...new Set(nodes.map(({ host }) => host))];
  const groups = hosts.map((host) => nodes.filter((node) => node.host === host));
  return nodes.flatMap((_, round) => groups.flatMap((group) => group.slice(round, round + 1)));
}

/** Counts the replicas on their master's host, and those on the host of an earlier replica. */
export function sharedHosts(shards: readonly Shard<OnHost>[]): {
  withMaster: number;
  withReplica: number;
} {
  const counts = { withMaster: 0, withReplica: 0 };
  for (const { master, replicas } of shards) {
    const hosts = replicas.map(({ host }) => host);
    counts.withMaster += hosts.filter((host) => host === master.host).length;
    counts.withReplica += hosts.length - new Set(hosts).size;
  }
  return counts;
}

/** Swaps replicas between shards for as long as a swap leaves fewer of them on shared hosts. */
export function separateHosts<T extends OnHost>(shards: readonly Shard<T>[]): void {
  const places = shards.flatMap((shard) => shard.replicas.map((_, index) => ({ shard, index })));
  type Place = (typeof places)[number];
  const swap = (a: Place, b: Place) => {
    const replica = a.shard.replicas[a.index]!;
    a.shard.replicas[a.index] = b.shard.replicas[b.index]!;
    b.shard.replicas[b.index] = replica;
  };
  const cost = (a: Place, b: Place) => {
    const { withMaster, withReplica } = sharedHosts([a.shard, b.shard]);
    return withMaster * places.length + withReplica;
  };
  for (let hasImproved = true; hasImproved;) {
    hasImproved = false;
    for (const a of places) {
      for (const b of places) {
        const before = cost(a, b);
        swap(a, b);
        if (cost(a, b) < before) hasImproved = true;
        else swap(a, b);
      }
    }
  }
}
