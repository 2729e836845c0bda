/**
 * The interface of the latency monitor: events that took at least `latency-monitor-threshold`, by
 * event type.
 *
 * Source:
 * https://redis.io/docs/latest/operate/oss_and_stack/management/optimization/latency-monitor/
 */

/**
 * The event types, named as in Redis where it has them. `snapshot-slice`, `gc` and `event-loop` are
 * specific to respd, which has no `fork` event.
 */
export const LATENCY_EVENTS = [
  /** A command without the `fast` flag. */
  'command',
  /** A command with the `fast` flag. */
  'fast-command',
  /** One run of the active expire cycle. */
  'expire-cycle',
  /** One round of eviction under `maxmemory`. */
  'eviction-cycle',
  /** One slice of defragmentation. */
  'active-defrag-cycle',
  /** One slice of writing a snapshot. */
  'snapshot-slice',
  /** Any AOF write. */
  'aof-write',
  /** An AOF write during a background fsync. */
  'aof-write-pending-fsync',
  /** An AOF write while a snapshot was being written. */
  'aof-write-active-child',
  /** An AOF write in neither of those situations. */
  'aof-write-alone',
  /** An AOF fsync under `appendfsync always`. */
  'aof-fsync-always',
  /** Renaming a rewritten AOF. */
  'aof-rename',
  /** A pause of the JavaScript engine's garbage collector. */
  'gc',
  /** One turn of the event loop, from its first request to its last reply. */
  'event-loop',
] as const;

export type LatencyEvent = (typeof LATENCY_EVENTS)[number];

export interface LatencySample {
  /** Unix seconds. */
  readonly timeSec: number;
  /** The same moment in monotonic seconds, for computing its age. */
  readonly upSec: number;
  readonly ms: number;
}

/** The history of one event type. */
export interface LatencySeries {
  readonly event: LatencyEvent;
  /** The highest latency since the last reset. */
  readonly maxMs: number;
  /** The most recent seconds with an event, oldest first, each with its maximum. Never empty. */
  samples(): readonly LatencySample[];
}

export interface LatencyApi {
  /** Records an event if monitoring is on and `ms` reaches the threshold. */
  add(event: LatencyEvent, ms: number): void;
  /** All event types that have occurred, in order of first occurrence. */
  all(): Iterable<LatencySeries>;
  /** @param event case-sensitive */
  series(event: string): LatencySeries | undefined;
  /**
   * Resets these event types (case-insensitive), or all if none is given. @returns the number reset
   */
  reset(events: readonly string[]): number;
}
