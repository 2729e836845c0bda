/**
 * Runs commands received over HTTP. Each request gets its own internal connection, which is closed
 * with the response.
 */
import type { ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { connectInProcess } from '../app/own-connection.js';
import type { Server } from '../app/server.js';
import type { TypedReply } from '../resp/reply-tagger.js';
import type { User } from '../server/acl/user.js';
import { NEEDS_PERSISTENT_CONNECTION } from '../server/api/traits.js';
import type { Client } from '../server/clients/client.js';
import { networkPeer } from '../server/clients/peers.js';
import { Link } from '../server/network/link.js';

/** The maximum size of a request body. */
export const COMMANDS_MAX_BYTES = 32 * 1024 * 1024;

/** No command name is longer than this. */
const NAME_MAX = 128;

/** An argument. A string is sent as UTF-8. */
export type Word = string | Buffer;

export class OneRequest {
  readonly link: Link;
  /** The server's end of `link`; undefined if the connection was refused. */
  readonly client: Client | undefined;
  /** The stream from which `link` reads. */
  readonly stream: Duplex;

  /** @param flags bits of ClientFlag for the connection */
  constructor(
    private readonly server: Server,
    response: ServerResponse,
    user: User,
    flags = 0,
  ) {
    const { socket } = response.req;
    const { client, near } = connectInProcess(server, networkPeer(socket), user);
    if (client !== undefined) client.flags |= flags;
    this.client = client;
    this.stream = near;
    this.link = new Link(near);
    if (socket.destroyed) this.link.close();
    else response.once('close', () => this.link.close());
  }

  /** @returns the error if the command is not allowed over HTTP */
  refusal(words: readonly Word[]): string | undefined {
    const { commands } = this.server;
    const [first = '', second] = words
      .slice(0, 2)
      .map((word) => Buffer.from(word.slice(0, NAME_MAX)).toString('latin1'));
    const command = commands.byName(`${first}|${second}`) ?? commands.byName(first);
    return command?.has(NEEDS_PERSISTENT_CONNECTION)
      ? `ERR '${command.fullName}' is not supported over HTTP, because it needs a persistent connection`
      : undefined;
  }

  run(words: readonly Word[]): Promise<TypedReply> {
    const refusal = this.refusal(words);
    return refusal === undefined
      ? this.link.request(words)
      : Promise.resolve({ type: 'error', bytes: Buffer.from(refusal) });
  }
}
