/**
 * `client-output-buffer-limit`: decides, by client class, when a slow reader is disconnected.
 * Corresponds to Redis's checkClientOutputBufferLimits.
 *
 * The hard limit applies immediately, the soft limit once it has been exceeded for its number of
 * seconds. Up to UNLIMITED_BYTES of output per turn is always allowed, however low the limit: Redis
 * has a static buffer of that size per client, which it does not count either.
 *
 * Source: https://redis.io/docs/latest/develop/reference/clients/#output-buffer-limits
 */
import { ClientFlag } from '../api/client.js';

/** Output up to this many bytes is exempt from the limits. */
export const UNLIMITED_BYTES = 16 * 1024;
const REST_MONITOR = ClientFlag.Rest | ClientFlag.Monitor;

export interface OutputLimit {
  readonly hardBytes: number;
  readonly softBytes: number;
  readonly softSeconds: number;
}

/** The limits of each client class; 0 means no limit. */
export interface OutputLimitValues {
  readonly normal: OutputLimit;
  readonly replica: OutputLimit;
  readonly pubsub: OutputLimit;
}

/**
 * The master and monitors count as normal clients, but a monitor's event stream over HTTP is limited
 * like a subscriber's.
 */
export function outputClassOf(flags: number): keyof OutputLimitValues {
  const isReplica = (flags & (ClientFlag.Replica | ClientFlag.Monitor)) === ClientFlag.Replica;
  if ((flags & ClientFlag.Master) !== 0) return 'normal';
  if (isReplica) return 'replica';
  const isStream = (flags & REST_MONITOR) === REST_MONITOR;
  return isStream || (flags & ClientFlag.Pubsub) !== 0 ? 'pubsub' : 'normal';
}

export function outputLimitOf(values: OutputLimitValues, flags: number): OutputLimit {
  return values[outputClassOf(flags)];
}

/** Tracks how long one client has been over its soft limit. */
export class OutputWatch {
  /** When the client exceeded the soft limit, or 0 if it is below it. */
  private softSinceMs = 0;

  /**
   * Whether the client must be disconnected.
   * @param bytes its pending output
   * @param nowMs monotonic time
   * @param backlogBytes for a replica, the size of the replication backlog. Neither limit is
   *   lower than this, because the backlog holds that memory anyway.
   */
  isExceeded(limit: OutputLimit, bytes: number, nowMs: number, backlogBytes = 0): boolean {
    const { hardBytes, softBytes, softSeconds } = limit;
    if (hardBytes > 0 && bytes >= Math.max(hardBytes, backlogBytes)) return true;
    if (softBytes === 0 || bytes < Math.max(softBytes, backlogBytes)) {
      this.softSinceMs = 0;
      return false;
    }
    if (this.softSinceMs === 0) this.softSinceMs = nowMs;
    return nowMs - this.softSinceMs > softSeconds * 1000;
  }
}
