/** What is known of the sizes of requests and replies, as commands see it. */
import type { SlowLogApi } from './slowlog.js';

/** Sums over the commands of each slot. */
export interface SlotCounters {
  readonly usec: Float64Array;
  readonly bytesIn: Float64Array;
  readonly bytesOut: Float64Array;
}

export interface TrafficApi {
  readonly largeRequests: SlowLogApi;
  readonly largeReplies: SlowLogApi;
  /** Undefined: nothing is counted. */
  readonly slots: SlotCounters | undefined;
}
