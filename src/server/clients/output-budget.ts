/**
 * Backpressure: how much the replies that wait for all clients together may grow.
 *
 * Redis buffers without end for a client that sends requests and does not read the replies, unless
 * a limit is set for its class (client-output-buffer-limit; none for normal clients), and then ends
 * it. respd has the same limits; but where they allow more, it does not answer faster than it is
 * listened to, either:
 *
 *     replies that wait for all clients > holdBytes, and for this client > FAIR_BYTES
 *        -> this client is *behind*: its requests are not run
 *     it has read nearly all, or the others have -> its requests run on, where they stopped
 *
 * The budget is large, a share of the machine's memory, and one client alone may take all of it. While it
 * is behind, what it sends is left to the kernel, and in the end to the sender.
 *
 * Where `maxmemory` is set, waiting replies may take a quarter of that (`limitBytes`). Clients are held
 * from half of it on, since not everything can be held back: a command that has begun writes its whole
 * reply, and MONITOR is never asked. What exceeds the limit all the same, and is not read, is ended: see
 * output-control.ts. That budget may be small; but a program may write a huge pipeline first and read
 * afterwards. So the requests of those who are behind are read and kept, another quarter at most.
 *
 * And since a client that reads never needs more than FAIR_BYTES ahead, one that takes the whole budget
 * does not keep others from being served.
 *
 * Invariant: waiting replies <= holdBytes + clients x (FAIR_BYTES + the shared reply buffer's size + what
 * one command answers).
 */
import type { ReplyBlocks } from '../../resp/reply-blocks.js';
import { machineMemory } from '../config/machine-memory.js';

/** What may wait for each client, whatever waits for the others, in bytes. */
export const FAIR_BYTES = 64 * 1024;
/** The budget without `maxmemory`: this share of the memory that the process may use, … */
const MEMORY_SHARE = 8;
/** … but no less than this, in bytes. */
const BUDGET_MIN_BYTES = 256 * 1024 * 1024;
/** What waits for clients may take this share of `maxmemory`. */
const MAXMEMORY_SHARE = 4;
/** Below this part of the budget, all who are behind may go on. */
const RELIEVED = 0.75;

/** `C`: what holds a client. */
export class OutputBudget<C> {
  /** Bytes that wait for all clients. */
  used = 0;
  /** From so many on, clients are held. */
  holdBytes: number;
  /** More may not stay. */
  limitBytes = Number.POSITIVE_INFINITY;
  /** Who is behind, and how many bytes of its requests wait for that. */
  private readonly behind = new Map<C, number>();
  private requestBytes = 0;

  /** @param blocks to which the memory of replies goes back when they are sent */
  constructor(
    private readonly ownBytes = defaultBudget(),
    readonly blocks?: ReplyBlocks,
  ) {
    this.holdBytes = ownBytes;
  }

  /** @param maxMemory `maxmemory` in bytes, 0: none */
  setMaxMemory(maxMemory: number): void {
    this.limitBytes = maxMemory === 0 ? Number.POSITIVE_INFINITY : maxMemory / MAXMEMORY_SHARE;
    this.holdBytes = Math.min(this.ownBytes, this.limitBytes / 2);
  }

  /**
   * Whether a client must read some before it goes on.
   * @param bytes that wait for it @param writing bytes of a reply to it that is being written
   */
  isExceededBy(bytes: number, writing: number): boolean {
    return bytes + writing > FAIR_BYTES && this.used + writing > this.holdBytes;
  }

  /** The client has to read before it goes on. @param requestBytes that wait meanwhile */
  hold(client: C, requestBytes: number): void {
    this.requestBytes += requestBytes - (this.behind.get(client) ?? 0);
    this.behind.set(client, requestBytes);
  }

  /** The client goes on, or is gone. */
  release(client: C): void {
    this.requestBytes -= this.behind.get(client) ?? 0;
    this.behind.delete(client);
  }

  /** Whether requests of those who are behind take all the room there is for them. */
  get isFull(): boolean {
    return !this.isLimited || this.requestBytes >= this.limitBytes;
  }

  /** Whether `maxmemory` is set. */
  get isLimited(): boolean {
    return this.limitBytes !== Number.POSITIVE_INFINITY;
  }

  /** Who is behind. */
  held(): Iterable<C> {
    return this.behind.keys();
  }

  /** Those who may go on because others have read. */
  resumable(): readonly C[] {
    if (this.behind.size === 0 || this.used > this.holdBytes * RELIEVED) return NOBODY;
    return [...this.behind.keys()];
  }
}

const NOBODY: readonly never[] = [];

/** In bytes. */
function defaultBudget(): number {
  return Math.max(BUDGET_MIN_BYTES, Math.floor(machineMemory().usableBytes / MEMORY_SHARE));
}
