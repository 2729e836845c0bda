/**
 * A server: its parts, and their startup and shutdown. The files in wiring/ create the parts.
 *
 * Servers share no state, so a process can hold many. Whatever concerns the process (arguments,
 * signals, exit) is in src/cli.
 */

import { randomBytes } from 'node:crypto';
import type { Duplex } from 'node:stream';
import type { Cluster } from '../cluster/cluster.js';
import type { Routes } from '../cluster/routes.js';
import { nodeDisk } from '../formats/disk.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { DataDirectory } from '../persistence/data-directory.js';
import type { Persistence } from '../persistence/persistence.js';
import type { Replication } from '../replication/replication.js';
import type { ReplyWriter } from '../resp/reply-writer.js';
import type { Sentinel } from '../sentinel/sentinel.js';
import type { Acl } from '../server/acl/acl.js';
import { Call } from '../server/api/call.js';
import type { EmulationApi } from '../server/api/emulation.js';
import type { ServerApi, ServerMode } from '../server/api/server.js';
import type { Blocking } from '../server/blocking/blocking.js';
import type { LongReads } from '../server/blocking/long-reads.js';
import { Pauses } from '../server/blocking/pauses.js';
import type { Client } from '../server/clients/client.js';
import type { Clients } from '../server/clients/clients.js';
import { MessageBuffer } from '../server/clients/message-buffer.js';
import { IN_PROCESS, type Peer } from '../server/clients/peers.js';
import { StreamTransport } from '../server/clients/stream-transport.js';
import type { TimeSlices } from '../server/clients/time-slices.js';
import type { Turn } from '../server/clients/turn.js';
import type { ServerClock } from '../server/clock/clock.js';
import { CommandTable } from '../server/command-table/command-table.js';
import type { Config } from '../server/config/config.js';
import { Cron } from '../server/cron.js';
import type { Execution } from '../server/execution/execution.js';
import { Gate } from '../server/execution/gate.js';
import type { ServerLifecycle } from '../server/lifecycle.js';
import type { ServerLog } from '../server/log/log.js';
import type { Migrations } from '../server/migration/migrations.js';
import type { ModuleParts } from '../server/module-parts.js';
import type { AcceptPolicy } from '../server/network/accept-policy.js';
import { type Dial, socketDial } from '../server/network/dial.js';
import type { Network } from '../server/network/network.js';
import { SpareFiles } from '../server/network/open-files.js';
import { ClusterCompatibility } from '../server/observability/cluster-compatibility.js';
import type { HotKeys } from '../server/observability/hot-keys.js';
import { LatencyMonitor } from '../server/observability/latency-monitor.js';
import { Monitors } from '../server/observability/monitors.js';
import { SlowCommands } from '../server/observability/slow-commands.js';
import type { SlowLog } from '../server/observability/slowlog.js';
import type { Traffic } from '../server/observability/traffic.js';
import type { ServerPart } from '../server/part.js';
import type { Propagation } from '../server/propagation/propagation.js';
import type { Pubsub } from '../server/pubsub/pubsub.js';
import type { Scripting } from '../server/scripting/scripting.js';
import { Stats } from '../server/stats.js';
import type { Tracking } from '../server/tracking/tracking.js';
import type { Transactions } from '../server/transactions/transactions.js';
import { Watches } from '../server/transactions/watches.js';
import type { ConfigAdvice } from './config-advice.js';
import type { DatabasesCron } from './databases-cron.js';
import type { ServerDebug } from './debug.js';
import { ClientPeaks } from './info/client-peaks.js';
import type { Info } from './info/info.js';
import { commandsOf, modeOf } from './mode.js';
import type { ServerOptions } from './server-options.js';
import {
  makeClients,
  makePubsub,
  makeReplyWriter,
  makeTimeSlices,
  makeTracking,
  makeTurn,
} from './wiring/clients.js';
import {
  makeAcl,
  makeBlocking,
  makeEmulation,
  makeExecution,
  makeLongReads,
  makeTransactions,
} from './wiring/execution.js';
import { makeDatabasesCron, makeKeyspace, makeMigrations } from './wiring/keyspace.js';
import { connectParts, makeLifecycle } from './wiring/lifecycle.js';
import { makeModules } from './wiring/modules.js';
import { accept, makeAcceptPolicy, makeNetwork } from './wiring/network.js';
import {
  makeConfigAdvice,
  makeDebug,
  makeHotKeys,
  makeInfo,
  makeSlowLog,
  makeTraffic,
} from './wiring/observability.js';
import { makePersistence, makePropagation } from './wiring/persistence.js';
import { makeCluster, makeReplication, makeRoutes, makeSentinel } from './wiring/replication.js';
import { makeScripting } from './wiring/scripting.js';

