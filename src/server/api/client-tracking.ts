/** A client's CLIENT TRACKING settings, as commands see them. */

/**
 * Which of the keys that a client reads are tracked: all, or those selected with CLIENT CACHING.
 */
export type CachingMode = 'all' | 'optin' | 'optout';

export interface ClientTracking {
  /** The ID of the client that receives the invalidation messages; 0 for the client itself. */
  readonly redirect: number;
  readonly isBcast: boolean;
  readonly mode: CachingMode;
  readonly noLoop: boolean;
  /** Whether CLIENT CACHING was called for the next command. */
  readonly hasChosen: boolean;
  /** In byte order. */
  readonly prefixes: readonly Uint8Array[];
  /** The memory used by the prefixes. */
  readonly bytes: number;
}
