/**
 * Backpressure: a budget for the output buffers of all clients together.
 *
 * Redis buffers without bound for a client that sends requests and does not read the replies,
 * unless its class has a `client-output-buffer-limit` (normal clients have none), in which case it
 * disconnects the client. respd has the same limits. Below them, it also stops producing replies
 * faster than the client reads them:
 *
 *     pending output of all clients > holdBytes, and of this client > FAIR_BYTES
 *        -> the client is held (ClientFlag.Behind): its requests do not run
 *     it has read nearly everything, or the total has dropped -> its requests resume
 *
 * The default budget is large, a share of the machine's memory, and a single client may use all of
 * it. The input of a held client stays in the kernel, so TCP flow control eventually slows the
 * sender. A client that writes everything before it reads gets more room (output-control.ts).
 *
 * With `maxmemory` set, pending output may use a quarter of it (`limitBytes`). Clients are held
 * from half of that, because not all output can be held back: a running command writes its whole
 * reply, and MONITOR output is unsolicited.
 *
 * A client that reads never needs more than FAIR_BYTES of pending output, so one client that uses
 * the whole budget does not starve the others.
 *
 * Invariant: pending output <= holdBytes + clients x (FAIR_BYTES + the size of the shared reply
 * buffer + the reply of one command) + the input received from held clients that do not read.
 */
import type { ReplyBlocks } from '../../resp/reply-blocks.js';
import { machineMemory } from '../config/machine-memory.js';

/** The pending output that each client may have regardless of the total, in bytes. */
export const FAIR_BYTES = 64 * 1024;
/** Without `maxmemory`, the budget is the process's usable memory divided by this. */
const MEMORY_SHARE = 8;
/** The smallest default budget, in bytes. */
const BUDGET_MIN_BYTES = 256 * 1024 * 1024;
/** Pending output may use `maxmemory` divided by this. */
const MAXMEMORY_SHARE = 4;
/** Below this fraction of `holdBytes`, all held clients resume. */
const RESUME_BELOW = 0.75;

/** `C` is the client type. */
export class OutputBudget<C> {
  /** The pending output of all clients, in bytes. */
  used = 0;
  /** The total above which clients are held. */
  holdBytes: number;
  /** The total above which stalled clients are disconnected. */
  limitBytes = Number.POSITIVE_INFINITY;
  private readonly behind = new Set<C>();

  /** @param blocks the pool to which reply buffers return once they are sent */
  constructor(
    private readonly ownBytes = defaultBudget(),
    readonly blocks?: ReplyBlocks,
  ) {
    this.holdBytes = ownBytes;
  }

  /** @param maxMemory `maxmemory` in bytes, 0 for no limit */
  setMaxMemory(maxMemory: number): void {
    this.limitBytes = maxMemory === 0 ? Number.POSITIVE_INFINITY : maxMemory / MAXMEMORY_SHARE;
    this.holdBytes = Math.min(this.ownBytes, this.limitBytes / 2);
  }

  /**
   * Whether a client must be held until it has read some output.
   * @param bytes its pending output
   * @param writing the size so far of a reply being written for it
   */
  isExceededBy(bytes: number, writing: number): boolean {
    return bytes + writing > FAIR_BYTES && this.used + writing > this.holdBytes;
  }

  hold(client: C): void {
    this.behind.add(client);
  }

  /** Removes a client that has resumed or disconnected. */
  release(client: C): void {
    this.behind.delete(client);
  }

  /** Whether `maxmemory` is set. */
  get isLimited(): boolean {
    return this.limitBytes !== Number.POSITIVE_INFINITY;
  }

  /** The held clients. */
  held(): Iterable<C> {
    return this.behind;
  }

  /** The held clients that may resume because the total has dropped. */
  resumable(): readonly C[] {
    if (this.behind.size === 0 || this.used > this.holdBytes * RESUME_BELOW) return NO_CLIENTS;
    return [...this.behind];
  }
}

const NO_CLIENTS: readonly never[] = [];

/** In bytes. */
function defaultBudget(): number {
  const { usableBytes } = machineMemory();
  if (!Number.isFinite(usableBytes)) return BUDGET_MIN_BYTES;
  return Math.max(BUDGET_MIN_BYTES, Math.floor(usableBytes / MEMORY_SHARE));
}
