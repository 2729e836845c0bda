/**
 * A connection on which respd is the client: to where keys or slots are sent, to what a Sentinel watches, and
 * below each Link. It speaks RESP2, and replies come in the order of their requests.
 *
 *     connecting ──> open ──> closed          whoever ends it; nothing is told after `onClose`
 *
 * It has no clock: how long to wait is for its owner to say.
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import Denque from 'denque';
import Parser from 'redis-parser';
import { encodeWords } from '../../resp/encode-request.js';

/** A reply as RESP2 has it. */
export type Reply = Buffer | number | null | Error | Reply[];

export interface RespClientEvents {
  /** Changes the bytes that come before they are parsed. May throw. */
  convert?(bytes: Buffer): Buffer;
  /** It has come about, or what waited to be sent is gone: there is room. */
  onWritable?(): void;
  /** A reply that no `send` waits for: to what `write` has sent, or a message. Without this, it ends the connection. */
  onReply?(reply: Reply): void;
  /** It has ended, and not by `close`. @param error undefined: the other side has ended it */
  onClose(error: NodeJS.ErrnoException | undefined): void;
}

export class RespClient {
  state: 'connecting' | 'open' | 'closed' = 'connecting';
  private readonly stream: Duplex;
  private readonly waiting = new Denque<(reply: Reply) => void>();

  /** @param open begins to connect, and calls when that is done @throws what `open` throws */
  constructor(
    open: (onReady: () => void) => Duplex,
    private readonly events: RespClientEvents,
  ) {
    const stream = open(() => {
      if (this.state === 'closed') return;
      this.state = 'open';
      events.onWritable?.();
    });
    this.stream = stream;
    const replies: Reply[] = [];
    const parser = new Parser({
      returnBuffers: true,
      returnReply: (reply) => replies.push(reply as Reply),
      returnError: (error) => replies.push(error),
      returnFatalError: (error) => {
        throw error;
      },
    });
    stream.on('data', (bytes: Buffer) => {
      const failure = parse(parser, bytes, events);
      for (const reply of replies.splice(0)) this.replied(reply);
      if (failure !== undefined) this.lost(failure);
    });
    stream.on('drain', () => this.state === 'open' && events.onWritable?.());
    stream.on('error', (error) => this.lost(error));
    for (const event of ['end', 'close']) stream.on(event, () => this.lost(undefined));
  }

  /** The address of this end; '' where there is none. */
  get localIp(): string {
    return (this.stream as Socket).localAddress ?? '';
  }

  /** Bytes that wait to be sent. */
  get queuedBytes(): number {
    return this.stream.writableLength;
  }

  /**
   * Sends a request, at once or when the connection has come about.
   * @param words texts have one byte per character @param onReply not called if the connection ends first
   */
  send(words: readonly (string | Uint8Array)[], onReply: (reply: Reply) => void): void {
    this.waiting.push(onReply);
    this.write(encodeWords(words));
  }

  /** Sends requests that are encoded already, or a piece of one. @returns false: wait for `onWritable` */
  write(bytes: Uint8Array): boolean {
    return this.state !== 'closed' && this.stream.write(bytes);
  }

  close(): void {
    this.state = 'closed';
    this.waiting.clear();
    this.stream.destroy();
  }

  private replied(reply: Reply): void {
    if (this.state === 'closed') return;
    const onReply = this.waiting.shift();
    if (onReply !== undefined) onReply(reply);
    else if (this.events.onReply !== undefined) this.events.onReply(reply);
    else this.lost(new Error('a reply came that nobody had asked for'));
  }

  private lost(error: Error | undefined): void {
    if (this.state === 'closed') return;
    this.close();
    this.events.onClose(error);
  }
}

/** @returns why the bytes are no replies: a wrong first byte, an impossible length, nesting without end */
function parse(parser: Parser, bytes: Buffer, { convert }: RespClientEvents): Error | undefined {
  try {
    const converted = convert?.(bytes) ?? bytes;
    if (converted.length > 0) parser.execute(converted);
    return undefined;
  } catch (error) {
    return error as Error;
  }
}
