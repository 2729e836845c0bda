/**
 * Wires command execution: ACL, the gate and its listeners, blocking commands, transactions and long reads.
 */

import { withFastProperties } from '../../platform/fast-properties.js';
import { processHeap } from '../../platform/heap-gauge.js';
import { onDemand } from '../../platform/on-demand.js';
import { Acl } from '../../server/acl/acl.js';
import type { EmulationApi } from '../../server/api/emulation.js';
import { Blocking } from '../../server/blocking/blocking.js';
import { LongReads } from '../../server/blocking/long-reads.js';
import { nodeFiles } from '../../server/config/node-files.js';
import type { CommandListeners } from '../../server/execution/command-processor.js';
import { CrossProtocolGuard } from '../../server/execution/cross-protocol.js';
import { Execution } from '../../server/execution/execution.js';
import { type GateParts, ServerGate } from '../../server/execution/gate.js';
import { Transactions } from '../../server/transactions/transactions.js';
import { Emulation } from '../emulation/emulation.js';
import type { ServerOptions } from '../server-options.js';
import type { WiredServer } from './wired-server.js';

export function makeAcl(server: WiredServer, options: ServerOptions): Acl {
  const { clock, commands, config, log, stats } = server;
  return new Acl({
    clock,
    commands,
    config,
    files: options.files ?? nodeFiles(),
    log,
    stats,
    clients: () => server.clients.all(),
    beforeChange: () => {
      if (!server.scripting.isSuspended) server.tracking.broadcast();
    },
  });
}

export function makeEmulation(
  { acl, commands, config, log }: WiredServer,
  { onEmulatedRefusal }: ServerOptions,
): EmulationApi | undefined {
  const { emulate } = config.values;
  if (emulate === null) return undefined;
  const warn = (message: string) => {
    log.warning(message);
    onEmulatedRefusal?.(message);
  };
  const isCluster = config.values['cluster-enabled'];
  return new (onDemand(Emulation))(emulate, {
    commands,
    isCluster,
    superuser: acl.superuser,
    warn,
  });
}

export function makeExecution(server: WiredServer): Execution {
  const { clock, log, slowCommands } = server;
  return new Execution({
    acl: server.acl,
    call: server.call,
    clock,
    commands: server.commands,
    config: server.config,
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

function makeRewording({ emulation }: WiredServer): GateParts['reword'] {
  if (emulation === undefined) return undefined;
  return (error, client, args) =>
    emulation.appliesTo(client) ? emulation.reworded(error, args) : error;
}

/** The parts that can reject a command. Most of them run commands themselves, so they are created later. */
function makeGateParts(server: WiredServer): GateParts {
  return withFastProperties({
    acl: server.acl,
    reword: makeRewording(server),
    router: server.routes?.router,
    pauses: server.pauses,
    limitsSubscriptions: () => server.config.follows.subscribeNeedsMemory,
    limitsQueuing: () => server.config.follows.queuingNeedsMemory,
    get memory() {
      return server.databasesCron.memoryLimit;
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
    get group() {
      return server.replication.member?.asMaster?.commands;
    },
    get scripts() {
      return server.scripting;
    },
  });
}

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
    onClusterChecked: (client, command, args, isInScript) =>
      server.clusterCompatibility.check(client, command, args, isInScript),
    onTracked: (client, command, args) => server.tracking.remember(client, command, args),
    onTrackedDone: (client, command) => server.tracking.done(client, command),
    reduceBacklog: (micros) => server.modules.reduceBacklog(micros),
    onTrackingFull: () => server.tracking.evict(),
  };
}

export function makeBlocking(server: WiredServer): Blocking {
  const { clients, clock, gate, pauses, stats, turn } = server;
  const { commandStats, resumed } = server.execution;
  return new Blocking({
    clock,
    commandStats,
    gate,
    resumed,
    pauses,
    stats,
    turn,
    failed: (client, error) => clients.failed(client, error),
  });
}

export function makeTransactions({
  call,
  execution,
  propagation,
  watches,
}: WiredServer): Transactions {
  const { nested } = execution;
  return new Transactions({
    call,
    watches,
    propagation,
    run: (client, command, args) => nested.runQueued(client, command, args),
  });
}

export function makeLongReads(server: WiredServer, options: ServerOptions): LongReads {
  const { call, clock, config, execution } = server;
  return new LongReads({
    call,
    clock,
    config,
    gauge: options.heapGauge ?? processHeap,
    resumed: execution.resumed,
    mustWait: () => isKeyspaceBusy(server),
  });
}

/** Whether the keyspace is in an intermediate state: a script is suspended, or data is being loaded. */
export function isKeyspaceBusy({ gate, scripting }: WiredServer): boolean {
  return scripting.isSuspended || gate.has(ServerGate.Loading);
}
