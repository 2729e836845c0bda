/**
 * A minimal RESP2 client for connections that respd opens: to the target of MIGRATE or a slot
 * migration, to the instances that a Sentinel monitors, and underneath each Link. Replies are
 * matched to requests in order.
 *
 *     connecting ──> open ──> closed          by either side; no event follows `onClose`
 *
 * It has no timeouts; those are up to its owner.
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import Denque from 'denque';
import Parser from 'redis-parser';
import { encodeWords } from '../../resp/encode-request.js';

/** A RESP2 reply. */
export type Reply = Buffer | number | null | Error | Reply[];

export interface RespClientEvents {
  /** Transforms incoming bytes before they are parsed. May throw. */
  convert?(bytes: Buffer): Buffer;
  /** Called when the connection is established, and whenever its send buffer has drained. */
  onWritable?(): void;
  /**
   * Receives messages and the replies to `write`. If absent, such a reply closes the connection.
   */
  onReply?(reply: Reply): void;
  /**
   * Called when the connection ends, except through `close`. @param error undefined if the peer
   * closed it
   */
  onClose(error: NodeJS.ErrnoException | undefined): void;
}

export class RespClient {
  state: 'connecting' | 'open' | 'closed' = 'connecting';
  private readonly stream: Duplex;
  private readonly waiting = new Denque<(reply: Reply) => void>();

  /**
   * @param open starts connecting and calls `onReady` when connected; its exceptions are passed on
   */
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

  /** The local IP address, or '' if there is none. */
  get localIp(): string {
    return (this.stream as Socket).localAddress ?? '';
  }

  /** The size of the send buffer. */
  get queuedBytes(): number {
    return this.stream.writableLength;
  }

  /**
   * Sends a request, buffering it until the connection is established.
   * @param words strings are latin1
   * @param onReply not called if the connection closes first
   */
  send(words: readonly (string | Uint8Array)[], onReply: (reply: Reply) => void): void {
    this.waiting.push(onReply);
    this.write(encodeWords(words));
  }

  /** Like `send`, for a pipeline in one write. `onReply` is called for each request. */
  sendAll(
    requests: readonly (readonly (string | Uint8Array)[])[],
    onReply: (reply: Reply) => void,
  ): void {
    for (const _ of requests) this.waiting.push(onReply);
    this.write(Buffer.concat(requests.map((words) => encodeWords(words))));
  }

  /** Sends already encoded requests, or part of one. @returns false to wait for `onWritable` */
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
    else this.lost(new Error('received a reply without a pending request'));
  }

  private lost(error: Error | undefined): void {
    if (this.state === 'closed') return;
    this.close();
    this.events.onClose(error);
  }
}

/**
 * @returns the protocol error, if any: a wrong type byte, an invalid length, or excessive nesting
 */
function parse(parser: Parser, bytes: Buffer, { convert }: RespClientEvents): Error | undefined {
  try {
    const converted = convert?.(bytes) ?? bytes;
    if (converted.length > 0) parser.execute(converted);
    return undefined;
  } catch (error) {
    return error as Error;
  }
}
