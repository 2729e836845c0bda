/** The server components that cluster mode depends on. */

import type { Disk } from '../formats/disk.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Replication } from '../replication/replication.js';
import type { Acl } from '../server/acl/acl.js';
import type { Call } from '../server/api/call.js';
import type { Log } from '../server/api/log.js';
import type { PausesApi } from '../server/api/pauses.js';
import type { PubsubApi } from '../server/api/pubsub.js';
import type { Blocking } from '../server/blocking/blocking.js';
import type { Clients } from '../server/clients/clients.js';
import type { Turn } from '../server/clients/turn.js';
import type { ServerClock } from '../server/clock/clock.js';
import type { CommandTable } from '../server/command-table/command-table.js';
import type { Config } from '../server/config/config.js';
import type { Cron } from '../server/cron.js';
import type { Dial } from '../server/network/dial.js';
import type { Network } from '../server/network/network.js';
import type { Propagation } from '../server/propagation/propagation.js';
import type { Scripting } from '../server/scripting/scripting.js';
import type { Routes } from './routes.js';

export interface ClusterParts {
  readonly acl: Acl;
  readonly blocking: Blocking;
  readonly call: Call;
  readonly clients: Clients;
  readonly clock: ServerClock;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly cron: Cron;
  readonly dial: Dial;
  /** Holds nodes.conf. Undefined if the server uses no files. */
  readonly disk: Disk | undefined;
  /** Whether the bus listener keeps the process alive. */
  readonly keepsProcess: boolean;
  readonly keyspace: Keyspace;
  readonly log: Log;
  readonly network: Network;
  readonly pauses: PausesApi;
  readonly propagation: Propagation;
  readonly pubsub: PubsubApi;
  readonly replication: Replication;
  readonly memoryLimit: { readonly isFull: boolean };
  readonly routes: Routes;
  readonly scripting: Scripting;
  readonly turn: Turn;
  /** Stops the server without saving. */
  exit(code: number): void;
  /** In [0, 1). */
  random(): number;
  /** Random bytes, hex-encoded. */
  randomHex(bytes: number): string;
}
