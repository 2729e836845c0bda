import type { Cluster } from '../cluster/cluster.js';
import type { Routes } from '../cluster/routes.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { moduleLoaders } from '../modules/loaders.js';
import { nodeDisk } from '../persistence/disk.js';
import { ProcessLauncher } from '../persistence/snapshot/process-launcher.js';
import { processHeap } from '../platform/heap-gauge.js';
import { onDemand } from '../platform/on-demand.js';
import type { Replication } from '../replication/replication.js';
import { ReplyWriter } from '../resp/reply-writer.js';
import { LateEngine } from '../scripting/late-engine.js';
import { LuaEngine } from '../scripting/lua/engine.js';
import type { Sentinel } from '../sentinel/sentinel.js';
import type { Acl } from '../server/acl/acl.js';
import type { Call } from '../server/api/call.js';
import type { ServerMode } from '../server/api/server.js';
import type { Blocking } from '../server/blocking/blocking.js';
import type { Pauses } from '../server/blocking/pauses.js';
import type { Client } from '../server/clients/client.js';
import { Clients } from '../server/clients/clients.js';
import { OutputBudget } from '../server/clients/output-budget.js';
import type { TimeSlices } from '../server/clients/time-slices.js';
import type { Turn } from '../server/clients/turn.js';
import type { ServerClock } from '../server/clock.js';
import type { CommandTable } from '../server/command-table/command-table.js';
import type { Config } from '../server/config/config.js';
import type { CommandListeners } from '../server/execution/command-processor.js';
import { CrossProtocolGuard } from '../server/execution/cross-protocol.js';
import { Execution } from '../server/execution/execution.js';
import { type Gate, type GateParts, OUT_OF_MEMORY, ServerGate } from '../server/execution/gate.js';
import type { ServerLifecycle } from '../server/lifecycle.js';
import type { ServerLog } from '../server/log.js';
import type { Migrations } from '../server/migration/migrations.js';
import type { ModuleParts } from '../server/module-parts.js';
import type { AcceptPolicy } from '../server/network/accept-policy.js';
import type { Network } from '../server/network/network.js';
import type { HotKeys } from '../server/observability/hot-keys.js';
import type { LatencyMonitor } from '../server/observability/latency-monitor.js';
import type { Monitors } from '../server/observability/monitors.js';
import type { SlowCommands } from '../server/observability/slow-commands.js';
import type { Traffic } from '../server/observability/traffic.js';
import { Persistence } from '../server/persistence/persistence.js';
import { Propagation } from '../server/propagation/propagation.js';
import type { Pubsub } from '../server/pubsub/pubsub.js';
import type { DebugForks } from '../server/scripting/debug-forks.js';
import { ScriptSlots } from '../server/scripting/script-slots.js';
import { Scripting } from '../server/scripting/scripting.js';
import { WriteRefusals } from '../server/scripting/write-refusals.js';
import type { Stats } from '../server/stats.js';
import type { Tracking } from '../server/tracking/tracking.js';
import type { Transactions } from '../server/transactions/transactions.js';
import type { Watches } from '../server/transactions/watches.js';
import { DatabasesCron } from './databases-cron.js';
import type { ServerDebug } from './debug.js';
import type { ClientPeaks } from './info/client-peaks.js';
import { Info } from './info/info.js';
import type { ServerOptions } from './server-options.js';

/** What these parts are given of their server. */
interface WiredServer {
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
  readonly debug: ServerDebug;
  readonly execution: Execution;
  readonly gate: Gate;
  readonly hotKeys: HotKeys;
  readonly keyspace: Keyspace;
  readonly latency: LatencyMonitor;
  readonly lifecycle: ServerLifecycle;
  readonly log: ServerLog;
  readonly memory: DatabasesCron['memory'];
  readonly migration: Migrations;
  readonly mode: ServerMode;
  readonly monitors: Monitors;
  readonly network: Network;
  readonly pauses: Pauses;
  readonly propagation: Propagation;
  readonly pubsub: Pubsub;
  readonly replication: Replication;
  readonly replyWriter: ReplyWriter;
  readonly routes: Routes | undefined;
  readonly runId: string;
  readonly scripting: Scripting;
  readonly modules: ModuleParts;
  readonly sentinel: Sentinel | undefined;
  readonly slices: TimeSlices<Client>;
  readonly startedMs: number;
  readonly stats: Stats;
  readonly persistence: Persistence;
  readonly tracking: Tracking;
  readonly traffic: Traffic;
  readonly transactions: Transactions;
  readonly turn: Turn;
  readonly databasesCron: DatabasesCron;
  readonly watches: Watches;
  stop(exitCode: number): Promise<void>;
}

