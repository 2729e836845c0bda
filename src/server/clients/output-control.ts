/**
 * Enforces the limits on the output buffers of clients that do not read.
 *
 *     over the limit of the client's class        disconnect it               output-limits.ts
 *     over the budget for all clients             hold its requests           output-budget.ts
 *     … and it reads nothing for a cron period    let its output grow by as much as it still sends
 *     … and the total is over `maxmemory` / 4     disconnect clients that have neither read nor
 *                                                 sent anything for STALLED_MS, largest first
 *
 * The third case is a client that writes a whole pipeline before it reads, as redis-py does. Holding
 * it would deadlock. Its input is read on, and each byte allows one more byte of output. Requests with
 * short replies therefore run as in Redis, and those with long replies wait in the query buffer, which
 * takes less memory. If that buffer is full, they run too.
 *
 * The last case takes very many clients that read nothing, a single reply of that size, or MONITOR,
 * which cannot be held. Clients that read or send, however slowly, stay connected. So do subscribers and
 * replicas, whose classes have their own limits, and clients with CLIENT NO-EVICT. Without `maxmemory`,
 * it never applies.
 */

import { ClientFlag, ClientGate } from '../api/client.js';
import { clientInfo } from '../api/client-info.js';
import type { Log } from '../api/log.js';
import type { ServerClock } from '../clock/clock.js';
import type { Stats } from '../stats.js';
import type { Client } from './client.js';
import { FAIR_BYTES, type OutputBudget } from './output-budget.js';
import {
  type OutputLimitValues,
  OutputWatch,
  outputClassOf,
  outputLimitOf,
  UNLIMITED_BYTES,
} from './output-limits.js';

/** Clients that are exempt from backpressure, or already held. */
const NEVER_HELD = ClientFlag.Master | ClientFlag.Replica | ClientFlag.Behind;
/** Clients that are never disconnected for the shared budget, unless they are monitors. */
const HAS_OWN_LIMIT = ClientFlag.Master | ClientFlag.Replica | ClientFlag.Pubsub;
/** A client that accepts no output for this long is considered stalled. */
const STALLED_MS = 10_000;
/** The maximum size of one read, in bytes. */
export const READ_BYTES = 64 * 1024;

export interface OutputControlParts {
  readonly clock: ServerClock;
  readonly log: Log;
  readonly stats: Stats;
  all(): Iterable<Client>;
  /** `client-output-buffer-limit` */
  limits(): OutputLimitValues;
  /** `repl-backlog-size`, bytes. */
  backlogBytes(): number;
  /** `client-query-buffer-limit`, bytes. */
  queryBufferLimit(): number;
}

/** A client's traffic when the cron last saw it change. */
interface Progress {
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly sinceMs: number;
}

/** A held client's state when it was found not to read. */
interface Writer {
  readonly sentBytes: number;
  /** Its pending output may grow to its total input plus this. */
  readonly allowance: number;
}

export class OutputControl {
  /** Tracked for clients with large output buffers while the total is over the limit. */
  private readonly progress = new Map<Client, Progress>();
  /** The output that each held client had accepted by the previous cron run. */
  private heldAt = new Map<Client, number>();
  /** The clients that are taken to write everything before they read. */
  private readonly writers = new Map<Client, Writer>();
  private readonly watches = new WeakMap<Client, OutputWatch>();

  constructor(
    private readonly budget: OutputBudget<Client>,
    private readonly parts: OutputControlParts,
  ) {}

  /** Whether any client has queued output. */
  get hasPending(): boolean {
    return this.budget.used > 0;
  }

  /** @param maxMemory `maxmemory` in bytes, 0 for no limit */
  setMaxMemory(maxMemory: number): void {
    this.budget.setMaxMemory(maxMemory);
    this.enforceBudget();
  }

  /**
   * Checks the limits of a client whose output has grown beyond UNLIMITED_BYTES.
   * @param writing the size so far of a reply being written for it
   */
  grew(client: Client, writing: number): void {
    if ((client.flags & ClientFlag.CloseAsap) !== 0) return;
    if (this.exceedsLimit(client, writing)) {
      this.logLimit(client, 'scheduled to be closed ASAP');
      client.closeAsap();
      return;
    }
    if ((client.flags & NEVER_HELD) !== 0) return;
    if (!this.budget.isExceededBy(client.output.queue.bytes, writing)) return;
    if (this.spareBytes(client) > writing) return;
    client.flags |= ClientFlag.Behind;
    this.followInput(client);
  }

  /** Called when the client has accepted some of its pending output. */
  shrank(client: Client): void {
    if (this.writers.get(client)?.sentBytes !== client.output.queue.sentBytes)
      this.writers.delete(client);
    if (client.hasCaughtUp) this.release(client);
    this.enforceBudget();
  }

  /** Called when the client has disconnected. */
  forget(client: Client): void {
    this.release(client);
    this.progress.delete(client);
    this.heldAt.delete(client);
    this.writers.delete(client);
    this.enforceBudget();
  }

  private enforceBudget(): void {
    for (const client of this.budget.resumable()) this.release(client);
  }

