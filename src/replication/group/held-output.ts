/**
 * Holds a master's output until another member has acknowledged the state that it shows.
 *
 *     a command runs ──> mark: its client's output waits from here on
 *     end of the turn ──> the turn's marks become a batch, with the stream's offset
 *     that offset is confirmed ──> each client's output moves on to its next mark
 *
 * A client has one mark for each turn, so a steady writer gets its earlier replies while later ones wait.
 * A read must also prove that this server is still the master. Its offset therefore has to be one that
 * was appended after the read arrived, and a PING provides that if no write does.
 */
import Denque from 'denque';
import type { Clock } from '../../server/api/clock.js';
import type { Client } from '../../server/clients/client.js';
import type { OutputMark } from '../../server/clients/client-output.js';
import type { ReplicationCounters } from '../counters.js';

export interface HeldOutputParts {
  readonly clock: Pick<Clock, 'monotonicNow'>;
  readonly counters: ReplicationCounters;
  readonly history: { readonly offset: number };
  /** Appends a PING to the stream. */
  ping(): void;
  /** Lets a client continue after `Client.holdInput`. */
  resumeInput(client: Client): void;
}

interface Mark extends OutputMark {
  readonly client: Client;
  /** The marks of the same turn. */
  readonly turn: readonly Mark[];
  /** The same client's next mark. */
  next: Mark | undefined;
}

interface Batch {
  readonly offset: number;
  readonly atMs: number;
  readonly marks: readonly Mark[];
}

/** While more of the stream than this is unconfirmed, each client's further commands wait. */
const WINDOW_BYTES = 4 * 1024 * 1024;
/** After this long without progress, a command that runs now would probably not be confirmed. */
const STALL_MS = 250;
const NONE = -1;

export class HeldOutput {
  /** The marks that have no offset yet. */
  private open: Mark[] = [];
  private readonly batches = new Denque<Batch>();
  /** The offset before the latest command among the open marks. */
  private commandOffset = NONE;
  private batchedOffset: number;
  private confirmed: number;
  /** When `confirmed` last grew. */
  private progressMs = 0;
  /** The latest offset that has waited too long. */
  private overdue = NONE;
  private slowed: Client[] = [];
  /** The mean wait between the last two calls of `sample`, in µs. */
  recentWaitMicros = 0;
  private unsampledWaits = 0;
  private unsampledMicros = 0;

  constructor(private readonly parts: HeldOutputParts) {
    this.batchedOffset = this.confirmed = parts.history.offset;
  }

  /** Called before a data command runs, or continues. */
  markCommand(client: Client): void {
    const { offset } = this.parts.history;
    this.commandOffset = offset;
    this.mark(client);
    if (offset - this.confirmed > WINDOW_BYTES && client.holdInput()) this.slowed.push(client);
  }

  /** Holds whatever is added to the client's output from now on. */
  mark(client: Client): void {
    const { output } = client;
    const last = output.lastMark as Mark | undefined;
    if (last?.turn === this.open) return;
    const mark: Mark = { client, from: output.end, turn: this.open, next: undefined };
    this.open.push(mark);
    output.lastMark = mark;
    if (last === undefined) output.queue.heldFrom = mark.from;
    else last.next = mark;
  }

  /** Gives the open marks their offset. All changes so far must be in the stream. */
  closeBatch(): void {
    const { clock, history } = this.parts;
    if (this.commandOffset === history.offset) this.parts.ping();
    const { offset } = history;
    // An offset without marks can become overdue too.
    if (this.open.length === 0 && offset === this.batchedOffset) return;
    this.batches.push({ offset, atMs: clock.monotonicNow(), marks: this.open });
    this.batchedOffset = offset;
    this.commandOffset = NONE;
    this.open = [];
  }

  /** Releases the output that needs no more than the offset `confirmed`. */
  release(confirmed: number): void {
    const { batches } = this;
    const { clock, history } = this.parts;
    if (confirmed > this.confirmed) {
      this.confirmed = confirmed;
      this.progressMs = clock.monotonicNow();
    }
    while (!batches.isEmpty() && batches.peekFront()!.offset <= confirmed)
      this.releaseBatch(batches.shift()!);
    if (confirmed >= this.overdue) this.overdue = NONE;
    if (this.slowed.length > 0 && history.offset - confirmed <= WINDOW_BYTES) this.resumeSlowed();
  }

  private releaseBatch({ atMs, marks }: Batch): void {
    const { clock, counters } = this.parts;
    const micros = marks.length * (clock.monotonicNow() - atMs) * 1000;
    counters.groupWaits += marks.length;
    counters.groupWaitMicros += micros;
    this.unsampledWaits += marks.length;
    this.unsampledMicros += micros;
    for (const mark of marks) lift(mark);
  }

  /** Called once a second. */
  sample(): void {
    this.recentWaitMicros = this.unsampledMicros / (this.unsampledWaits || 1);
    this.unsampledWaits = this.unsampledMicros = 0;
  }

  get isEmpty(): boolean {
    return this.batches.isEmpty() && this.open.length === 0;
  }

  /** Whether an offset has waited for some time, in which no other has been confirmed. */
  get isStalled(): boolean {
    const atMs = this.batches.peekFront()?.atMs;
    if (atMs === undefined) return false;
    return this.parts.clock.monotonicNow() - Math.max(atMs, this.progressMs) >= STALL_MS;
  }

  /** Whether an offset has waited too long, and is still unconfirmed. Its clients may be gone. */
  get isOverdue(): boolean {
    return this.overdue !== NONE;
  }

  /**
   * Closes the clients whose output has waited since before `ms`.
   * @returns their number
   */
  expire(ms: number): number {
    const { batches } = this;
    let count = 0;
    while (!batches.isEmpty() && batches.peekFront()!.atMs < ms) {
      const { marks, offset } = batches.shift()!;
      this.overdue = offset;
      count += this.close(marks);
    }
    if (this.isOverdue) this.resumeSlowed();
    return count;
  }

  /** The term has ended, so nothing more can be confirmed. @returns the number of closed clients */
  abandon(): number {
    const count = this.close(this.takeMarks());
    this.resumeSlowed();
    return count;
  }

  /** The server leaves its group, and replies as any master does. */
  releaseAll(): void {
    for (const mark of this.takeMarks()) lift(mark);
    this.resumeSlowed();
  }

  get bytes(): number {
    let bytes = 0;
    for (const { client, next } of this.marks) if (!next) bytes += client.output.heldBytes;
    return bytes;
  }

  /** In the order of their turns. */
  private get marks(): Mark[] {
    return [...this.batches.toArray().flatMap(({ marks }) => marks), ...this.open];
  }

  private takeMarks(): Mark[] {
    const { marks } = this;
    this.batches.clear();
    this.open = [];
    return marks;
  }

  /** No reply can say that a command may or may not survive. A closed connection does. */
  private close(marks: readonly Mark[]): number {
    const clients = new Set(marks.map(({ client }) => client).filter(({ closed }) => !closed));
    for (const client of clients) client.closeAsap();
    this.parts.counters.groupClosedClients += clients.size;
    return clients.size;
  }

  private resumeSlowed(): void {
    for (const client of this.slowed) this.parts.resumeInput(client);
    this.slowed = [];
  }
}

function lift({ client, next }: Mark): void {
  const { output } = client;
  output.queue.heldFrom = next === undefined ? Number.POSITIVE_INFINITY : next.from;
  if (next === undefined) output.lastMark = undefined;
  client.flushQueue();
}
