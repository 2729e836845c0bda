/** Whose the slots of a cluster are: what has to be known to run a command or to send its client elsewhere. */
import type { ClientApi } from '../client.js';

/** Who may use a slot's keys here without a further question. */
export const Served = { Nobody: 0, All: 1, Readers: 2 } as const;

export interface SlotRoutes {
  /** By slot, one of Served. */
  readonly served: Uint8Array;
  /**
   * Until when all this holds, by the monotonic clock. A process that has stood still for longer may have been
   * replaced meanwhile.
   */
  readonly validUntilMs: number;
  /** Whether the cluster is up. */
  readonly isUp: boolean;
  /** False also while this node and another master both claim the slot, and neither has won. */
  hasOwner(slot: number): boolean;
  isMine(slot: number): boolean;
  /** Whether this is a replica of the slot's owner. */
  isMasters(slot: number): boolean;
  /** Whether the slot is on its way to another node, or from another to this one, key by key. */
  isMigrating(slot: number): boolean;
  isImporting(slot: number): boolean;
  /** Whether a command with these bits has to wait: the slot is being copied, or handed over. */
  holds(slot: number, bits: number): boolean;
  /** Whether any slot is held. */
  readonly isHolding: boolean;
  /** `host:port` of the slot's owner, for a redirection; undefined: another node has taken its address. */
  ownerAddress(slot: number, client: ClientApi): string | undefined;
  /** `host:port` of the node that the slot is on its way to. */
  targetAddress(slot: number, client: ClientApi): string;
}

/** Whether the slot is this node's, or its master's. */
export function isOfShard(routes: SlotRoutes, slot: number): boolean {
  return routes.isMine(slot) || routes.isMasters(slot);
}
