/** A RespClient for code that awaits its replies: the web face, `respd cli`, the first data of a library's server. */
import type { Duplex } from 'node:stream';
import Denque from 'denque';
import { encodeWords } from '../../resp/encode-request.js';
import { ReplyTagger, type TypedReply, typedReply } from '../../resp/reply-tagger.js';
import { type Reply, RespClient } from './resp-client.js';

export type { Reply };

/** An error reply, such as `NOPERM …`. */
export class CommandError extends Error {
  /** Its first word. */
  readonly code: string;

  constructor(message: string) {
    super(message);
    this.name = 'CommandError';
    this.code = message.split(' ', 1)[0]!;
  }
}

/** Texts are sent as UTF-8. */
export type Argument = string | number | Uint8Array;

export class Link {
  /** Told of pushes, and of replies that no request waits for. */
  onMessage: (message: TypedReply) => void = () => {};
  onClose: (error: CommandError) => void = () => {};
  private readonly client: RespClient;
  private readonly waiting = new Denque<{
    resolve(reply: TypedReply): void;
    reject(error: Error): void;
  }>();
  /** Why it has ended; its code is CLOSED. */
  private end: CommandError | undefined = undefined;

  /** @param stream connected, or about to be */
  constructor(stream: Duplex) {
    const tagger = new ReplyTagger();
    this.client = new RespClient(() => stream, {
      convert: (bytes) => tagger.tag(bytes),
      onReply: (tagged) => {
        const reply = typedReply(tagged);
        const asker = reply.type === 'push' ? undefined : this.waiting.shift();
        (asker?.resolve ?? this.onMessage)(reply);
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

  /** @returns the reply, also if it is an error @throws CommandError when the connection has ended */
  request(args: readonly Argument[]): Promise<TypedReply> {
    if (this.end !== undefined) return Promise.reject(this.end);
    return new Promise((resolve, reject) => {
      this.waiting.push({ resolve, reject });
      this.send(args);
    });
  }

  /** @throws CommandError when that is the reply, or the connection has ended */
  async command(...args: Argument[]): Promise<Reply> {
    const reply = untyped(await this.request(args));
    if (reply instanceof Error) throw reply;
    return reply;
  }

  /** As `command`, for a text. */
  async text(...args: Argument[]): Promise<string> {
    return String(await this.command(...args));
  }

  close(reason = 'the connection has ended'): void {
    if (this.end !== undefined) return;
    this.end = new CommandError(`CLOSED ${reason}`);
    this.client.close();
    for (const { reject } of this.waiting.toArray()) reject(this.end);
    this.waiting.clear();
    this.onClose(this.end);
  }
}

/** What not every server or user can say, as null. */
export async function optional(reply: Promise<Reply>): Promise<Reply> {
  try {
    return await reply;
  } catch (error) {
    if (error instanceof CommandError && error.code !== 'CLOSED') return null;
    throw error;
  }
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
