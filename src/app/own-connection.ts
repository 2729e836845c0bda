/** An in-process connection to a server, which treats it like any other client. */
import type { Duplex } from 'node:stream';
import type { User } from '../server/acl/user.js';
import type { Client } from '../server/clients/client.js';
import { IN_PROCESS, type Peer } from '../server/clients/peers.js';
import { StreamTransport } from '../server/clients/stream-transport.js';
import { streamPair } from '../server/stream-pair.js';
import type { Server } from './server.js';

export interface OwnConnection {
  /** The client's end, and the server's. */
  readonly near: Duplex;
  readonly far: Duplex;
  /** Undefined if the connection was refused; the first reply then gives the reason. */
  readonly client: Client | undefined;
}

/**
 * @param peer the address that the client appears to have
 * @param user authenticates the client as this user, without a password
 */
export function connectInProcess(
  { acl, clients }: Server,
  peer: Peer = IN_PROCESS,
  user?: User,
): OwnConnection {
  const [near, far] = streamPair();
  const client = clients.add(new StreamTransport(far), peer);
  if (client !== undefined && user !== undefined) acl.become(client, user, true);
  return { near, far, client };
}
