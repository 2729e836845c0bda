/**
 * The interface for client-side caching: CLIENT TRACKING, CACHING, TRACKINGINFO, GETREDIR.
 *
 * Source: https://redis.io/docs/latest/develop/reference/client-side-caching/
 */
import type { ClientApi } from './client.js';

/** The options of CLIENT TRACKING ON. */
export interface TrackingOptions {
  /** The ID of the client that receives the invalidation messages; 0 for the client itself. */
  readonly redirect: number;
  /**
   * BCAST: invalidate every changed key that matches a prefix, whether or not the client read it.
   */
  readonly isBcast: boolean;
  /** OPTIN: a command's keys are tracked only after CLIENT CACHING YES. */
  readonly optin: boolean;
  /** OPTOUT: a command's keys are tracked except after CLIENT CACHING NO. */
  readonly optout: boolean;
  /** NOLOOP: no invalidations for the client's own changes. */
  readonly noLoop: boolean;
  /** The BCAST prefixes; empty for all keys. */
  readonly prefixes: readonly Uint8Array[];
}

export interface TrackingApi {
  /**
   * @throws ReplyError if the options conflict with each other or with the client's current ones
   */
  enable(client: ClientApi, options: TrackingOptions): void;
  /** Turns tracking off, if it is on. */
  disable(client: ClientApi): void;
  /** Whether the client with this ID exists and can receive invalidation messages. */
  canRedirect(id: number): boolean;
  /** CLIENT CACHING: opts the next command in or out. The client must have tracking on. */
  chooseNext(client: ClientApi): void;
}

/** The tracking figures of INFO. */
export interface TrackingCounts {
  readonly clientCount: number;
  /** The number of tracked keys. `itemCount` is the number of (key, client) pairs. */
  readonly keyCount: number;
  readonly itemCount: number;
  readonly prefixCount: number;
}
