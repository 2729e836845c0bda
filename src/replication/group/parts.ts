/** The parts of the server that a member of a synchronous group works with. */
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Persistence } from '../../persistence/persistence.js';
import type { Call } from '../../server/api/call.js';
import type { Clock } from '../../server/api/clock.js';
import type { Log } from '../../server/api/log.js';
import type { PausesApi } from '../../server/api/pauses.js';
import type { MasterAddress, StreamPosition } from '../../server/api/replication/replication.js';
import type { Clients } from '../../server/clients/clients.js';
import type { Turn } from '../../server/clients/turn.js';
import type { CommandTable } from '../../server/command-table/command-table.js';
import type { Config } from '../../server/config/config.js';
import type { Execution } from '../../server/execution/execution.js';
import type { Gate } from '../../server/execution/gate.js';
import type { AcceptPolicy } from '../../server/network/accept-policy.js';
import type { Dial } from '../../server/network/dial.js';
import type { Network } from '../../server/network/network.js';
import type { Propagation } from '../../server/propagation/propagation.js';
import type { Pubsub } from '../../server/pubsub/pubsub.js';
import type { Watches } from '../../server/transactions/watches.js';
import type { ReplicationCounters } from '../counters.js';
import type { Failover } from '../failover.js';
import type { History } from '../history.js';
import type { Replicas } from '../master/replicas.js';
import type { StreamApplier } from '../replica/apply.js';
import type { MasterLink } from '../replica/link.js';
import type { Role } from '../replica/role.js';
import type { Restart } from '../restart.js';
import type { ReplicationStream } from '../stream/stream.js';

export interface MemberParts {
  readonly applier: StreamApplier;
  readonly call: Call;
  readonly clients: Clients;
  readonly clock: Clock;
  readonly config: Config;
  readonly counters: ReplicationCounters;
  readonly execution: Execution;
  readonly failover: Failover;
  readonly gate: Gate;
  readonly history: History;
  readonly keyspace: Keyspace;
  readonly link: MasterLink;
  readonly log: Log;
  readonly pauses: PausesApi;
  readonly persistence: Persistence;
  readonly propagation: Propagation;
  readonly replicas: Replicas;
  readonly restart: Restart;
  readonly role: Role;
  readonly runId: string;
  readonly stream: ReplicationStream;
  readonly turn: Turn;
  readonly watches: Pick<Watches, 'breakAll'>;
  randomHex(bytes: number): string;
  /** REPLICAOF NO ONE */
  lead(): void;
  /** Makes the server produce its own stream, under a new replication ID. */
  promote(): void;
  /** Called after a role change. */
  onRole(): void;
  /** Called when a master's term or candidacy ends, before its blocked clients are woken. */
  onDeposed(): void;
}

/** What a member needs besides, if its group elects the master. */
export interface ElectionParts extends MemberParts {
  readonly commands: CommandTable;
  readonly dial: Dial;
  readonly pubsub: Pubsub;
  acceptPolicy(): AcceptPolicy;
  network(): Pick<Network, 'shutGroupPort'>;
  scripts(): { readonly isAnswering: boolean };
  isStopping(): boolean;
  /** In [0, 1). */
  random(): number;
  /** The replication ID and offset that describe the data, if any do. */
  exactPosition(): StreamPosition | undefined;
  /** REPLICAOF, and the same before the data is loaded. */
  follow(master: MasterAddress): void;
  startAsReplica(master: MasterAddress): void;
}