export function makePropagation(server: WiredServer): Propagation {
  const { values } = server.config;
  return new Propagation({
    call: server.call,
    keyspace: server.keyspace,
    frees: (why) => {
      const lazy = values[why === 'evicted' ? 'lazyfree-lazy-eviction' : 'lazyfree-lazy-expire'];
      return lazy ? 'lazily' : 'at once';
    },
    scheduleTurn: () => server.turn.schedule(),
  });
}

export function makeExecution(server: WiredServer, slowCommands: SlowCommands): Execution {
  const { clock, log } = server;
  return new Execution({
    acl: server.acl,
    call: server.call,
    clock,
    commands: server.commands,
    gate: server.gate,
    gateParts: makeGateParts(server),
    listeners: makeListeners(server, new CrossProtocolGuard(clock, log)),
    log,
    onSlow: (client, command, args, usec) => slowCommands.note(client, command, args, usec),
    propagation: server.propagation,
    reply: server.replyWriter,
    slices: server.slices,
    stats: server.stats,
  });
}

/** Whom the gate asks. Most of them run commands themselves, so they are made later. */
function makeGateParts(server: WiredServer): GateParts {
  return {
    acl: server.acl,
    router: server.routes?.router,
    pauses: server.pauses,
    get memory() {
      return server.databasesCron.eviction;
    },
    get heap() {
      return server.databasesCron.heap;
    },
    get disk() {
      return server.persistence.diskErrors;
    },
    get replica() {
      return server.replication.role;
    },
    get scripts() {
      return server.scripting;
    },
  };
}

/** Who is asked and told of commands that pass the gate. */
function makeListeners(server: WiredServer, crossProtocol: CrossProtocolGuard): CommandListeners {
  return {
    hotKeys: server.hotKeys,
    meter: server.traffic,
    waiting: () => server.blocking,
    onPaused: (client) => server.pauses.hold(client),
    onHttp: (client) => crossProtocol.refuse(client),
    onExecRefused: (client) => server.transactions.reset(client),
    onMonitored: (client, command, args, isInScript) =>
      server.monitors.tell(client, command, args, isInScript),
    onTracked: (client, command, args) => server.tracking.remember(client, command, args),
    onTrackedDone: (client, command) => server.tracking.done(client, command),
    onTrackingFull: () => server.tracking.evict(),
  };
}

export function makePersistence(server: WiredServer, options: ServerOptions): Persistence {
  const { clients } = server;
  return new Persistence({
    call: server.call,
    clock: server.clock,
    commands: server.commands,
    config: server.config,
    disk: options.disk ?? nodeDisk,
    gate: server.gate,
    runner: server.execution.runner,
    keyspace: server.keyspace,
    latency: server.latency,
    launcher: options.workers ?? new ProcessLauncher(),
    log: server.log,
    pauses: server.pauses,
    modules: server.modules,
    moduleLoaders,
    propagation: server.propagation,
    reply: server.replyWriter,
    turn: server.turn,
    scripts: () => server.scripting,
    history: () => server.replication.restart,
    position: () => server.replication.position,
    usedBytes: () => server.memory.used(),
    sampleMemory: () => server.memory.sample(),
    heapFailure: () => server.databasesCron.heap.loadFailure(),
    makeClient: () => clients.makeInternal(),
    dropTransaction: (client) => server.transactions.reset(client),
    onUnexpectedError: (command) => panicOnError(server, command),
    onWorker: options.onWorker ?? (() => {}),
    sleep: (ms) => server.debug.sleep(ms),
    onFatal: () => void server.stop(1),
  });
}

/** A command of the append-only file has answered with an error. */
function panicOnError(server: WiredServer, command: string): void {
  server.stats.unexpectedErrorReplies++;
  if (server.config.values['propagation-error-behavior'] !== 'panic') return;
  const message =
    'This server panicked sending an error to its AOF-loading-client after processing the ' +
    `command '${command}'`;
  server.debug.crash({ kind: 'panic', message });
}

export function makeDatabasesCron(server: WiredServer, options: ServerOptions): DatabasesCron {
  const { scripting } = server;
  return new DatabasesCron({
    clients: server.clients,
    clock: server.clock,
    config: server.config,
    gate: server.gate,
    keyspace: server.keyspace,
    heap: {
      gauge: options.heapGauge ?? processHeap,
      isShared: options.ownsHeap !== true,
      log: server.log,
      isReplica: () => server.replication.role.isReplica,
      isScriptRunning: () => scripting.isSuspended,
      onCritical: (isCritical) => server.tracking.followHeap(isCritical),
      stop: () => server.clock.defer(() => void server.stop(1)),
    },
    latency: server.latency,
    overheads: {
      scripts: () => scripting.cache.size,
      scriptBytes: () => scripting.cache.bytes,
      functionBytes: () => scripting.functions.bytes,
      tableBytes: () => server.pubsub.bytes + server.acl.bytes,
      aofBufferBytes: () => server.appendOnly.bufferBytes,
      backlog: server.replication.backlog,
    },
    pauses: server.pauses,
    propagation: server.propagation,
    turn: server.turn,
    isActiveExpireOn: () => server.debug.activeExpire,
    ignoresMemoryLimit: () => server.replication.role.ignoresMemoryLimit,
  });
}

