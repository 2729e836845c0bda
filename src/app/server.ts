/**
 * A server: all its parts, put together and brought up and down.
 *
 * Nothing here is shared between servers: a process can hold many. What belongs to the process
 * (signals, arguments, its end) is main.ts's.
 */

import { randomBytes } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { Cluster } from '../cluster/cluster.js';
import { Routes } from '../cluster/routes.js';
import { Keyspace } from '../keyspace/keyspace.js';
import { moduleParts } from '../modules/index.js';
import { moduleLoaders } from '../modules/loaders.js';
import { nodeDisk } from '../persistence/disk.js';
import { onDemand } from '../platform/on-demand.js';
import { Replication } from '../replication/replication.js';
import { ReplyWriter } from '../resp/reply-writer.js';
import { Sentinel } from '../sentinel/sentinel.js';
import { Acl } from '../server/acl/acl.js';
import { Call } from '../server/api/call.js';
import { PropagateTo } from '../server/api/propagation.js';
import type { ServerApi, ServerMode } from '../server/api/server.js';
import { Blocking } from '../server/blocking/blocking.js';
import { LongReads } from '../server/blocking/long-reads.js';
import { Pauses } from '../server/blocking/pauses.js';
import type { Client } from '../server/clients/client.js';
import type { Clients } from '../server/clients/clients.js';
import { MessageBuffer } from '../server/clients/message-buffer.js';
import { IN_PROCESS, type Peer } from '../server/clients/peers.js';
import { TimeSlices } from '../server/clients/time-slices.js';
import { StreamTransport } from '../server/clients/transport.js';
import { Turn } from '../server/clients/turn.js';
import type { ServerClock } from '../server/clock.js';
import { CommandTable } from '../server/command-table/command-table.js';
import type { Config } from '../server/config/config.js';
import { nodeFiles } from '../server/config/node-files.js';
import { Cron } from '../server/cron.js';
import type { Execution } from '../server/execution/execution.js';
import { Gate, ServerGate } from '../server/execution/gate.js';
import { IoThreads } from '../server/io-threads/io-threads.js';
import { ServerLifecycle } from '../server/lifecycle.js';
import type { ServerLog } from '../server/log.js';
import { followAccessClock } from '../server/memory/access-clock.js';
import { Migrations } from '../server/migration/migrations.js';
import { ModuleParts } from '../server/module-parts.js';
import { AcceptPolicy } from '../server/network/accept-policy.js';
import { type Dial, socketDial } from '../server/network/dial.js';
import { Network } from '../server/network/network.js';
import { SpareFiles } from '../server/network/open-files.js';
import { HotKeys } from '../server/observability/hot-keys.js';
import { LatencyMonitor } from '../server/observability/latency-monitor.js';
import { Monitors } from '../server/observability/monitors.js';
import { SlowCommands } from '../server/observability/slow-commands.js';
import { SlowLog } from '../server/observability/slowlog.js';
import { Traffic } from '../server/observability/traffic.js';
import type { ServerPart } from '../server/part.js';
import type { Persistence } from '../server/persistence/persistence.js';
import type { Propagation } from '../server/propagation/propagation.js';
import { Notifications } from '../server/pubsub/notifications.js';
import { Pubsub } from '../server/pubsub/pubsub.js';
import { SAMPLE_PERIOD_MS } from '../server/rate-sampler.js';
import { DebugForks } from '../server/scripting/debug-forks.js';
import type { Scripting } from '../server/scripting/scripting.js';
import { Stats } from '../server/stats.js';
import { Tracking } from '../server/tracking/tracking.js';
import { Transactions } from '../server/transactions/transactions.js';
import { Watches } from '../server/transactions/watches.js';
import { beforeSleep } from './before-sleep.js';
import { ConfigAdvice } from './config-advice.js';
import type { DatabasesCron } from './databases-cron.js';
import { ServerDebug } from './debug.js';
import { Fork } from './fork.js';
import { ClientPeaks } from './info/client-peaks.js';
import type { Info } from './info/info.js';
import { commandsOf, modeOf } from './mode.js';
import type { ServerOptions } from './server-options.js';
import {
  makeClients,
  makeDatabasesCron,
  makeExecution,
  makeInfo,
  makePersistence,
  makePropagation,
  makeScripting,
} from './wiring.js';

