/**
 * Orders push messages (invalidations, Pub/Sub messages, MONITOR lines) relative to replies. A push
 * must never land in the middle of a reply. Redis uses `pending_push_messages` for the same
 * purpose.
 *
 *     client 7 sends GET k         begin(7)
 *       … keys are evicted           a push to 7 goes before the reply
 *       … the command runs         beginReply()
 *       … its reply is written       a push to 7 is deferred; pushes to other clients are not
 *       the reply is complete      replied()
 *       … follow-up messages         a push to 7 goes right after the reply
 *     before 7's next request      end(): the deferred pushes are appended
 *
 * This applies only to commands on the slow path. A client on the fast path receives no pushes from
 * its own command.
 */
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { ClientGate } from '../api/client.js';
import type { Client } from '../clients/client.js';

export class Pushes {
  /** The client whose command is running on the slow path. */
  private client: Client | undefined = undefined;
  /** Whether that client's reply may be partly written, so that pushes to it must be deferred. */
  isReplying = false;
  /** The deferred pushes. */
  private waiting: Buffer[] = [];
  /** The deferred pushes of a client whose script is suspended. */
  private held: Buffer[] = [];
  /** Set on the master of a synchronous group. */
  beforePush: ((client: Client) => void) | undefined = undefined;

  constructor(private readonly reply: ReplyWriter) {}

  /** The client whose command is running on the slow path. */
  get current(): Client | undefined {
    return this.client;
  }

  /**
   * Sends a push message. If the client's own command is running, the message follows the reply.
   * @param message encoded for the client's protocol; shared between recipients, so it must not be
   *   modified
   */
  push(client: Client, message: Buffer): void {
    this.pushBytes(client, message, 0, message.length);
  }

  /** Like `push`, for buf[start..end). The bytes must stay unchanged until the end of the turn. */
  pushBytes(client: Client, buf: Buffer, start: number, end: number): void {
    this.beforePush?.(client);
    if (client !== this.client) client.deliver(buf, start, end);
    else if (this.isReplying) this.waiting.push(buf.subarray(start, end));
    else this.reply.raw(buf, start, end - start);
  }

  // ---- the current client

  /** Called before the gate's checks. Pushes that they cause go before the reply. */
  begin(client: Client): void {
    this.client = client;
    // CLIENT REPLY may discard the reply, and would discard pushes written before it too.
    this.isReplying = (client.gate & ClientGate.Reply) !== 0;
  }

  /** Called when the command starts to run. */
  beginReply(): void {
    this.isReplying = true;
  }

  /** Called when a suspended command resumes. */
  resume(client: Client): void {
    this.client = client;
    this.isReplying = true;
    this.waiting = this.held;
    this.held = [];
  }

  /** Called when the reply is complete. */
  replied(): void {
    this.isReplying = false;
  }

  /** Called when the command is suspended. */
  hold(): void {
    this.client = undefined;
    this.held = this.waiting;
    this.waiting = [];
  }

  /** Called when the command is finished; appends the deferred pushes. */
  end(): void {
    this.client = undefined;
    if (this.waiting.length === 0) return;
    for (const message of this.waiting) this.reply.raw(message, 0, message.length);
    this.waiting = [];
  }
}
