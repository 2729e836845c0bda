/**
 * Commands without keys that answer for the whole cluster, such as FT.SEARCH and TS.MRANGE. A module says how
 * to split and merge, and the cluster does the rest (cluster/fan-out).
 *
 *     client ──command──▶ coordinator ──shard request + command──▶ each shard: part(shard request) ──▶ items
 *                          merge(shards) ◀─────────────────────────────────────────────────────────────┘
 *
 * Each shard runs the client's own command, as the client's user, so the gate and the ACL apply there as
 * usual. Its handler sees the role `shard`, and calls `serve`. A shard keeps no state between two rounds.
 *
 * The types of shard requests and items are a wire format: cluster/fan-out/codec.ts says what they may contain,
 * and how they may change. A class instance arrives as a plain object. Items are encoded in batches between yields:
 * split a large result into many items.
 */
import type { Work } from '../../../datastructs/work.js';

/**
 * `alone` if this node's keys are the whole answer: outside a cluster, in a cluster of one shard, with
 * `cluster-query-scope node`, and for a replayed command.
 */
export type FanOutRole = 'alone' | 'coordinator' | 'shard';

export interface ShardScope {
  /** Set if this node may hold copies of another shard's keys. Those must be left out. @param key latin1 */
  readonly isForeign: ((key: string) => boolean) | undefined;
}

/** One shard's share of a round. It also runs on the coordinator, if that is a master. */
export type ShardPart<ShardRequest> = (
  shardRequest: ShardRequest,
  scope: ShardScope,
) => Work<readonly unknown[]>;

export interface ShardReply<Item> {
  readonly nodeId: string;
  readonly items: readonly Item[];
}

export interface Shards<ShardRequest> {
  /** Runs a round on all shards at once. @throws ReplyError that names a shard that has failed */
  ask<Item>(shardRequest: ShardRequest): Work<ShardReply<Item>[]>;
  /** Like `ask`, with a request for each shard. Undefined skips the shard. */
  askEach<Item>(requestFor: (nodeId: string) => ShardRequest | undefined): Work<ShardReply<Item>[]>;
  /** One line for each shard that is left out under `cluster-query-partial-results`. */
  readonly warnings: readonly string[];
}

export interface GatherOptions {
  /** The error in a transaction or script, where a command cannot wait for other nodes. */
  readonly cannotBlock: string;
  /** How long a shard may work on a round, in addition to `cluster-query-timeout`. */
  readonly graceMs?: number;
  /** Asks these nodes, whatever their roles and slots are now. For reading on from the shards' cursors. */
  readonly nodeIds?: readonly string[];
  /** Set if the part calls `gather` in turn, as the owner of a cursor does for a forwarded read. */
  readonly forwards?: boolean;
}

/** All members refer to the running command. The generators must run as its long read (../long-reads.ts). */
export interface FanOutApi {
  readonly role: FanOutRole;
  /**
   * Two readings differ if keys may have migrated from this node between them, or if it has failed over. A
   * shard's cursor uses it to tell a deleted key from a migrated one.
   */
  readonly departures: number;
  /** For the role `shard`: runs the part, and replies with its items. */
  serve<ShardRequest>(part: ShardPart<ShardRequest>): Work;
  /**
   * For the role `coordinator`. `merge` starts again if slots have moved between its rounds, so it must have
   * no effect other than its result.
   */
  gather<ShardRequest, Result>(
    part: ShardPart<ShardRequest>,
    merge: (shards: Shards<ShardRequest>) => Work<Result>,
    options: GatherOptions,
  ): Work<Result>;
  /** Runs a step of CLUSTER PEER. */
  peerStep(): void;
}