export class Server implements ServerApi {
  readonly mode: ServerMode;
  readonly config: Config;
  readonly clock: ServerClock;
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
  readonly migration: Migrations;
  readonly scripting: Scripting;
  readonly slowLog: SlowLog;
  readonly traffic: Traffic;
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
  readonly persistence: Persistence;
  readonly replication: Replication;
  /** Undefined: it is no node of one. */
  readonly cluster: Cluster | undefined;
  /** Undefined: it is none. */
  readonly sentinel: Sentinel | undefined;
  readonly databasesCron: DatabasesCron;
  readonly network: Network;
  readonly spareFiles: SpareFiles;
  readonly cron: Cron;
  readonly lifecycle: ServerLifecycle;
  readonly info: Info;
  readonly debug: ServerDebug;
  readonly startedMs: number;
  /** 40 hexadecimal digits, another one at every start. */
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
  /** What the server is made of, in the order in which the cron looks after it. */
  private readonly parts: readonly ServerPart[];
  /** From `listen` to `begin`: a shutdown must not save, since the data may not be loaded yet. */
  private isStarting = false;
  private stopping: Promise<void> | undefined = undefined;

  constructor(options: ServerOptions) {
    const { config, clock, log } = options;
    const { gate, stats } = this;
    this.config = config;
    this.clock = clock;
    this.log = log;
    this.random = options.random ?? Math.random;
    this.randomBytes = options.randomBytes ?? randomBytes;
    this.dial = options.dial ?? socketDial(config, options.keepsProcess);
    this.onStopped = options.onStopped ?? (() => {});
    this.startedMs = clock.monotonicNow();
    this.runId = this.randomHex(20);

    this.mode = modeOf(options);
    const isNode = this.mode === 'cluster';
    this.keyspace = new Keyspace({
      databases: config.values.databases,
      random: this.random,
      debugArena: options.debugArena,
      indexesSlots: isNode,
    });
    this.pauses = new Pauses({ clock, gate, keyspace: this.keyspace });
    this.routes = isNode ? new (onDemand(Routes))(clock, config, this.pauses) : undefined;
    this.commands = new CommandTable(options.commands ?? commandsOf(options));
    this.replyWriter = new ReplyWriter((code) => stats.countError(code));
    this.call = new Call(this, this.keyspace, this.replyWriter);
    const messages = new MessageBuffer();
    this.turn = new Turn(this.replyWriter, stats, clock, messages);
    const { call, keyspace, turn } = this;
    clock.onTurn = () => turn.schedule();
    clock.stale = true;
    this.slices = new TimeSlices({
      clock,
      run: (client) => this.clients.runSlice(client),
      defer: (go) => clock.defer(go),
    });
    this.replyWriter.onGrown = (bytes) => this.clients.replyGrows(call.client, bytes);
    this.acl = new Acl({
      clock,
      commands: this.commands,
      config,
      files: options.files ?? nodeFiles(),
      log,
      stats,
      clients: () => this.clients.all(),
    });
    this.slowLog = new SlowLog(
      () => clock.now(),
      () => config.values['slowlog-max-len'],
    );
    this.traffic = new Traffic({ clock, config, gate, routes: this.routes });
    this.latency = new LatencyMonitor(clock);
    this.propagation = makePropagation(this);
    this.hotKeys = new HotKeys({
      clock,
      hasher: keyspace.hasher,
      stats,
      random: this.random,
      onActive: (isActive) => {
        gate.set(ServerGate.HotKeys, isActive);
        const { execution, hotKeys } = this;
        execution.commandStats.onRun = isActive
          ? (args, usec) => hotKeys.noteRun(args, usec)
          : undefined;
      },
    });
    const slowCommands = new SlowCommands(this.slowLog, this.latency);
    this.execution = makeExecution(this, slowCommands);
    this.clients = makeClients(this, options);
    const { clients } = this;
    const { commandStats, nested, resumed, pushes } = this.execution;
    this.pubsub = new Pubsub({
      messages,
      push: (client, buf, start, end) => pushes.pushBytes(client, buf, start, end),
    });
    this.tracking = new Tracking({
      gate,
      keyspace,
      pushes,
      clientById: (id) => clients.byId(id),
      scheduleTurn: () => turn.schedule(),
    });
    this.monitors = new Monitors(gate, pushes, clock);
    this.blocking = new Blocking({
      clock,
      commandStats,
      gate,
      resumed,
      pauses: this.pauses,
      stats,
      turn,
      failed: (client, error) => clients.failed(client, error),
    });
    this.watches = new Watches(keyspace, () => clock.now());
    this.transactions = new Transactions({
      call,
      watches: this.watches,
      propagation: this.propagation,
      run: (client, command, args) => nested.runQueued(client, command, args),
    });
    const mustWait = () => this.scripting.isSuspended || this.gate.has(ServerGate.Loading);
    this.modules = new ModuleParts(moduleParts, {
      clock: this.clock,
      keyspace: this.keyspace,
      log: this.log,
      mustWait: () => this.isStopped || mustWait(),
      propagate: (command) => {
        this.propagation.also(this.keyspace.databases[0]!, command, PropagateTo.All);
        this.propagation.propagatePending();
      },
    });
    this.persistence = makePersistence(this, options);
    this.replication = new Replication({
      blocking: this.blocking,
      call,
      clients,
      clock,
      commands: this.commands,
      config,
      execution: this.execution,
      gate,
      keyspace,
      log,
      pauses: this.pauses,
      propagation: this.propagation,
      slices: this.slices,
      stats,
      persistence: this.persistence,
      turn,
      dial: this.dial,
      random: this.random,
      randomHex: (bytes) => this.randomHex(bytes),
      listeningPort: (isTls) => (isTls && this.tlsPort) || this.port,
      memory: () => this.databasesCron.eviction,
      scripts: () => this.scripting,
      panic: (message) => this.debug.crash({ kind: 'panic', message }),
      onRole: () => {
        this.modules.roleChanged();
        options.onRole?.();
      },
    });
    this.scripting = makeScripting(
      this,
      options,
      options.isFork ? undefined : this.makeForks(options),
    );
    this.migration = new Migrations({
      clock,
      config,
      dial: this.dial,
      resumed,
      log,
      pauses: this.pauses,
      isScriptSuspended: () => this.scripting.isSuspended,
    });
    this.longReads = new LongReads({ call, clock, config, resumed, mustWait });
    this.databasesCron = makeDatabasesCron(this, options);
    config.isLoading = () => this.loading.isActive;
    this.spareFiles = new SpareFiles(log);
    this.acceptPolicy = new AcceptPolicy({
      values: config.values,
      connections: () =>
        clients.count + this.network.handshakes + (this.cluster?.reports.linkCount ?? 0),
      files: this.spareFiles,
      defaultUserIsOpen: () => this.acl.defaultNeedsNoPassword,
    });
    this.network = new Network({
      config,
      clock,
      acceptPolicy: this.acceptPolicy,
      log,
      stats,
      freePorts: options.freePorts ?? new Set(),
      keepsProcess: options.keepsProcess ?? true,
      onConnection: (transport, peer) => clients.add(transport, peer),
      files: this.spareFiles,
      makeThreads: (parts) => {
        // Started later, the launcher of workers would inherit the threads' sockets.
        this.persistence.snapshots.expect(Number.POSITIVE_INFINITY);
        return new (onDemand(IoThreads))(parts);
      },
    });
    this.lifecycle = new ServerLifecycle({
      clock,
      replicas: () => this.replication.lastAcks,
      timeoutMs: () => config.values['shutdown-timeout'] * 1000,
      data: this.persistence.keeper,
      log,
      pauses: this.pauses,
      lacksData: () => this.isStarting || this.loading.isActive || this.mode === 'sentinel',
      isBusy: () => this.scripting.isSuspended,
      isCronPaused: () => this.cron.paused || this.scripting.isSuspended,
      stop: () => this.stop(),
    });
    this.cron = new Cron(clock, () => config.values.hz, stats);
    this.cluster = this.routes && this.makeCluster(this.routes, options);
    this.sentinel = options.isSentinel ? this.makeSentinel(options) : undefined;
    this.clientPeaks = new ClientPeaks(clients, clock);
    this.info = makeInfo(this, options);
    this.debug = new ServerDebug({
      call,
      clients,
      config,
      cron: this.cron,
      info: this.info,
      log,
      onCrash: options.onCrash ?? (() => void this.stop(1)),
    });
    turn.beforeSleep = beforeSleep({
      appendOnly: this.appendOnly,
      blocking: this.blocking,
      clients,
      cluster: this.cluster,
      expireCycle: this.databasesCron.expireCycle,
      propagation: this.propagation,
      replication: this.replication,
      scripting: this.scripting,
      tracking: this.tracking,
      turn,
    });
    this.followStats();
    this.parts = [
      {
        schedule: (cron) =>
          cron.every(0, followAccessClock({ call, clock, config, keyspace, random: this.random })),
      },
      { applyConfig: () => slowCommands.follow(config, commandStats, stats) },
      this.acl,
      this.execution,
      this.lifecycle,
      this.databasesCron,
      this.persistence,
      this.replication,
      this.cluster ?? this.sentinel ?? {},
      this.scripting,
      this.migration,
      this.modules,
      this.network,
      this.pauses,
      new Notifications(keyspace, this.pubsub),
      this.tracking,
      this.latency,
      this.hotKeys,
      this.traffic,
      { schedule: (cron) => cron.every(SAMPLE_PERIOD_MS, () => stats.sample(clock.micros())) },
      this.clientPeaks,
      clients,
    ];
    for (const part of this.parts) {
      part.applyConfig?.(config);
      part.schedule?.(this.cron, config);
    }
    this.advice = new ConfigAdvice({
      config,
      log,
      usedBytes: () => this.memory.used(),
      defaultUserIsOpen: () => this.acl.defaultNeedsNoPassword,
    });
  }

