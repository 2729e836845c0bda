/**
 * Enforces the limits on the output buffers of clients that do not read.
 *
 *     over the limit of the client's class        disconnect it               output-limits.ts
 *     over the budget for all clients             hold its requests           output-budget.ts
 *     … and the total output, or the input of     disconnect clients that have read nothing for
 *       held clients, is over `maxmemory` / 4     STALLED_MS, largest first
 *
 * The last case is rare, because a single client is held long before, however long its pipeline. It
 * takes very many clients that read nothing, a single reply of that size, or MONITOR, which cannot
 * be held. Clients that read, however slowly, stay connected. So do subscribers and replicas, whose
 * classes have their own limits, and clients with CLIENT NO-EVICT. A client that sends more
 * requests than can be buffered before it starts reading would deadlock, so it too is disconnected,
 * with a warning in the server log. Without `maxmemory`, the last case never applies.
 */
import { ClientFlag } from '../api/client.js';
import { clientInfo } from '../api/client-info.js';
import type { Log } from '../api/log.js';
import type { ServerClock } from '../clock/clock.js';
import type { Stats } from '../stats.js';
import type { Client } from './client.js';
import { FAIR_BYTES, type OutputBudget } from './output-budget.js';
import { type OutputLimitValues, outputLimitOf, UNLIMITED_BYTES } from './output-limits.js';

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

/** When a client last accepted output. */
interface Progress {
  sentBytes: number;
  sinceMs: number;
}

export class OutputControl {
  /** Tracked for clients with large output buffers while the total is over the limit. */
  private progress = new Map<Client, Progress>();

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
    if (!this.budget.isExceededBy(client.output.bytes, writing)) return;
    client.flags |= ClientFlag.Behind;
    this.followInput(client);
  }

  /** Called when the client has accepted some of its pending output. */
  shrank(client: Client): void {
    if (client.hasCaughtUp) this.release(client);
    this.enforceBudget();
  }

  /** Called when the client has disconnected. */
  forget(client: Client): void {
    this.release(client);
    this.progress.delete(client);
    this.enforceBudget();
  }

  private enforceBudget(): void {
    for (const client of this.budget.resumable()) this.release(client);
  }

  private release(client: Client): void {
    const { budget } = this;
    const wasFull = budget.isFull;
    budget.release(client);
    client.catchUp();
    if (wasFull && !budget.isFull) for (const other of budget.held()) this.followInput(other);
  }

  /** Pauses or resumes reading from a client after its input has been run or buffered. */
  followInput(client: Client): void {
    if (client.closed) return;
    if ((client.flags & ClientFlag.Behind) === 0) {
      client.resumeReading();
      return;
    }
    const { inputBytes } = client;
    this.budget.hold(client, inputBytes);
    const fitsQueryBuffer = inputBytes + READ_BYTES <= this.parts.queryBufferLimit();
    if (fitsQueryBuffer && !this.budget.isFull) client.resumeReading();
    else client.transport.pauseReading();
  }

  // ---- client-output-buffer-limit

  /** Called by the cron, since the soft limit can be exceeded without any new output. */
  check(client: Client): void {
    if (client.outputBytes <= UNLIMITED_BYTES || !this.exceedsLimit(client, 0)) return;
    this.logLimit(client, 'closed');
    client.close(false);
  }

  private exceedsLimit(client: Client, writing: number): boolean {
    const { backlogBytes, clock, limits } = this.parts;
    const limit = outputLimitOf(limits(), client.flags);
    if (limit.hardBytes === 0 && limit.softBytes === 0) return false;
    const bytes = client.outputBytes + writing;
    const backlog = (client.flags & ClientFlag.Replica) !== 0 ? backlogBytes() : 0;
    const now = clock.stale ? clock.monotonicNow() : clock.monotonicMs;
    return client.outputWatch.isExceeded(limit, bytes, now, backlog);
  }

  private logLimit(client: Client, done: string): void {
    this.logEnd(client, `${done} for overcoming of output buffer limits.`);
  }

  private logEnd(client: Client, done: string): void {
    const { clock, log, stats } = this.parts;
    stats.clientOutputLimitDisconnections++;
    log.warning(`Client ${clientInfo(client, clock.monotonicNow())} ${done}`);
  }

  // ---- the shared budget

  /** Called by the cron: disconnects stalled clients while the total is over the limit. */
  checkAll(): void {
    const { budget } = this;
    if (!budget.isLimited) return;
    if (budget.used <= budget.limitBytes && !budget.isFull) {
      if (this.progress.size > 0) this.progress.clear();
      return;
    }
    let replies = 0;
    const unread: Client[] = [];
    for (const client of this.parts.all()) {
      const monitors = (client.flags & ClientFlag.Monitor) !== 0;
      if ((client.flags & HAS_OWN_LIMIT) !== 0 && !monitors) continue;
      replies += client.output.bytes;
      if (client.output.bytes > FAIR_BYTES) unread.push(client);
    }
    const stalled = unread.filter((client) => this.isStalled(client));
    stalled.sort((a, b) => sizeOf(b) - sizeOf(a));
    for (const client of stalled) {
      if (replies <= budget.limitBytes && !budget.isFull) return;
      replies -= client.output.bytes;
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
    const { sentBytes } = client.output;
    const before = this.progress.get(client);
    if (before?.sentBytes === sentBytes) return now - before.sinceMs >= STALLED_MS;
    this.progress.set(client, { sentBytes, sinceMs: now });
    return false;
  }
}

function sizeOf(client: Client): number {
  return client.output.bytes + client.inputBytes;
}
