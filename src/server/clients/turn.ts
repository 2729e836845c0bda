/**
 * A turn (one event-loop iteration) and the output that is flushed at its end. Corresponds to
 * Redis's handleClientsWithPendingWrites.
 *
 * Requests and timers only mark clients as having pending output. Once the turn's reads are done,
 * each client is flushed with one write. The steps before and after that are in app/before-sleep.ts
 * (Redis's beforeSleep). They write the AOF first, so a reply never acknowledges a write that is
 * less durable than promised. While an fsync is still running, the replies of clients that wrote
 * are held for a later turn.
 *
 * Having Node.js call back after the reads costs more than a GET. So when many consecutive turns
 * have had a single read, the next few end directly after their read (`beginAlone`). A normal turn
 * then checks whether the pattern still holds.
 *
 * Replies are sent before Pub/Sub messages, so a publisher does not wait for thousands of writes.
 * (Redis flushes the most recently marked clients first, with the same effect.) Other clients do
 * not wait either: after SLICE_US.messages, the remaining messages are left for the next turn,
 * which reads requests first. Messages are deferred only while they are small in total, so
 * deferring cannot push a client over its output buffer limit, and publishers cannot outrun
 * delivery.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { ServerClock } from '../clock/clock.js';
import type { Stats } from '../stats.js';
import { type Client, Due } from './client.js';
import type { MessageBuffer } from './message-buffer.js';
import { UNLIMITED_BYTES } from './output-limits.js';

/** Output is flushed early once the shared reply buffer holds more than this many bytes. */
const EARLY_BYTES = 192 * 1024;
/** The same threshold for the shared message buffer. */
const EARLY_MESSAGE_BYTES = 96 * 1024;
/** While sending messages, the clock is read once per this many clients. */
const MESSAGES_AT_ONCE = 64;
/** The number of consecutive single-read turns after which `beginAlone` applies. */
const LONE_TURNS = 64;
/** The number of turns that then end without waiting for further reads. */
const UNCHECKED_TURNS = 16;

/** The `heldFrom` value that holds back no client's replies. */
export const NONE_HELD = Number.POSITIVE_INFINITY;

export class Turn {
  /**
   * Clients with pending replies: the first `dueCount` entries. Never truncated, to avoid
   * reallocation.
   */
  private due: (Client | undefined)[] = [];
  private dueCount = 0;
  private spare: (Client | undefined)[] = [];
  /** Clients with only messages pending. Some may have been flushed since they were added. */
  private listeners: Client[] = [];
  private scheduled = false;
  private loneTurns = 0;
  private uncheckedTurns = 0;
  /** The number of reads in this turn so far. */
  reads = 0;
  private readonly atEnd = () => {
    this.afterReads();
    if (this.reads > 1) this.loneTurns = 0;
    else if (this.loneTurns < LONE_TURNS) this.loneTurns += this.reads;
    this.uncheckedTurns = this.loneTurns === LONE_TURNS ? UNCHECKED_TURNS : 0;
    this.endReads();
  };

  /** Called when the turn's reads are done, before its end. */
  afterReads: () => void = () => {};
  /** The end-of-turn steps, including `send`. Set to the function from app/before-sleep.ts. */
  beforeSleep: () => void = () => this.send(NONE_HELD);
  /** Optional listener, called for each flushed client. */
  onSent: ((client: Client) => void) | undefined = undefined;
  /** The number of clients whose replies the last `send` held back. */
  private kept = 0;

  constructor(
    private readonly reply: ReplyWriter,
    private readonly stats: Stats,
    private readonly clock: ServerClock,
    private readonly messages: MessageBuffer,
  ) {}

  /** Schedules the client's replies for the end of this turn. */
  add(client: Client): void {
    client.due = Due.Replies;
    this.due[this.dueCount++] = client;
    this.schedule();
  }