  /** Lifts backpressure. The client's requests resume in its next time slice. */
  private release(client: Client): void {
    this.budget.release(client);
    if ((client.flags & ClientFlag.Behind) === 0) return;
    client.flags &= ~ClientFlag.Behind;
    if (!client.closed) client.endSlice();
  }

  /** Pauses or resumes reading from a client after its input has been run or buffered. */
  followInput(client: Client): void {
    if (client.closed) return;
    if ((client.flags & ClientFlag.Behind) === 0) {
      client.resumeReading();
      return;
    }
    this.budget.hold(client);
    if (this.spareBytes(client) > FAIR_BYTES) this.release(client);
    else if (this.writers.has(client)) client.resumeReading();
    else client.transport.pauseReading();
  }

  /** By how much the output of a client that does not read may still grow beyond the budget. */
  private spareBytes(client: Client): number {
    const writer = this.writers.get(client);
    if (writer === undefined) return 0;
    if (client.input.bytes + READ_BYTES > this.parts.queryBufferLimit())
      return Number.POSITIVE_INFINITY;
    return writer.allowance + client.totalBytesIn - client.output.queue.bytes;
  }

  /** Finds the held clients that have accepted no output since the previous cron run. */
  private findWriters(): void {
    const before = this.heldAt;
    this.heldAt = new Map();
    for (const client of [...this.budget.held()]) {
      const { bytes, sentBytes } = client.output.queue;
      this.heldAt.set(client, sentBytes);
      if (before.get(client) !== sentBytes || this.writers.has(client)) continue;
      this.writers.set(client, { sentBytes, allowance: bytes - client.totalBytesIn });
      this.followInput(client);
    }
  }

  // ---- client-output-buffer-limit

  /** Called by the cron, since the soft limit can be exceeded without any new output. */
  check(client: Client): void {
    if (client.output.bytes <= UNLIMITED_BYTES || !this.exceedsLimit(client, 0)) return;
    this.logLimit(client, 'closed');
    client.close(false);
  }

  private exceedsLimit(client: Client, writing: number): boolean {
    const { backlogBytes, clock, limits } = this.parts;
    // A client that has never authenticated may have only UNLIMITED_BYTES.
    const isKnown = (client.flags & ClientFlag.WasAuthenticated) !== 0;
    if (!isKnown && (client.gate & ClientGate.NeedsAuth) !== 0) return true;
    const limit = outputLimitOf(limits(), client.flags);
    if (limit.hardBytes === 0 && limit.softBytes === 0) return false;
    const bytes = client.output.bytes + writing;
    const backlog = (client.flags & ClientFlag.Replica) !== 0 ? backlogBytes() : 0;
    const now = clock.stale ? clock.monotonicNow() : clock.monotonicMs;
    if (!this.watches.has(client)) this.watches.set(client, new OutputWatch());
    return this.watches.get(client)!.isExceeded(limit, bytes, now, backlog);
  }

  private logLimit(client: Client, done: string): void {
    this.logEnd(client, `${done} for overcoming of output buffer limits.`);
  }

  private logEnd(client: Client, done: string): void {
    const { clock, log, stats } = this.parts;
    stats.clientOutputLimitDisconnections++;
    stats.recentDrops.record(outputClassOf(client.flags), clock.monotonicNow());
    log.warning(`Client ${clientInfo(client, clock.monotonicNow())} ${done}`);
  }

  // ---- the shared budget

  /** Called by the cron: finds writers, and disconnects stalled clients while the total is over the limit. */
  checkAll(): void {
    const { budget } = this;
    if (this.hasPending || this.heldAt.size > 0) this.findWriters();
    if (!budget.isLimited) return;
    if (budget.used <= budget.limitBytes) {
      if (this.progress.size > 0) this.progress.clear();
      return;
    }
    let replies = 0;
    const unread: Client[] = [];
    for (const client of this.parts.all()) {
      const monitors = (client.flags & ClientFlag.Monitor) !== 0;
      if ((client.flags & HAS_OWN_LIMIT) !== 0 && !monitors) continue;
      replies += client.output.queue.bytes;
      if (client.output.queue.bytes > FAIR_BYTES) unread.push(client);
    }
    const stalled = unread.filter((client) => this.isStalled(client));
    stalled.sort((a, b) => sizeOf(b) - sizeOf(a));
    for (const client of stalled) {
      if (replies <= budget.limitBytes) return;
      replies -= client.output.queue.bytes;
      this.logEnd(
        client,
        'closed: it is not reading its replies, and the total of all output buffers is over the limit.',
      );
      client.close(false);
    }
  }

  private isStalled(client: Client): boolean {
    if ((client.flags & ClientFlag.NoEvict) !== 0) return false;
    if ((client.flags & ClientFlag.Monitor) !== 0) return true;
    const now = this.parts.clock.monotonicNow();
    const { sentBytes } = client.output.queue;
    const receivedBytes = client.totalBytesIn;
    const before = this.progress.get(client);
    if (before?.sentBytes === sentBytes && before.receivedBytes === receivedBytes)
      return now - before.sinceMs >= STALLED_MS;
    this.progress.set(client, { sentBytes, receivedBytes, sinceMs: now });
    return false;
  }
}

function sizeOf(client: Client): number {
  return client.output.queue.bytes + client.input.bytes;
}
