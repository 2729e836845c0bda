/**
 * Holds back the output of clients whose commands have already run: for `delay`, for `hang` inside a script,
 * and for `pause`.
 *
 * A hold is an offset in a client's output stream. The client's writes are cut short there, as if the socket
 * were full, so the rest waits in its output buffer, in order and under the usual limits. The timer of a hold
 * starts when there is output at its offset, so a blocking command is delayed from the time that it replies.
 */
import type { Clock, TimerHandle } from '../../server/api/clock.js';
import type { Client } from '../../server/clients/client.js';
import type { Outlet } from '../../server/clients/transport.js';

/** The reason for holds: a fault, or a pause. */
export interface Cause {
  /** How long each hold lasts; Infinity if it lasts until it is released. */
  readonly ms: number;
}

interface Hold {
  readonly cause: Cause;
  /** The offset of the first held byte. */
  readonly from: number;
  /** The offset of the last reply that the hold stands for. Replies of one turn share a hold. */
  last: number;
  hasStarted: boolean;
  timer: TimerHandle | undefined;
}

class HeldOutlet implements Outlet {
  readonly holds = new Set<Hold>();
  /** The number of bytes that have passed, which is the offset of the next one. */
  sent = 0;

  constructor(
    private readonly client: Client,
    private readonly start: (hold: Hold) => void,
  ) {}

  /** The number of bytes that may pass now. Starts the holds that the output has reached. */
  private allowance(): number {
    const end = this.sent + this.client.output.ownBytes;
    let first = Number.POSITIVE_INFINITY;
    for (const hold of this.holds) {
      if (!hold.hasStarted && hold.from < end) this.start(hold);
      first = Math.min(first, hold.from);
    }
    return first - this.sent;
  }

  get hasRoom(): boolean {
    return this.allowance() > 0 && this.client.transport.hasRoom;
  }

  write(buf: Buffer, start: number, end: number): number {
    const allowed = Math.min(end - start, this.allowance());
    const at = allowed > 0 ? this.client.transport.write(buf, start, start + allowed) : start;
    this.sent += at - start;
    return at;
  }
}

export class HeldReplies {
  private readonly outlets = new Map<Client, HeldOutlet>();

  constructor(private readonly clock: Clock) {}

  /**
   * Holds the client's output from a reply on.
   * @param unsentBytes the size of the output that precedes the reply and has not been sent
   * @returns false if this cause already holds that reply
   */
  add(client: Client, unsentBytes: number, cause: Cause): boolean {
    const { holds, sent } = this.outletOf(client);
    const from = sent + unsentBytes;
    const newest = [...holds].findLast((hold) => hold.cause === cause);
    if (newest?.last === from) return false;
    if (newest?.hasStarted === false) newest.last = from;
    else holds.add({ cause, from, last: from, hasStarted: false, timer: undefined });
    return true;
  }

  /** Whether the client has output that a hold keeps back. */
  has(client: Client): boolean {
    return [...(this.outlets.get(client)?.holds ?? [])].some(({ hasStarted }) => hasStarted);
  }

  /** Lets the output that this cause holds be sent. */
  release(cause: Cause): void {
    for (const [client, { holds }] of this.outlets) {
      for (const hold of holds) if (hold.cause === cause) this.remove(client, hold);
    }
  }

  /** Cancels the timers of a server that stops. The held output is never sent. */
  stop(): void {
    for (const { holds } of this.outlets.values()) {
      for (const { timer } of holds) this.clock.clearTimer(timer);
    }
    this.outlets.clear();
  }

  private outletOf(client: Client): HeldOutlet {
    const outlet =
      this.outlets.get(client) ?? new HeldOutlet(client, (hold) => this.start(client, hold));
    this.outlets.set(client, outlet);
    client.output.outlet = outlet;
    return outlet;
  }

  private start(client: Client, hold: Hold): void {
    const { ms } = hold.cause;
    hold.hasStarted = true;
    if (Number.isFinite(ms) && this.outlets.has(client))
      hold.timer = this.clock.setTimer(() => this.remove(client, hold), ms);
  }

  private remove(client: Client, hold: Hold): void {
    const { holds } = this.outlets.get(client)!;
    this.clock.clearTimer(hold.timer);
    holds.delete(hold);
    if (holds.size === 0) {
      this.outlets.delete(client);
      client.output.outlet = client.transport;
    }
    client.drained();
  }
}
