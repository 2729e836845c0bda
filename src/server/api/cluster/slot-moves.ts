/** Whole slots that move from one node of a cluster to another, atomically, as commands see it. */
import type { ClientApi } from '../client.js';

/** Slots that follow each other, both ends included. */
export interface SlotRange {
  readonly from: number;
  readonly to: number;
}

export interface SlotOrder {
  /** Unset: it gets a new one. */
  readonly name?: string;
  readonly ranges: readonly SlotRange[];
  readonly targetId: string;
}

/** In Valkey's words. The last three are ends. */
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
  /** Unix ms: of its begin, its last change of state, and the other node's last word. */
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly ackedMs: number;
  /** For how long commands have waited at the source. */
  readonly pausedMs: number;
  readonly state: MoveState;
  /** Why it has failed. */
  readonly message: string;
  /** That wait to be sent. */
  readonly queuedBytes: number;
}

/** What can't be done throws a ReplyError. */
export interface SlotMovesApi {
  /** Begins to send slots: all of these orders, or none. */
  start(orders: readonly SlotOrder[]): void;
  cancel(): void;
  /** At either end. @returns false: it is over, or too far for that */
  cancelOne(name: string): boolean;
  /** Asks the owner of these slots to send them here. @returns the name of the move */
  requestImport(slots: readonly number[]): string;
  /** Another node has asked so. */
  sendRequested(name: string, targetId: string, ranges: string): void;
  /** Those under way and the last that have ended, the newest first. */
  all(): readonly MoveFacts[];
  /** Refuses while any is under way: slots can't move key by key as well. */
  requireNone(): void;

  /** The client is a node that is about to send slots. @returns how many replicas follow this node */
  beginImport(client: ClientApi, name: string, sourceId: string, ranges: string): number;
  /** All has come. The slots may be taken within so long. */
  prepareImport(client: ClientApi, withinMs: number): void;
  finishImport(client: ClientApi, sourceEpoch: number): void;
  /** The master's stream has brought a message. @returns whether it was about slots, and is for no client */
  hearMaster(channel: string, message: string): boolean;
}