  // ---- ServerApi: what is part of a part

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

  // ---- its life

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
   * Begins to serve, without data.
   * @throws as `listen`
   */
  async start(): Promise<void> {
    await this.listen();
    this.begin();
  }

  /**
   * Begins to listen.
   * @throws ListenError when an address can't be listened on, TlsConfigError when certificates can't
   *   be used, LoadError when nodes.conf can't; nothing is left open then
   */
  async listen(): Promise<void> {
    const { cluster, network } = this;
    this.isStarting = true;
    if (cluster === undefined) return network.open();
    await cluster.lock.acquire();
    try {
      cluster.restore();
      await network.open();
      await cluster.listen();
    } catch (error) {
      cluster.stop();
      cluster.lock.release();
      await network.close();
      throw error;
    }
  }

  /**
   * Loads the data that were saved, while clients are answered. Where there are none it takes no time.
   * @returns whether it is done: the server may have been stopped meanwhile
   * @throws LoadError: there are data, and they can't be loaded
   */
  load(): Promise<boolean> {
    return this.loading.load();
  }

  /** Begins with what is done now and then; last of the start. */
  begin(): void {
    this.isStarting = false;
    this.advice.atStart();
    this.cron.start();
    this.cluster?.begin();
    this.sentinel?.begin();
  }

