/**
 * The second server that runs a forked script debugging session (server/scripting/debug-forks.ts).
 * It lives in the same process as the server whose data it has copied.
 */
import type { Duplex } from 'node:stream';
import type { Keyspace } from '../keyspace/keyspace.js';
import { ClientFlag, ClientGate } from '../server/api/client.js';
import type { Client } from '../server/clients/client.js';
import type { Clients } from '../server/clients/clients.js';
import { IN_PROCESS } from '../server/clients/peers.js';
import { StreamTransport } from '../server/clients/stream-transport.js';
import type { ForkedServer } from '../server/scripting/debug-forks.js';

export interface ForkParts {
  readonly clients: Clients;
  readonly keyspace: Keyspace;
  stop(): Promise<void>;
}

export class Fork implements ForkedServer {
  readonly keyspace: Keyspace;

  constructor(private readonly server: ForkParts) {
    this.keyspace = server.keyspace;
  }

  join(stream: Duplex, { db, flags, gate, resp, user }: Client): void {
    const client = this.server.clients.add(new StreamTransport(stream), IN_PROCESS)!;
    client.flags |= flags & ClientFlag.ScriptDebug;
    client.gate = gate & ClientGate.Restricted;
    client.authenticated = true;
    client.user = user;
    client.resp = resp;
    client.db = this.keyspace.databases[db.index]!;
  }

  stop(): void {
    void this.server.stop();
  }
}