export class Server implements ServerApi {
  readonly mode: ServerMode;
  readonly config: Config;
  readonly clock: ServerClock;
  readonly streamReaders: ServerApi['streamReaders'];
  readonly log: ServerLog;
  readonly random: () => number;
  readonly dial: Dial;
  readonly stats = new Stats();
  readonly keyspace: Keyspace;
  readonly commands: CommandTable;
  readonly acl: Acl;
  readonly clients: Clients;
  readonly blocking: Blocking;
  readonly pauses: Pauses;
  readonly transactions: Transactions;
  readonly longReads: LongReads;
  readonly modules: ModuleParts;
  readonly emulation: EmulationApi | undefined;
  readonly migration: Migrations;
  readonly scripting: Scripting;
  readonly slowLog: SlowLog;
  readonly slowCommands: SlowCommands;
  readonly traffic: Traffic;
  readonly clusterCompatibility: ClusterCompatibility;
  readonly latency: LatencyMonitor;
  readonly hotKeys: HotKeys;
  readonly propagation: Propagation;
  readonly gate = new Gate();
  readonly turn: Turn;
  readonly call: Call;
  readonly execution: Execution;
  readonly pubsub: Pubsub;
  readonly tracking: Tracking;
  readonly monitors: Monitors;
  readonly directory: DataDirectory;
  readonly persistence: Persistence;
  readonly replication: Replication;
  /** Undefined unless cluster mode is enabled. */
  readonly cluster: Cluster | undefined;
  /** Undefined unless the server is a Sentinel. */
  readonly sentinel: Sentinel | undefined;
  readonly databasesCron: DatabasesCron;
  readonly network: Network;
  readonly spareFiles: SpareFiles;
  readonly cron: Cron;
  readonly lifecycle: ServerLifecycle;
  readonly info: Info;
  readonly debug: ServerDebug;
  readonly startedMs: number;
  /** 40 hexadecimal digits, new at every start. */
  readonly runId: string;

  private readonly randomBytes: (count: number) => Buffer;
  readonly routes: Routes | undefined;
  readonly slices: TimeSlices<Client>;
  readonly watches: Watches;
  readonly clientPeaks: ClientPeaks;
  readonly replyWriter: ReplyWriter;
  readonly acceptPolicy: AcceptPolicy;
  private readonly advice: ConfigAdvice;
  private readonly onStopped: (exitCode: number) => void;
  /** The parts, in the order in which the cron runs them. */
  private readonly parts: readonly ServerPart[];
  /**
   * True from `listen` to `begin`. A shutdown must not save then, since the data may not be loaded
   * yet.
   */
  private isStarting = false;
  private stopping: Promise<void> | undefined = undefined;

  /** Creates the parts in dependency order: see wiring/wired-server.ts. */
  constructor(options: ServerOptions) {
    const { config, clock, log } = options;
    const { gate, stats } = this;
    this.config = config;
    this.clock = clock;
    this.streamReaders = options.streamReaders;
    this.log = log;
    this.random = options.random ?? Math.random;
    this.randomBytes = options.randomBytes ?? randomBytes;
    const dial =
      options.dial ?? socketDial(() => this.network.outgoingContext(), options.keepsProcess);
    this.dial = options.wrapDial?.(dial) ?? dial;
    this.onStopped = options.onStopped ?? (() => {});
    this.startedMs = clock.monotonicNow();
    this.runId = this.randomHex(20);
    this.mode = modeOf(options);

    this.keyspace = makeKeyspace(this, options);
    this.pauses = new Pauses({ clock, gate, keyspace: this.keyspace });
    this.routes = makeRoutes(this);
    this.commands = new CommandTable(options.commands ?? commandsOf(options));
    this.replyWriter = makeReplyWriter(this);
    this.call = new Call(this, this.keyspace, this.replyWriter);
    const messages = new MessageBuffer();
    this.turn = makeTurn(this, messages);
    this.slices = makeTimeSlices(this);
    this.acl = makeAcl(this, options);
    this.emulation = makeEmulation(this, options);
    this.slowLog = makeSlowLog(this);
    this.clusterCompatibility = new ClusterCompatibility(gate, this.random);
    this.latency = new LatencyMonitor(clock);
    this.propagation = makePropagation(this);
    this.traffic = makeTraffic(this);
    this.hotKeys = makeHotKeys(this);
    this.slowCommands = new SlowCommands(this.slowLog, this.latency, this.stats);
    this.execution = makeExecution(this);

    this.clients = makeClients(this, options);
    this.pubsub = makePubsub(this, messages);
    this.tracking = makeTracking(this);
    this.monitors = new Monitors(gate, this.execution.pushes, clock);
    this.blocking = makeBlocking(this);
    this.watches = new Watches(this.keyspace, () => clock.now());
    this.transactions = makeTransactions(this);

    this.modules = makeModules(this);
    this.directory = new DataDirectory(config, log, options.disk ?? nodeDisk);
    this.persistence = makePersistence(this, options);
    this.replication = makeReplication(this, options);
    this.scripting = makeScripting(this, options, (forked) => new Server(forked));
    this.migration = makeMigrations(this);
    this.longReads = makeLongReads(this, options);
    this.databasesCron = makeDatabasesCron(this, options);

    this.spareFiles = new SpareFiles(log);
    this.acceptPolicy = makeAcceptPolicy(this);
    this.network = makeNetwork(this, options);
    this.lifecycle = makeLifecycle(this, () => this.isStarting);
    this.cron = new Cron(clock, () => config.values.hz, stats);
    this.cluster = makeCluster(this, options);
    this.sentinel = makeSentinel(this, options);
    this.clientPeaks = new ClientPeaks(this.clients, clock);
    this.info = makeInfo(this, options);
    this.debug = makeDebug(this, options);
    this.parts = connectParts(this);
    this.advice = makeConfigAdvice(this);
  }

