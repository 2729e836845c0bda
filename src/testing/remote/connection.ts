/** A connection to a control port. It uses no timers, and keeps the process alive only while it awaits a reply. */
import { connect, type Socket } from 'node:net';
import type { RawReply } from '../../library/helpers/call-values.js';
import type { TypedReply } from '../../resp/reply-tagger.js';
import { type Argument, Link } from '../../server/network/link.js';
import { CONTROL_HOST, DESCRIPTOR_VARIABLE, type Descriptor, type Hosted } from './descriptor.js';
import { errorOfText } from './errors.js';

export class ControlConnection {
  readonly link: Link;
  private readonly socket: Socket;
  private readonly login: Promise<RawReply>;

  constructor({ controlPort, secret }: Descriptor) {
    this.socket = connect({ host: CONTROL_HOST, port: controlPort, noDelay: true });
    this.link = new Link(this.socket);
    this.login = this.send(['AUTH', secret]);
  }

  /** Sends a subcommand of RESPD. */
  async request(words: readonly Argument[]): Promise<RawReply> {
    this.socket.ref();
    try {
      await this.login;
      return await this.send(['RESPD', ...words]);
    } finally {
      this.socket.unref();
    }
  }

  private async send(words: readonly Argument[]): Promise<RawReply> {
    const reply = await this.link.request(words).catch(({ message }) => {
      throw new Error(
        `The respd server is not reachable (${message}). The program that started it may have ended.`,
      );
    });
    if (reply.type === 'error') throw errorOfText(String(reply.bytes));
    return raw(reply);
  }
}

/** Has a host start another server with its options. That server ends after `close`, once it has no clients. */
export async function createSibling(of: Descriptor): Promise<Hosted> {
  const connection = new ControlConnection(of);
  const close = async () => connection.link.close();
  try {
    const variables = ((await connection.request(['CREATE'])) as Buffer[]).map(String);
    const json = variables[variables.lastIndexOf(DESCRIPTOR_VARIABLE) + 1]!;
    return { descriptor: JSON.parse(json), close };
  } catch (error) {
    await close();
    throw error;
  }
}

function raw(reply: TypedReply): RawReply {
  if (reply.type === 'null') return null;
  if ('items' in reply) return Array.from(reply.items, raw);
  return reply.type === 'integer' ? String(reply.bytes) : reply.bytes;
}
