/**
 * How a server is wired. Each file of this folder has the factories of one subject, and the constructor of
 * `Server` calls them in dependency order.
 *
 * A factory receives the server while it is still being constructed. It may read only the parts that were
 * created before it. A part that is created later must be reached through a callback, such as
 * `() => server.scripting`, which is not called until the constructor has finished.
 */

import type { Cluster } from '../../cluster/cluster.js';
import type { Routes } from '../../cluster/routes.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { DataDirectory } from '../../persistence/data-directory.js';
import type { Persistence } from '../../persistence/persistence.js';
import type { Replication } from '../../replication/replication.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Sentinel } from '../../sentinel/sentinel.js';
import type { Acl } from '../../server/acl/acl.js';
import type { Call } from '../../server/api/call.js';
import type { EmulationApi } from '../../server/api/emulation.js';
import type { ServerMode } from '../../server/api/server.js';
import type { StreamReadersApi } from '../../server/api/stream-readers.js';
import type { Blocking } from '../../server/blocking/blocking.js';
import type { Pauses } from '../../server/blocking/pauses.js';
import type { Client } from '../../server/clients/client.js';
import type { Clients } from '../../server/clients/clients.js';
import type { TimeSlices } from '../../server/clients/time-slices.js';
import type { Turn } from '../../server/clients/turn.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { CommandTable } from '../../server/command-table/command-table.js';
import type { Config } from '../../server/config/config.js';
import type { Cron } from '../../server/cron.js';
import type { Execution } from '../../server/execution/execution.js';
import type { Gate } from '../../server/execution/gate.js';
import type { ServerLifecycle } from '../../server/lifecycle.js';
import type { ServerLog } from '../../server/log/log.js';
import type { Migrations } from '../../server/migration/migrations.js';
import type { ModuleParts } from '../../server/module-parts.js';
import type { AcceptPolicy } from '../../server/network/accept-policy.js';
import type { Dial } from '../../server/network/dial.js';
import type { Network } from '../../server/network/network.js';
import type { SpareFiles } from '../../server/network/open-files.js';
import type { ClusterCompatibility } from '../../server/observability/cluster-compatibility.js';
import type { HotKeys } from '../../server/observability/hot-keys.js';
import type { LatencyMonitor } from '../../server/observability/latency-monitor.js';
import type { Monitors } from '../../server/observability/monitors.js';
import type { SlowCommands } from '../../server/observability/slow-commands.js';
import type { SlowLog } from '../../server/observability/slowlog.js';
import type { Traffic } from '../../server/observability/traffic.js';
import type { Propagation } from '../../server/propagation/propagation.js';
import type { Pubsub } from '../../server/pubsub/pubsub.js';
import type { Scripting } from '../../server/scripting/scripting.js';
import type { Stats } from '../../server/stats.js';
import type { Tracking } from '../../server/tracking/tracking.js';
import type { Transactions } from '../../server/transactions/transactions.js';
import type { Watches } from '../../server/transactions/watches.js';
import type { DatabasesCron } from '../databases-cron.js';
import type { ServerDebug } from '../debug.js';
import type { ClientPeaks } from '../info/client-peaks.js';
import type { Info } from '../info/info.js';

/** The members of `Server` that the factories use. */
export interface WiredServer {
  readonly acceptPolicy: AcceptPolicy;
  readonly acl: Acl;
  readonly appendOnly: Persistence['appendOnly'];
  readonly blocking: Blocking;
  readonly call: Call;
  readonly clientPeaks: ClientPeaks;
  readonly clients: Clients;
  readonly clock: ServerClock;
  readonly cluster: Cluster | undefined;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly cron: Cron;
  readonly databasesCron: DatabasesCron;
  readonly debug: ServerDebug;
  readonly dial: Dial;
  readonly emulation: EmulationApi | undefined;
  readonly execution: Execution;
  readonly gate: Gate;
  readonly hotKeys: HotKeys;
  readonly info: Info;
  readonly isStopped: boolean;
  readonly keyspace: Keyspace;
  readonly latency: LatencyMonitor;
  readonly lifecycle: ServerLifecycle;
  readonly loading: Persistence['loading'];
  readonly log: ServerLog;
  readonly memory: DatabasesCron['memory'];
  readonly migration: Migrations;
  readonly mode: ServerMode;
  readonly modules: ModuleParts;
  readonly monitors: Monitors;
  readonly network: Network;
  readonly pauses: Pauses;
  readonly directory: DataDirectory;
  readonly persistence: Persistence;
  readonly port: number;
  readonly propagation: Propagation;
  readonly pubsub: Pubsub;
  readonly random: () => number;
  readonly replication: Replication;
  readonly replyWriter: ReplyWriter;
  readonly routes: Routes | undefined;
  readonly runId: string;
  readonly scripting: Scripting;
  readonly sentinel: Sentinel | undefined;
  readonly streamReaders: StreamReadersApi | undefined;
  readonly slices: TimeSlices<Client>;
  readonly slowCommands: SlowCommands;
  readonly slowLog: SlowLog;
  readonly spareFiles: SpareFiles;
  readonly startedMs: number;
  readonly stats: Stats;
  readonly tlsPort: number;
  readonly tracking: Tracking;
  readonly traffic: Traffic;
  readonly clusterCompatibility: ClusterCompatibility;
  readonly transactions: Transactions;
  readonly turn: Turn;
  readonly watches: Watches;
  randomHex(bytes: number): string;
  stop(exitCode?: number): Promise<void>;
}
