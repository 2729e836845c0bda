/** Request and reply size statistics, for COMMANDLOG and CLUSTER SLOT-STATS. */
import type { SlowLogApi } from './slowlog.js';

/** Totals per slot. */
export interface SlotCounters {
  readonly usec: Float64Array;
  readonly bytesIn: Float64Array;
  readonly bytesOut: Float64Array;
}

export interface TrafficApi {
  readonly largeRequests: SlowLogApi;
  readonly largeReplies: SlowLogApi;
  /** Undefined while slot statistics are disabled. */
  readonly slots: SlotCounters | undefined;
}
