/**
 * A turn of the event loop, and what it owes to clients.
 *
 * Whatever runs during a turn (requests, timers) marks clients as due; once the turn's reads are
 * done, everything due is sent, one write per connection. What has to be done before and after that is
 * in app/before-sleep.ts. So what a client reads is already where it was promised to be; if it can't be
 * yet (the file is being synced), the replies of those who have written wait for a later turn.
 *
 * To have Node call back after the reads costs more than a GET. So where turn after turn has brought one
 * read, the next few end right behind theirs (`beginAlone`); then a usual one shows whether it is still so.
 *
 * Replies go before messages to subscribers: who has published doesn't wait for thousands of writes
 * (Redis sends to those first who became due last, which comes to the same). Nor do others: after
 * SLICE_US.messages the rest of the messages is left to the next turn, whose requests are read before.
 * They may be left only while they are few bytes, so that nobody's output limit is exceeded by it,
 * and publishers can't outrun the sending.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { ServerClock } from '../clock.js';
import type { Stats } from '../stats.js';
import { type Client, Due } from './client.js';
import type { MessageBuffer } from './message-buffer.js';
import { UNLIMITED_BYTES } from './output-limits.js';

/** Fill of the shared reply buffer beyond which the turn's output goes out early, in bytes. */
const EARLY_BYTES = 192 * 1024;
/** … and so many of messages that go to many clients. */
const EARLY_MESSAGE_BYTES = 96 * 1024;
/** While messages are sent, the clock is read after this many clients. */
const MESSAGES_AT_ONCE = 64;
/** After so many turns of one read each … */
const LONE_TURNS = 64;
/** … so many are ended without a look for more. */
const UNCHECKED_TURNS = 16;

/** From no write on: nobody's replies have to wait. */
export const NOBODY = Number.POSITIVE_INFINITY;

export class Turn {
  /** Due clients: the first `dueCount`; the array keeps its length, to keep its memory. */
  private due: (Client | undefined)[] = [];
  private dueCount = 0;
  private spare: (Client | undefined)[] = [];
  /** Clients that are due messages only, and may have been sent them since. */
  private listeners: Client[] = [];
  private scheduled = false;
  private loneTurns = 0;
  private uncheckedTurns = 0;
  /** Reads of this turn so far. */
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
  /** All that the end of a turn has to do, in its order, `send` among it: app/before-sleep.ts. */
  beforeSleep: () => void = () => this.send(NOBODY);
  /** Told of each client that was sent something, if anybody wants to know. */
  onSent: ((client: Client) => void) | undefined = undefined;
  /** Clients whose replies had to wait, this time. */
  private kept = 0;

  constructor(
    private readonly reply: ReplyWriter,
    private readonly stats: Stats,
    private readonly clock: ServerClock,
    private readonly messages: MessageBuffer,
  ) {}

  /** Has the client's replies sent at the end of this turn. */
  add(client: Client): void {
    client.due = Due.Replies;
    this.due[this.dueCount++] = client;
    this.schedule();
  }

  /** Has the messages to a client that is due nothing sent, at the end of this turn or soon after. */
  addListener(client: Client): void {
    client.due = Due.Messages;
    this.listeners.push(client);
    this.schedule();
  }

  /** Whether the turn's end is sure to come. */
  get isScheduled(): boolean {
    return this.scheduled;
  }

  /** Has the turn's end come, if nothing else is due. */
  schedule(): void {
    if (this.scheduled) return;
    this.scheduled = true;
    this.clock.defer(this.atEnd);
  }

  /** Whether the read that has come is taken for the turn's only one: `endReads` has to follow it then. */
  beginAlone(): boolean {
    if (this.scheduled || this.uncheckedTurns === 0) return false;
    this.uncheckedTurns--;
    this.scheduled = true;
    return true;
  }

  /** No more reads belong to this turn: ends it. */
  endReads(): void {
    this.reads = 0;
    this.scheduled = false;
    this.end();
  }

  /** Sends early when much has been gathered; to be called between two clients' requests. */
  flushIfLarge(): void {
    if (this.reply.pos > EARLY_BYTES || this.messages.bytes > EARLY_MESSAGE_BYTES) this.end();
  }

  /** Ends the turn: all that is due is done, and sent. */
  end(): void {
    this.beforeSleep();
    // Without a tick nothing has run but what was to be sent.
    this.stats.countTurn(this.clock.stale ? 0 : this.clock.micros() - this.clock.turnUs);
    if (this.dueCount === this.kept) this.reply.rewind();
    this.clock.stale = true;
  }

  /**
   * Sends clients their replies, and then the messages.
   * @param heldFrom clients have to wait for their replies from this write on (their `lastWrite` is
   *   greater)
   */
  send(heldFrom: number): void {
    const { due, dueCount, onSent, stats } = this;
    this.due = this.spare;
    this.dueCount = 0;
    this.spare = due;
    let sent = 0;
    let kept = 0;
    for (let i = 0; i < dueCount; i++) {
      const client = due[i]!;
      due[i] = undefined;
      if (heldFrom !== NOBODY && client.lastWrite > heldFrom) {
        this.keepBack(client);
        kept++;
        continue;
      }
      sent += client.flush();
      if (onSent !== undefined) onSent(client);
    }
    stats.writesProcessed += dueCount - kept;
    stats.netOutputBytes += sent;
    this.kept = kept;
    if (this.messages.bytes > 0 || this.listeners.length > 0) this.sendMessages();
  }

  /** The client's replies have to wait for a later turn. */
  private keepBack(client: Client): void {
    client.keepBack();
    this.due[this.dueCount++] = client;
  }

  /** As `end`, with all messages, however long that takes: the server stops. */
  finish(): void {
    do this.end();
    while (this.listeners.length > 0);
  }

  /** Sends what is due to listeners, for a while. */
  private sendMessages(): void {
    const { listeners, onSent, stats, clock, messages } = this;
    const isPatient = messages.bytes <= UNLIMITED_BYTES && listeners.length > MESSAGES_AT_ONCE;
    const until = isPatient ? clock.micros() + SLICE_US.messages : 0;
    let sent = 0;
    let i = 0;
    while (i < listeners.length) {
      const client = listeners[i++]!;
      if (client.due === Due.Nothing) continue;
      sent += client.flush();
      stats.writesProcessed++;
      if (onSent !== undefined) onSent(client);
      if (isPatient && i % MESSAGES_AT_ONCE === 0 && clock.micros() > until) break;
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