  /**
   * Schedules messages for a client with no other pending output, at the end of this turn or soon
   * after.
   */
  addListener(client: Client): void {
    client.due = Due.Messages;
    this.listeners.push(client);
    this.schedule();
  }

  /** Whether the end of the turn is already scheduled. */
  get isScheduled(): boolean {
    return this.scheduled;
  }

  /** Schedules the end of the turn, even if no output is pending. */
  schedule(): void {
    if (this.scheduled) return;
    this.scheduled = true;
    this.clock.defer(this.atEnd);
  }

  /**
   * Whether to treat the current read as the turn's only one. If so, the caller must call
   * `endReads`.
   */
  beginAlone(): boolean {
    if (this.scheduled || this.uncheckedTurns === 0) return false;
    this.uncheckedTurns--;
    this.scheduled = true;
    return true;
  }

  /** Ends the turn after its last read. */
  endReads(): void {
    this.reads = 0;
    this.scheduled = false;
    this.end();
  }

  /**
   * Flushes early if much output has accumulated. Call only between the requests of two clients.
   */
  flushIfLarge(): void {
    const { messages, reply } = this;
    if (reply.pos > EARLY_BYTES || reply.hasOverflowed || messages.bytes > EARLY_MESSAGE_BYTES)
      this.end();
  }

  /** Runs the end-of-turn steps and flushes the output. */
  end(): void {
    this.beforeSleep();
    this.reply.hasOverflowed = false;
    // A stale clock means that no command ran in this turn.
    this.stats.countTurn(this.clock.stale ? 0 : this.clock.micros() - this.clock.turnUs);
    if (this.dueCount === this.kept) this.reply.rewind();
    this.clock.stale = true;
  }

  /**
   * Flushes replies, then messages.
   * @param heldFrom replies are held back for clients whose `lastWrite` is greater than this
   */
  send(heldFrom: number): void {
    const { due, dueCount, onSent, stats } = this;
    this.due = this.spare;
    this.dueCount = 0;
    this.spare = due;
    let sent = 0;
    let kept = 0;
    let unconfirmed = 0;
    for (let i = 0; i < dueCount; i++) {
      const client = due[i]!;
      due[i] = undefined;
      if (heldFrom !== NONE_HELD && client.lastWrite > heldFrom) {
        this.holdOutput(client);
        kept++;
        continue;
      }
      const bytes = client.flush();
      sent += bytes;
      if (bytes === 0 && client.output.lastMark !== undefined) unconfirmed++;
      if (onSent !== undefined) onSent(client);
    }
    stats.writesProcessed += dueCount - kept - unconfirmed;
    stats.netOutputBytes += sent;
    this.kept = kept;
    if (this.messages.bytes > 0 || this.listeners.length > 0) this.sendMessages();
  }

  /** Holds the client's replies for a later turn. */
  private holdOutput(client: Client): void {
    client.holdOutput();
    this.due[this.dueCount++] = client;
  }

  /** Like `end`, but sends all messages however long that takes. Used at shutdown. */
  finish(): void {
    do this.end();
    while (this.listeners.length > 0);
  }

  /** Sends pending messages, for up to one time slice. */
  private sendMessages(): void {
    const { listeners, onSent, stats, clock, messages } = this;
    const mayDefer = messages.bytes <= UNLIMITED_BYTES && listeners.length > MESSAGES_AT_ONCE;
    const until = mayDefer ? clock.micros() + SLICE_US.messages : 0;
    let sent = 0;
    let i = 0;
    while (i < listeners.length) {
      const client = listeners[i++]!;
      if (client.due === Due.Nothing) continue;
      sent += client.flush();
      stats.writesProcessed++;
      if (onSent !== undefined) onSent(client);
      if (mayDefer && i % MESSAGES_AT_ONCE === 0 && clock.micros() > until) break;
    }
    stats.netOutputBytes += sent;
    if (i < listeners.length) {
      this.listeners = listeners.slice(i);
      this.schedule();
      return;
    }
    this.listeners = [];
    messages.rewind();
  }
}
