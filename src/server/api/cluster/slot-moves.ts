/** The interface for atomic slot migration: moving whole slots between cluster nodes. */
import type { ClientApi } from '../client.js';

/** A contiguous range of slots, inclusive at both ends. */
export interface SlotRange {
  readonly from: number;
  readonly to: number;
}

/** Merges consecutive slots into ranges. */
export function toRanges(slots: Iterable<number>): SlotRange[] {
  const ranges: { from: number; to: number }[] = [];
  for (const slot of slots) {
    const last = ranges.at(-1);
    if (last?.to === slot - 1) last.to = slot;
    else ranges.push({ from: slot, to: slot });
  }
  return ranges;
}

export interface SlotOrder {
  /** Generated if unset. */
  readonly name?: string;
  readonly ranges: readonly SlotRange[];
  readonly targetId: string;
}

/** The states, as Valkey names them. The last three are final. */
export type MoveState =
  | 'connecting'
  | 'snapshotting'
  | 'replicating'
  | 'failover-paused'
  | 'failover-granted'
  | 'receiving-snapshot'
  | 'failover-requested'
  | 'success'
  | 'failed'
  | 'cancelled';

export interface MoveFacts extends SlotOrder {
  readonly name: string;
  readonly operation: 'EXPORT' | 'IMPORT';
  readonly sourceId: string;
  /** Unix ms of the start, the last state change, and the other node's last message. */
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly ackedMs: number;
  /** How long commands were paused at the source. */
  readonly pausedMs: number;
  readonly state: MoveState;
  /** The reason for the failure. */
  readonly message: string;
  /** The bytes waiting to be sent. */
  readonly queuedBytes: number;
}

/** The deletion of the keys that migrations leave behind. A job lasts until no such key is left. */
export interface TrimFacts {
  readonly isRunning: boolean;
  /** The keys of the running or the last job, and how many of them it has deleted. */
  readonly keys: number;
  readonly trimmed: number;
  /** Counts of jobs. One is cancelled when the node becomes a replica. */
  readonly started: number;
  readonly cancelled: number;
}

/** Slots whose keys this node has but does not serve: an import is unfinished, or they are being deleted. */
export interface StraySlots {
  /** False if `isStray` is false for every slot. */
  readonly mayExist: boolean;
  isStray(slot: number): boolean;
  trimFacts(): TrimFacts;
}

/** Methods throw a ReplyError if the operation is not possible. */
export interface SlotMovesApi {
  readonly strays: StraySlots;
  readonly runningCount: number;
  /** Starts exporting slots: all of these orders or none. */
  start(orders: readonly SlotOrder[]): void;
  cancel(): void;
  /** Cancels a migration, on either node. @returns false if it has ended or is too far along */
  cancelOne(name: string): boolean;
  /** Asks the owner of these slots to send them here. @returns the name of the migration */
  requestImport(slots: readonly number[]): string;
  /** Starts an export that another node requested with `requestImport`. */
  sendRequested(name: string, targetId: string, ranges: string): void;
  /** The running and the recently finished migrations, newest first. */
  all(): readonly MoveFacts[];
  /**
   * Throws while a migration is running, since key-by-key migration cannot run at the same time.
   */
  requireNone(): void;

  /** Starts an import from the source node `client`. */
  beginImport(client: ClientApi, name: string, sourceId: string, ranges: string): void;
  /** The source's WAIT: blocks it until the replicas that need the imported keys have them. */
  awaitImportReplicas(client: ClientApi): void;
  /** All data has arrived; this node may take over the slots within `withinMs`. */
  prepareImport(client: ClientApi, withinMs: number): void;
  finishImport(client: ClientApi, sourceEpoch: number): void;
  /**
   * Handles a Pub/Sub message from the replication stream.
   * @returns true if it was an internal message about slots, which clients must not receive
   */
  hearMaster(channel: string, message: string): boolean;
  /** Records an atomic import that a Redis or Valkey master reports in its stream or AOF. */
  masterImports(name: string, ranges: readonly SlotRange[]): void;
  masterImportEnded(name: string): void;
}