export function makeInfo(server: WiredServer, options: ServerOptions): Info {
  return new Info({
    blocking: server.blocking,
    clientPeaks: server.clientPeaks,
    cluster: server.cluster?.reports,
    clients: server.clients,
    clock: server.clock,
    commands: server.commands,
    config: server.config,
    keyspace: server.keyspace,
    loading: server.persistence.dataLoading,
    snapshots: server.persistence.snapshots,
    rdbSaves: server.persistence.rdbSaves,
    appendOnly: server.appendOnly,
    memory: server.memory,
    pubsub: server.pubsub,
    replication: server.replication,
    tracking: server.tracking,
    watches: server.watches,
    migration: server.migration,
    mode: server.mode,
    sentinel: server.sentinel,
    scripting: () => server.scripting.counts,
    stats: server.stats,
    expireCycle: server.databasesCron.expireCycle,
    eviction: server.databasesCron.eviction,
    defragmenter: server.databasesCron.defragmenter,
    identity: {
      startedMs: server.startedMs,
      runId: server.runId,
      executable: options.executable ?? '',
      configFile: options.configFile ?? '',
      supervised: options.supervisedBy ?? 'no',
    },
    listeners: () => server.network.listeners(),
    isBackingUp: () => server.persistence.isBackingUp,
    shutdownAtMs: () => server.lifecycle.waitsUntilMs,
  });
}

export function makeClients(server: WiredServer, { outputBudgetBytes }: ServerOptions): Clients {
  const { config } = server;
  return new Clients({
    budget: new OutputBudget(outputBudgetBytes, server.replyWriter.blocks),
    acl: server.acl,
    clock: server.clock,
    executor: server.execution.executor,
    outOfBandReply: new ReplyWriter((code) => server.stats.countError(code)),
    slices: server.slices,
    turn: server.turn,
    stats: server.stats,
    log: server.log,
    onGone: (client) => forget(server, client),
    firstDatabase: () => server.keyspace.databases[0]!,
    refusal: (peer, descriptor) => server.acceptPolicy.refusal(peer, descriptor),
    queryBufferLimit: () => config.values['client-query-buffer-limit'],
    outputLimits: () => config.values['client-output-buffer-limit'],
    backlogBytes: () => config.values['repl-backlog-size'],
    heap: () => server.databasesCron.heap,
    onInputGrew: (bytes) => server.databasesCron.eviction.noteInput(bytes),
    watchedKeys: (client) => server.watches.countOf(client),
    stateBytes: (client) => server.watches.bytesOf(client),
  });
}

export function makeScripting(
  server: WiredServer,
  options: ServerOptions,
  forks: DebugForks | undefined,
): Scripting {
  const { clock, config } = server;
  return new Scripting({
    acl: server.acl,
    call: server.call,
    clock,
    commands: server.commands,
    config,
    forks,
    engines: options.engines ?? [
      new LateEngine('LUA', () => new (onDemand(LuaEngine))({ version: scriptVersion(config) })),
    ],
    gate: server.gate,
    nested: server.execution.nested,
    resumed: server.execution.resumed,
    log: server.log,
    memoryRefusal: () =>
      server.databasesCron.eviction.isOutOfMemory
        ? OUT_OF_MEMORY
        : server.databasesCron.heap.writeRefusal,
    pauses: server.pauses,
    propagation: server.propagation,
    slots: server.routes && new ScriptSlots(server.routes.router),
    refusals: new WriteRefusals({
      disk: () => server.persistence.diskErrors,
      replica: () => server.replication.role,
      hasReplicas: () => !server.gate.has(ServerGate.FewReplicas),
    }),
    stats: server.stats,
    defer: (go) => clock.defer(go),
    onMonitored: (client, args) => server.monitors.tellOfScript(client, server.call.command, args),
    onDone: (client) => server.transactions.resume(client),
  });
}

/** Ends what is kept for a client whose connection has ended. */
function forget(server: WiredServer, client: Client): void {
  server.transactions.unwatch(client);
  server.replication.forget(client);
  server.tracking.disable(client);
  server.pubsub.forget(client);
  server.monitors.remove(client);
}

/** The version that scripts are told: in words, and as 0x00MMmmpp. */
function scriptVersion({ values }: Config): { text: string; number: number } {
  const text = values['redis-version'];
  const [major, minor, patch] = text.split('.').map(Number);
  return { text, number: (major! << 16) | (minor! << 8) | patch! };
}
