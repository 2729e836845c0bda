/**
 * Messages that are no replies: invalidations, what channels bring, the lines of MONITOR.
 *
 *     GET k of client 7            begin(7)
 *       … keys are evicted for it    to 7: in front of the reply
 *       … it runs                    beginReply()
 *       … its reply is written       to 7: it waits; to any other client: it goes out
 *       the reply is whole         replied()
 *       … what belongs to it         to 7: right behind the reply
 *     the next request of 7        end(): what has waited follows the reply
 *
 * For a reply can't be interrupted. All of that is only for a client whose command passes the gate: the
 * others get no messages.
 */
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { ClientGate } from '../api/client.js';
import type { Client } from '../clients/client.js';

export class Pushes {
  /** The client whose command runs now, if it passes the gate. */
  private client: Client | undefined = undefined;
  /** Whether its reply may be under way, so that messages to it have to wait. */
  isReplying = false;
  /** Those. */
  private waiting: Buffer[] = [];
  /** As `waiting`, for a client whose command was left, to be gone on with. */
  private held: Buffer[] = [];

  constructor(private readonly reply: ReplyWriter) {}

  /** The client whose command is running, if it passes the gate. */
  get current(): Client | undefined {
    return this.client;
  }

  /**
   * Sends a message. To the client whose command is running it goes behind the reply.
   * @param message encoded for this client's protocol; shared by all who get it, so not to be changed
   */
  push(client: Client, message: Buffer): void {
    this.pushBytes(client, message, 0, message.length);
  }

  /** Sends buf[start..end) as `push` does; it must stay as it is until the turn's end. */
  pushBytes(client: Client, buf: Buffer, start: number, end: number): void {
    if (client !== this.client) client.deliver(buf, start, end);
    else if (this.isReplying) this.waiting.push(buf.subarray(start, end));
    else this.reply.raw(buf, start, end - start);
  }

  // ---- the client whose command runs

  /** A command of this client's is looked at: what that brings about is told before its reply. */
  begin(client: Client): void {
    this.client = client;
    // A reply that may be taken back would take along what stands before it.
    this.isReplying = (client.gate & ClientGate.Reply) !== 0;
  }

  /** The command runs. */
  beginReply(): void {
    this.isReplying = true;
  }

  /** A command that was left goes on. */
  resume(client: Client): void {
    this.client = client;
    this.isReplying = true;
    this.waiting = this.held;
    this.held = [];
  }

  /** Its reply is whole. */
  replied(): void {
    this.isReplying = false;
  }

  /** The command is left, to be gone on with. */
  hold(): void {
    this.client = undefined;
    this.held = this.waiting;
    this.waiting = [];
  }

  /** The command is done: what has waited for that follows. */
  end(): void {
    this.client = undefined;
    if (this.waiting.length === 0) return;
    for (const message of this.waiting) this.reply.raw(message, 0, message.length);
    this.waiting = [];
  }
}
