/** A connection to a server from inside its process. To the server it is a client like others. */
import type { Duplex } from 'node:stream';
import type { User } from '../server/acl/user.js';
import type { Client } from '../server/clients/client.js';
import { IN_PROCESS, type Peer } from '../server/clients/peers.js';
import { StreamTransport } from '../server/clients/transport.js';
import { streamPair } from '../server/stream-pair.js';
import type { Server } from './server.js';

export interface OwnConnection {
  /** The client's end, and the server's. */
  readonly near: Duplex;
  readonly far: Duplex;
  /** Undefined: it was refused, and the first reply says why. */
  readonly client: Client | undefined;
}

/** @param peer where it is said to come from @param user who it is without a password; by default as any new client */
export function connectInside(
  { acl, clients }: Server,
  peer: Peer = IN_PROCESS,
  user?: User,
): OwnConnection {
  const [near, far] = streamPair();
  const client = clients.add(StreamTransport.over(far), peer);
  if (client !== undefined && user !== undefined) acl.become(client, user, true);
  return { near, far, client };
}
