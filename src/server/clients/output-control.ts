/**
 * What happens when much waits for clients that do not read.
 *
 *     more than the client's class may have      it is ended                  output-limits.ts
 *     more than all may have                     its requests wait            output-budget.ts
 *     … and what waits is over a quarter of      whoever has read nothing for STALLED_MS is ended,
 *       `maxmemory`, or no request fits in       the one with the most first
 *
 * The last is rare: one client, however long its pipeline, is held long before. It takes very many
 * that read nothing, a single reply of that size, or MONITOR, which can't be held. Who reads, if ever so
 * slowly, stays; and so do subscribers and replicas, whose classes have limits of their own, and clients
 * with CLIENT NO-EVICT. A client that first sends more requests than there is room for, and only then
 * wants to read, would wait for ever: it, too, gets an end and a line in the log. Without `maxmemory`
 * nobody is ended for that.
 */
import { ClientFlag } from '../api/client.js';
import { clientInfo } from '../api/client-info.js';
import type { Log } from '../api/log.js';
import type { ServerClock } from '../clock.js';
import type { Stats } from '../stats.js';
import type { Client } from './client.js';
import { FAIR_BYTES, type OutputBudget } from './output-budget.js';
import { type OutputLimitValues, outputLimitOf, UNLIMITED_BYTES } from './output-limits.js';

/** Clients whose requests run however much waits for them, and those that are held already. */
const NEVER_HELD = ClientFlag.Master | ClientFlag.Replica | ClientFlag.Behind;
/** Clients that are not ended for the good of all, unless they monitor. */
const HAS_OWN_LIMIT = ClientFlag.Master | ClientFlag.Replica | ClientFlag.Pubsub;
/** Who takes nothing for so long does not read. */
const STALLED_MS = 10_000;
/** The most that one read brings, in bytes. */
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

/** When a client was last seen to take something. */
interface Progress {
  sentBytes: number;
  sinceMs: number;
}

export class OutputControl {
  /** Of those that take too much, while all together do. */
  private progress = new Map<Client, Progress>();

  constructor(
    private readonly budget: OutputBudget<Client>,
    private readonly parts: OutputControlParts,
  ) {}

  /** @param maxMemory `maxmemory` in bytes, 0: none */
  setMaxMemory(maxMemory: number): void {
    this.budget.setMaxMemory(maxMemory);
    this.enforceBudget();
  }

  /** More waits for a client than goes without saying. @param writing bytes of a reply that is being written */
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

  /** The client has taken of what waited for it. */
  shrank(client: Client): void {
    if (client.hasCaughtUp) this.letGo(client);
    this.enforceBudget();
  }

  /** The client is gone. */
  forget(client: Client): void {
    this.letGo(client);
    this.progress.delete(client);
    this.enforceBudget();
  }

  private enforceBudget(): void {
    for (const client of this.budget.resumable()) this.letGo(client);
  }

  private letGo(client: Client): void {
    const { budget } = this;
    const wasFull = budget.isFull;
    budget.release(client);
    client.catchUp();
    if (wasFull && !budget.isFull) for (const other of budget.held()) this.followInput(other);
  }

  /** What a client has sent has been run, or waits: decides whether more of it is read. */
  followInput(client: Client): void {
    if (client.closed) return;
    if ((client.flags & ClientFlag.Behind) === 0) {
      client.readOn();
      return;
    }
    const { inputBytes } = client;
    this.budget.hold(client, inputBytes);
    const hasRoom = inputBytes + READ_BYTES <= this.parts.queryBufferLimit();
    if (hasRoom && !this.budget.isFull) client.readOn();
    else client.transport.pauseReading();
  }

  // ---- the limit of a client's class

  /** The cron's look at what waits for the client: it may do so for too long. */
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

  // ---- the limit of all

  /** The cron's look at what waits for all. */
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
      this.logEnd(client, 'closed: it does not read, and too much waits for all clients.');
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