  // ---- ServerApi members that belong to one of the parts

  get appendOnly() {
    return this.persistence.appendOnly;
  }

  get backup() {
    return this.persistence.backup;
  }

  get loading() {
    return this.persistence.loading;
  }

  get memory() {
    return this.databasesCron.memory;
  }

  get payloads() {
    return this.persistence.payloads;
  }

  randomHex(bytes: number): string {
    return this.randomBytes(bytes).toString('hex');
  }

  // ---- startup and shutdown

  /** The TCP port in use, 0 when there is none. */
  get port(): number {
    return this.network.port;
  }

  /** The port for TLS in use, 0 when there is none. */
  get tlsPort(): number {
    return this.network.tlsPort;
  }

  get isStopped(): boolean {
    return this.stopping !== undefined;
  }

  /**
   * Starts serving without loading data.
   * @throws the errors of `listen`
   */
  async start(): Promise<void> {
    await this.listen();
    this.begin();
  }

  /**
   * Opens the listening sockets. If it throws, nothing is left open.
   * @throws ListenError if an address cannot be bound, TlsConfigError for unusable certificates,
   *   LoadError for an unusable nodes.conf or group.conf, or an AOF that another server is using
   */
  async listen(): Promise<void> {
    const { cluster, network } = this;
    this.isStarting = true;
    if (this.sentinel !== undefined) return network.open();
    const { locks } = this.appendOnly;
    try {
      this.directory.open();
      await cluster?.lock.acquire();
      await locks.acquire();
      cluster?.restore();
      this.replication.groupDirective.open();
      await network.open();
      await cluster?.listen();
      locks.listening();
      this.replication.groupDirective.listening();
    } catch (error) {
      cluster?.stop();
      cluster?.lock.release();
      locks.release();
      this.directory.close();
      await network.close();
      throw error;
    }
  }

  /**
   * Loads the RDB file or the AOF. Clients get LOADING errors meanwhile.
   * @returns false if the server was stopped during the load
   * @throws LoadError if a file exists and cannot be loaded
   */
  load(): Promise<boolean> {
    return this.loading.load();
  }

  /** The last step of startup: starts the cron, and the cluster or Sentinel logic. */
  begin(): void {
    this.isStarting = false;
    this.advice.atStart();
    this.replication.begin();
    this.cron.start();
    this.cluster?.begin();
    this.sentinel?.begin();
  }

  /** Accepts a connection over any stream: for tests, embedding and the HTTP port. */
  attach(stream: Duplex, peer: Peer = IN_PROCESS): void {
    accept(this, new StreamTransport(stream), peer);
  }

  /** Stops listening, closes all connections and releases all resources. */
  stop(exitCode = 0): Promise<void> {
    this.stopping ??= (async () => {
      this.cron.stop();
      if (exitCode === 0) this.replication.applyHeldInput();
      for (const part of this.parts) part.stop?.();
      const closed = this.network.close();
      this.replication.member?.files.finish();
      const isComplete = this.persistence.finish();
      this.cluster?.lock.release();
      this.directory.close();
      this.turn.finish();
      this.clients.closeAll();
      await closed;
      if (this.sentinel !== undefined) await this.sentinel.store.finish();
      this.onStopped(isComplete ? exitCode : 1);
    })();
    return this.stopping;
  }
}