  /** Takes a connection that is no socket of its own: for tests, embedding, the web face. */
  attach(stream: Duplex, peer: Peer = IN_PROCESS): void {
    this.clients.add(StreamTransport.over(stream), peer);
  }

  /** Stops listening, ends all connections and frees what is held. */
  stop(exitCode = 0): Promise<void> {
    this.stopping ??= (async () => {
      this.cron.stop();
      for (const part of this.parts) part.stop?.();
      const closed = this.network.close();
      this.persistence.finish();
      this.cluster?.lock.release();
      this.turn.finish();
      this.clients.closeAll();
      await closed;
      if (this.sentinel !== undefined) await this.sentinel.store.finish();
      this.onStopped(exitCode);
    })();
    return this.stopping;
  }

  // ---- its parts

  private makeCluster(routes: Routes, options: ServerOptions): Cluster {
    return new (onDemand(Cluster))({
      ...this,
      disk: options.hasFiles === false ? undefined : (options.disk ?? nodeDisk),
      exit: (code) => void this.stop(code),
      keepsProcess: options.keepsProcess ?? true,
      memory: this.memory,
      routes,
      randomHex: (bytes) => this.randomHex(bytes),
    });
  }

  private makeSentinel({ configFile, disk = nodeDisk }: ServerOptions): Sentinel {
    return new (onDemand(Sentinel))({
      ...this,
      configFile,
      disk,
      exit: (code) => void this.stop(code),
    });
  }

  private makeForks({ commands }: ServerOptions): DebugForks {
    const { clock, config, log, random } = this;
    return new DebugForks({
      moduleLoaders,
      clock,
      config,
      log,
      snapshots: this.persistence.snapshots,
      fork: () => {
        const copies = { clock: clock.clone(), config: config.clone() };
        return new Fork(new Server({ ...copies, commands, isFork: true, log, random }));
      },
    });
  }

  private followStats(): void {
    const { call, latency, stats } = this;
    stats.onLongTurn = (micros) => latency.add('event-loop', micros / 1000);
    stats.dirtyOf = () => call.dirty;
    stats.resetOthers = () => {
      for (const part of this.parts) part.resetStats?.();
    };
  }
}
