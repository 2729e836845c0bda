/** Slot ownership in a cluster: what is needed to serve a command or redirect its client. */
import type { ClientApi } from '../client.js';

/** Which clients may use a slot's keys on this node without further checks. */
export const Served = { Nobody: 0, All: 1, Readers: 2 } as const;

export interface SlotRoutes {
  /** A Served value for each slot. */
  readonly served: Uint8Array;
  /**
   * The monotonic time until which these routes are valid. A node whose process stalled beyond that
   * may have been failed over meanwhile.
   */
  readonly validUntilMs: number;
  /** Whether the cluster is up. */
  readonly isUp: boolean;
  /** Also false while this node and another master both claim the slot and neither has won. */
  hasOwner(slot: number): boolean;
  isMine(slot: number): boolean;
  /** Whether this node is a replica of the slot's owner. */
  isMasters(slot: number): boolean;
  /** Whether the slot is in the MIGRATING or IMPORTING state of a key-by-key migration. */
  isMigrating(slot: number): boolean;
  isImporting(slot: number): boolean;
  /** Whether the slot is IMPORTING, and not merely because a migration has left keys here. */
  expectsKeys(slot: number): boolean;
  /**
   * Whether a command with these bits must wait because the slot is being copied or handed over.
   */
  holds(slot: number, bits: number): boolean;
  /** Whether keys must not migrate now, because a cluster-wide query is reading them. */
  holdsMigration(): boolean;
  /** Whether any slot is held. */
  readonly isHolding: boolean;
  /**
   * `host:port` of the slot's owner, for MOVED; undefined if another node has taken over its
   * address.
   */
  ownerAddress(slot: number, client: ClientApi): string | undefined;
  /** `host:port` of the node that the slot is migrating to, for ASK. */
  targetAddress(slot: number, client: ClientApi): string;
}

/** Whether the slot is this node's, or its master's. */
export function isOfShard(routes: SlotRoutes, slot: number): boolean {
  return routes.isMine(slot) || routes.isMasters(slot);
}
