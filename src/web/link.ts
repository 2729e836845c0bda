/**
 * A connection to the server from inside of its own process, speaking RESP2 like any other client's.
 *
 * What the web face shows it asks for by such connections, each authenticated as the person who
 * looks. So users' rights, the slow log, MONITOR and CLIENT LIST hold for it without a line of code.
 */
import type { Duplex } from 'node:stream';
import { type Reply, RespClient } from '../server/network/resp-client.js';
import { streamPair } from '../server/stream-pair.js';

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

export type Argument = string | number | Buffer;

const CLOSED = 'CLOSED the connection has ended';

export class Link {
  private readonly client: RespClient;
  /** What fails each command that waits for its reply. */
  private readonly waiting = new Set<(error: Error) => void>();

  /** @param attach gives the server its end of the connection */
  constructor(attach: (stream: Duplex) => void) {
    const [mine, theirs] = streamPair();
    this.client = new RespClient(() => mine, { onClose: () => this.close() });
    attach(theirs);
  }

  get isOpen(): boolean {
    return this.client.state !== 'closed';
  }

  /** Sends a command. @throws CommandError when that is the reply, or the connection has ended */
  command(...args: Argument[]): Promise<Reply> {
    if (!this.isOpen) return Promise.reject(new CommandError(CLOSED));
    return new Promise((resolve, reject) => {
      this.waiting.add(reject);
      this.client.send(args.map(toBytes), (reply) => {
        this.waiting.delete(reject);
        if (reply instanceof Error) reject(new CommandError(reply.message));
        else resolve(reply);
      });
    });
  }

  /** As `command`, for a text. */
  async text(...args: Argument[]): Promise<string> {
    return String(await this.command(...args));
  }

  close(): void {
    this.client.close();
    for (const reject of this.waiting) reject(new CommandError(CLOSED));
    this.waiting.clear();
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

function toBytes(arg: Argument): Buffer {
  return Buffer.isBuffer(arg) ? arg : Buffer.from(String(arg));
}
