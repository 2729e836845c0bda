/** Wires the parts of the modules in src/modules to the server (server/api/module.ts). */

import { moduleParts } from '../../modules/index.js';
import { PropagateTo } from '../../server/api/propagation.js';
import { ServerGate } from '../../server/execution/gate.js';
import { effectivePolicy } from '../../server/memory/eviction.js';
import { ModuleParts } from '../../server/module-parts.js';
import { isKeyspaceBusy } from './execution.js';
import type { WiredServer } from './wired-server.js';

export function makeModules(server: WiredServer): ModuleParts {
  const { clock, config, keyspace, log, propagation } = server;
  return new ModuleParts(moduleParts, {
    clock,
    config,
    keyspace,
    log,
    mustWait: () => server.isStopped || isKeyspaceBusy(server),
    isLoading: () => server.gate.has(ServerGate.Loading),
    setBacklogged: (isFull) => server.gate.set(ServerGate.Backlogged, isFull),
    hardLimitBytes: () => {
      const takesAll = server.gate.has(ServerGate.Loading) || server.replication.role.isReplica;
      const evictsAny = effectivePolicy(config.values).startsWith('allkeys');
      return takesAll || evictsAny ? 0 : config.values.maxmemory;
    },
    expireInCluster: (name) => server.cluster?.definitions.expire(name) ?? false,
    propagate: (command) => {
      propagation.also(keyspace.databases[0]!, command, PropagateTo.All);
      propagation.propagatePending();
    },
  });
}
