/**
 * Wires what reports on the server: the slow log, hot keys, INFO, DEBUG and the configuration warnings.
 */

import { ServerGate } from '../../server/execution/gate.js';
import { HotKeys } from '../../server/observability/hot-keys.js';
import { SlowLog } from '../../server/observability/slowlog.js';
import { Traffic } from '../../server/observability/traffic.js';
import { ConfigAdvice } from '../config-advice.js';
import { ServerDebug } from '../debug.js';
import { Info } from '../info/info.js';
import type { ServerOptions } from '../server-options.js';
import type { WiredServer } from './wired-server.js';

export function makeSlowLog({ clock, config }: WiredServer): SlowLog {
  return new SlowLog(
    () => clock.now(),
    () => config.values['slowlog-max-len'],
    config.values,
  );
}

export function makeTraffic(server: WiredServer): Traffic {
  const { clock, commands, config, gate, propagation, routes } = server;
  const replicaCount = () => server.replication.replicas.count;
  return new Traffic({ clock, commands, config, gate, propagation, replicaCount, routes });
}

export function makeHotKeys(server: WiredServer): HotKeys {
  const { clock, gate, keyspace, random, stats } = server;
  return new HotKeys({
    clock,
    hasher: keyspace.hasher,
    stats,
    random,
    onActive: (isActive) => {
      gate.set(ServerGate.HotKeys, isActive);
      const { execution, hotKeys } = server;
      execution.commandStats.onRun = isActive
        ? (args, usec) => hotKeys.noteRun(args, usec)
        : undefined;
    },
  });
}

export function makeInfo(server: WiredServer, options: ServerOptions): Info {
  return new Info({
    acl: server.acl,
    blocking: server.blocking,
    clientPeaks: server.clientPeaks,
    cluster: server.cluster?.reports,
    clusterCompatibility: server.clusterCompatibility,
    clients: server.clients,
    clock: server.clock,
    commands: server.commands,
    moduleNames: (server.emulation ?? server).commands.modules,
    config: server.config,
    hotKeys: server.hotKeys,
    keyspace: server.keyspace,
    loading: server.persistence.dataLoading,
    snapshots: server.persistence.snapshots,
    rdbSaves: server.persistence.rdbSaves,
    appendOnly: server.appendOnly,
    memory: server.memory,
    modules: server.modules,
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
    memoryLimit: server.databasesCron.memoryLimit,
    pauses: server.pauses,
    heap: server.databasesCron.heap,
    compression: () => server.databasesCron.compression,
    defragmenter: server.databasesCron.defragmenter,
    identity: {
      startedMs: server.startedMs,
      runId: server.runId,
      executable: options.executable ?? '',
      configFile: options.configFile ?? '',
      supervised: options.supervisedBy ?? 'no',
    },
    listeners: () => server.network.listeners(),
    certificates: () => server.network.expiries,
    copies: server.persistence.copies,
    keepFailures: () => server.persistence.keepFailures,
    isBackingUp: () => server.persistence.isBackingUp,
    shutdownAtMs: () => server.lifecycle.waitsUntilMs,
  });
}

export function makeDebug(server: WiredServer, options: ServerOptions): ServerDebug {
  const { call, clients, config, cron, info, log } = server;
  const onCrash = options.onCrash ?? (() => void server.stop(1));
  return new ServerDebug({ call, clients, config, cron, info, log, onCrash });
}

export function makeConfigAdvice(server: WiredServer): ConfigAdvice {
  return new ConfigAdvice({
    config: server.config,
    log: server.log,
    usedBytes: () => server.memory.used(),
    defaultUserIsOpen: () => server.acl.defaultNeedsNoPassword,
    overridesRequirepass: () => server.acl.overridesRequirepass,
  });
}
