/**
 * A promise-based wrapper around RespClient, for the web UI, `respd cli` and seeding a library
 * server.
 */

import type { Duplex } from 'node:stream';
import Denque from 'denque';
import { HeapRoom } from '../../platform/heap-room.js';
import { encodeWords } from '../../resp/encode-request.js';
import { ReplyTagger, type TypedReply, typedReply } from '../../resp/reply-tagger.js';
import { type Reply, RespClient } from './resp-client.js';

export type { Reply };

/** An error reply, such as `NOPERM …`. */
export class CommandError extends Error {
  /** The error code: the first word of the message. */
  readonly code: string;

  constructor(message: string) {
    super(message);
    this.name = 'CommandError';
    this.code = message.split(' ', 1)[0]!;
  }
}

/** The measured peak of the heap for an element of a reply that is parsed and then formatted. */
const ELEMENT_BYTES = 400;

/** Strings are sent as UTF-8. */
export type Argument = string | number | bigint | Uint8Array;

export class Link {
  /** Receives push messages, and replies for which no request is waiting. */
  onMessage: (message: TypedReply) => void = () => {};
  onClose: (error: CommandError) => void = () => {};
  private readonly client: RespClient;
  private readonly waiting = new Denque<{
    resolve(reply: TypedReply): void;
    reject(error: Error): void;
  }>();
  /** For the replies of a pipeline, which its sender may keep until it has the last one. */
  private readonly reserved = new HeapRoom();
  /** The reason that the link closed, with the code CLOSED. */
  private end: CommandError | undefined = undefined;

  /** @param stream connected or connecting */
  constructor(stream: Duplex) {
    const tagger = new ReplyTagger((elements) => this.reserved.add(elements * ELEMENT_BYTES));
    this.client = new RespClient(() => stream, {
      convert: (bytes) => tagger.tag(bytes),
      onReply: (tagged) => {
        const reply = typedReply(tagged);
        const asker = reply.type === 'push' ? undefined : this.waiting.shift();
        (asker?.resolve ?? this.onMessage)(reply);
        if (this.waiting.isEmpty()) this.reserved.release();
      },
      onClose: (error) => this.close(error?.message || error?.code),
    });
  }

  get isOpen(): boolean {
    return this.end === undefined;
  }

  /** Sends a command whose replies go to `onMessage`. */
  send(args: readonly Argument[]): void {
    this.client.write(encodeWords(args.map(argumentBytes)));
  }

  /** @returns the reply, even if it is an error @throws CommandError if the connection is closed */
  request(args: readonly Argument[]): Promise<TypedReply> {
    if (this.end !== undefined) return Promise.reject(this.end);
    return new Promise((resolve, reject) => {
      this.waiting.push({ resolve, reject });
      this.send(args);
    });
  }

  /** @throws CommandError for an error reply or a closed connection */
  async command(...args: Argument[]): Promise<Reply> {
    return replyOf(await this.request(args));
  }

  /** Like `command`, with the reply converted to a string. */
  async text(...args: Argument[]): Promise<string> {
    return String(await this.command(...args));
  }

  close(reason = 'the connection has ended'): void {
    if (this.end !== undefined) return;
    this.end = new CommandError(`CLOSED ${reason}`);
    this.client.close();
    this.reserved.release();
    for (const { reject } of this.waiting.toArray()) reject(this.end);
    this.waiting.clear();
    this.onClose(this.end);
  }
}

/**
 * Turns an error reply into null, for commands that some servers lack or some users may not run.
 */
export async function optional(reply: Promise<Reply>): Promise<Reply> {
  try {
    return await reply;
  } catch (error) {
    if (error instanceof CommandError && error.code !== 'CLOSED') return null;
    throw error;
  }
}

/** Converts a reply to its RESP2 form. @throws CommandError for an error reply */
export function replyOf(typed: TypedReply): Reply {
  const reply = untyped(typed);
  if (reply instanceof Error) throw reply;
  return reply;
}

export function argumentBytes(arg: Argument): Uint8Array {
  return ArrayBuffer.isView(arg) ? arg : Buffer.from(String(arg));
}

function untyped(reply: TypedReply): Reply {
  if ('items' in reply) return reply.items.map(untyped);
  if (reply.type === 'null') return null;
  if (reply.type === 'error') return new CommandError(String(reply.bytes));
  return reply.type === 'integer' ? Number(String(reply.bytes)) : reply.bytes;
}
