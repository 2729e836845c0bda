/**
 * Wires RDB files and the AOF, and the propagation of writes that feeds the AOF and the replicas.
 */

import { ProcessLauncher } from '../../formats/snapshot/process-launcher.js';
import { moduleLoaders } from '../../modules/loaders.js';
import { Persistence } from '../../persistence/persistence.js';
import { reachableAt } from '../../server/network/listeners.js';
import { Propagation } from '../../server/propagation/propagation.js';
import type { ServerOptions } from '../server-options.js';
import type { WiredServer } from './wired-server.js';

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

export function makePersistence(server: WiredServer, options: ServerOptions): Persistence {
  const { clients, log } = server;
  const { disk } = server.directory;
  return new Persistence({
    call: server.call,
    clock: server.clock,
    commands: server.commands,
    commandCount: () => server.stats.commandsProcessed,
    config: server.config,
    disk,
    directory: server.directory,
    refusesUnloggedWrites: options.refusesUnloggedWrites === true,
    gate: server.gate,
    runner: server.execution.runner,
    keyspace: server.keyspace,
    latency: server.latency,
    launcher: options.workers ?? new ProcessLauncher({ disk, log }),
    log,
    pauses: server.pauses,
    modules: server.modules,
    moduleLoaders,
    propagation: server.propagation,
    reply: server.replyWriter,
    turn: server.turn,
    scripts: () => server.scripting,
    address: () => {
      const [first] = server.network.listeners();
      return { host: first ? encodeURI(reachableAt(first.addresses)) : '', port: first?.port ?? 0 };
    },
    history: () => server.replication.restart,
    position: () => server.replication.position,
    groupRecord: () => server.replication.member?.record,
    exactPosition: () => server.replication.exactPosition,
    usedBytes: () => server.memory.used(),
    sampleMemory: () => server.memory.sample(),
    heapFailure: () => server.databasesCron.heap.loadFailure(),
    onLoadStep: () => server.databasesCron.afterLoadStep(),
    makeClient: () => clients.makeInternal(),
    dropTransaction: (client) => server.transactions.reset(client),
    onUnexpectedError: (command) => panicOnError(server, command),
    onWorker: options.onWorker ?? (() => {}),
    sleep: (ms) => server.debug.sleep(ms),
    onFatal: () => void server.stop(1),
  });
}

/** Applies `propagation-error-behavior` when a command of the AOF fails during loading. */
function panicOnError(server: WiredServer, command: string): void {
  server.stats.unexpectedErrorReplies++;
  if (server.config.values['propagation-error-behavior'] !== 'panic') return;
  const message =
    'This server panicked sending an error to its AOF-loading-client after processing the ' +
    `command '${command}'`;
  server.debug.crash({ kind: 'panic', message });
}
