/**
 * Totals that take a visit to every client. The cron counts them ten times a second. With many
 * clients, INFO shows its result, as Redis does for client memory.
 */
import type { Clock } from '../api/clock.js';
import type { Client } from './client.js';

/** Up to this many clients are counted afresh for every caller. */
const FEW_CLIENTS = 32;
/** Older totals are not used, since the cron may be slow or stopped. */
const MAX_AGE_US = 200_000;
/** A client is active for this long after its last input. */
const ACTIVE_MS = 512;

export class ClientTotals {
  memoryBytes = 0;
  /** The part of that which is output that waits for a synchronous group. */
  heldBytes = 0;
  active = 0;
  /** The number of clients of each I/O thread that has any. The main thread is number 0. */
  byThread: (number | undefined)[] = [];
  /** The memory of the connections that a member of a synchronous group forwards. */
  forwardedBytes: () => number = () => 0;
  private counted = 0;
  private countedUs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly clients: ReadonlyMap<number, Client>,
    private readonly clock: Clock,
  ) {}

  recent(): this {
    const { size } = this.clients;
    const isUsable =
      size > FEW_CLIENTS &&
      Math.abs(size - this.counted) <= FEW_CLIENTS &&
      this.clock.micros() - this.countedUs < MAX_AGE_US;
    return isUsable ? this : this.recount();
  }

  recount(): this {
    const { clients, clock } = this;
    const activeFromMs = clock.monotonicNow() - ACTIVE_MS;
    this.memoryBytes = this.forwardedBytes();
    this.heldBytes = this.active = 0;
    this.byThread = [0];
    for (const { lastInteractionMs, memoryBytes, output, transport } of clients.values()) {
      const { ioThread = 0 } = transport;
      this.memoryBytes += memoryBytes;
      this.heldBytes += output.heldBytes;
      if (lastInteractionMs > activeFromMs) this.active++;
      this.byThread[ioThread] = (this.byThread[ioThread] ?? 0) + 1;
    }
    this.counted = clients.size;
    this.countedUs = clock.micros();
    return this;
  }
}
