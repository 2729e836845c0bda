/**
 * Wires replication, and the two modes that build on it: cluster node and Sentinel. Their code is loaded
 * only by a server that runs in that mode.
 */
import { Cluster } from '../../cluster/cluster.js';
import { Routes } from '../../cluster/routes.js';
import { nodeDisk } from '../../formats/disk.js';
import { onDemand } from '../../platform/on-demand.js';
import { Replication } from '../../replication/replication.js';
import { Sentinel } from '../../sentinel/sentinel.js';
import type { ServerOptions } from '../server-options.js';
import type { WiredServer } from './wired-server.js';

export function makeReplication(server: WiredServer, options: ServerOptions): Replication {
  return new Replication({
    blocking: server.blocking,
    call: server.call,
    clients: server.clients,
    clock: server.clock,
    commands: server.commands,
    config: server.config,
    dial: server.dial,
    execution: server.execution,
    gate: server.gate,
    keyspace: server.keyspace,
    log: server.log,
    pauses: server.pauses,
    persistence: server.persistence,
    propagation: server.propagation,
    pubsub: server.pubsub,
    random: server.random,
    slices: server.slices,
    stats: server.stats,
    turn: server.turn,
    watches: server.watches,
    runId: server.runId,
    disk: options.hasFiles === false ? undefined : server.directory.disk,
    randomHex: (bytes) => server.randomHex(bytes),
    listeningPort: (isTls) => (isTls && server.tlsPort) || server.port,
    acceptPolicy: () => server.acceptPolicy,
    network: () => server.network,
    isStopping: () => server.lifecycle.isShutdownPending,
    memory: () => server.databasesCron.memoryLimit,
    scripts: () => server.scripting,
    panic: (message) => server.debug.crash({ kind: 'panic', message }),
    onRole: () => {
      server.modules.roleChanged();
      server.persistence.diskErrors.update();
      options.onRole?.();
    },
  });
}

/** The slot routing of a cluster node. The gate needs it, so it is created long before the node itself. */
export function makeRoutes(server: WiredServer): Routes | undefined {
  const { clock, config, keyspace, mode, pauses } = server;
  return mode === 'cluster' ? new (onDemand(Routes))(clock, config, keyspace, pauses) : undefined;
}

export function makeCluster(server: WiredServer, options: ServerOptions): Cluster | undefined {
  if (server.routes === undefined) return undefined;
  return new (onDemand(Cluster))({
    acl: server.acl,
    blocking: server.blocking,
    call: server.call,
    clients: server.clients,
    clock: server.clock,
    commands: server.commands,
    config: server.config,
    cron: server.cron,
    dial: server.dial,
    keyspace: server.keyspace,
    log: server.log,
    memoryLimit: server.databasesCron.memoryLimit,
    network: server.network,
    pauses: server.pauses,
    propagation: server.propagation,
    pubsub: server.pubsub,
    random: server.random,
    replication: server.replication,
    routes: server.routes,
    scripting: server.scripting,
    turn: server.turn,
    disk: options.hasFiles === false ? undefined : server.directory.disk,
    exit: (code) => void server.stop(code),
    keepsProcess: options.keepsProcess ?? true,
    randomHex: (bytes) => server.randomHex(bytes),
  });
}

export function makeSentinel(server: WiredServer, options: ServerOptions): Sentinel | undefined {
  if (server.mode !== 'sentinel') return undefined;
  return new (onDemand(Sentinel))({
    acl: server.acl,
    clock: server.clock,
    config: server.config,
    cron: server.cron,
    dial: server.dial,
    log: server.log,
    network: server.network,
    pubsub: server.pubsub,
    random: server.random,
    runId: server.runId,
    configFile: options.configFile,
    disk: options.disk ?? nodeDisk,
    exit: (code) => void server.stop(code),
  });
}
