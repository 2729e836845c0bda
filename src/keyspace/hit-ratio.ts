/** What lookups, eviction and reports see of `hit-ratio-estimation` (server/memory/hit-ratio). */
import type { Database } from './database.js';

/** The bits that describe a lookup: it counts as a hit or miss; it updates the access clock. */
export const COUNTS = 1;
export const TOUCHES = 2;

/** The running command: a part of Call. */
export interface LookupContext {
  readonly db: Database;
  readonly now: number;
  readonly dirty: number;
  readonly command: { readonly bits: number };
  readonly client: { readonly flags: number };
}

export interface HitRatioCurve {
  readonly status: 'ok' | 'too-few-keys' | 'too-few-reads';
  readonly sampledKeys: number;
  /** Empty unless the status is `ok`. `factor` is the size as a multiple of the current one. */
  readonly points: readonly { factor: number; bytes: number; ratio: number }[];
  /** The server's own ratio over the same reads, and whether the point for its size agrees. */
  readonly check?: { readonly countedRatio: number; readonly isReliable: boolean };
}

export interface HitRatioEstimate {
  readonly memoryBytes: number;
  /** @param e the entry, even if it has expired, or 0 */
  lookedUp(call: LookupContext, hash: number, e: number, bits: number): void;
  beforeEviction(db: Database, e: number): void;
  cron(): void;
  /** Forgets the reads so far, and keeps the sampled keys. */
  resetCounters(): void;
  curve(): HitRatioCurve;
}
