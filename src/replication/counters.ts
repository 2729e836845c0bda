/** The replication counters of INFO. CONFIG RESETSTAT resets them. */
import { DOUBLE_FIELD } from '../datastructs/double-field.js';
import { RateSampler } from '../server/rate-sampler.js';
import { RecentEvents } from '../server/recent-events.js';

export class ReplicationCounters {
  /** `sync_full` */
  fullSyncs = 0;
  /** `sync_partial_ok` and `sync_partial_err`. */
  partialSyncs = 0;
  refusedPartialSyncs = 0;
  /** `served` leaves out backups, which announce no port. */
  readonly recentFullSyncs = new RecentEvents(['served', 'after_refusal', 'received']);
  /** Bytes received from the master and sent to replicas, including snapshots. */
  inputBytes = DOUBLE_FIELD;
  outputBytes = DOUBLE_FIELD;
  /** In bytes per second. */
  readonly inputRate = new RateSampler();
  readonly outputRate = new RateSampler();
  /** In a synchronous group: how often a client's output has waited, and for how long in total. */
  groupWaits = 0;
  groupWaitMicros = DOUBLE_FIELD;
  /** Clients that were closed because their output was not confirmed. */
  groupClosedClients = 0;

  constructor() {
    this.reset();
  }

  /** Takes a sample for the rates. @param micros monotonic time */
  sample(micros: number): void {
    const seconds = micros / 1e6;
    this.inputRate.sample(this.inputBytes, seconds);
    this.outputRate.sample(this.outputBytes, seconds);
  }

  reset(): void {
    this.fullSyncs = 0;
    this.partialSyncs = 0;
    this.refusedPartialSyncs = 0;
    this.recentFullSyncs.reset();
    this.inputBytes = 0;
    this.outputBytes = 0;
    this.inputRate.reset();
    this.outputRate.reset();
    this.groupWaits = 0;
    this.groupWaitMicros = 0;
    this.groupClosedClients = 0;
  }
}
