/** Wires scripts and functions. The Lua engine is loaded when the first script arrives. */

import { LuaEngine, type LuaEngineOptions } from '../../lua/engine.js';
import { LateEngine } from '../../lua/host/late-engine.js';
import { moduleLoaders } from '../../modules/loaders.js';
import { onDemand } from '../../platform/on-demand.js';
import { versionNumber } from '../../platform/version.js';
import { OUT_OF_MEMORY, ServerGate } from '../../server/execution/gate.js';
import { DebugForks } from '../../server/scripting/debug-forks.js';
import { ScriptSlots } from '../../server/scripting/script-slots.js';
import { Scripting } from '../../server/scripting/scripting.js';
import { WriteRefusals } from '../../server/scripting/write-refusals.js';
import { Fork, type ForkParts } from '../fork.js';
import type { ServerOptions } from '../server-options.js';
import type { WiredServer } from './wired-server.js';

/** Creates another server. It is passed in because this folder cannot import `Server`. */
type ServerFactory = (options: ServerOptions) => ForkParts;

export function makeScripting(
  server: WiredServer,
  options: ServerOptions,
  newServer: ServerFactory,
): Scripting {
  const { clock, config } = server;
  return new Scripting({
    acl: server.acl,
    call: server.call,
    clock,
    commands: server.commands,
    config,
    emulation: server.emulation,
    forks: options.isFork ? undefined : makeDebugForks(server, options, newServer),
    engines: options.engines ?? [
      new LateEngine('LUA', () => new (onDemand(LuaEngine))(luaOptions(server))),
    ],
    gate: server.gate,
    nested: server.execution.nested,
    resumed: server.execution.resumed,
    log: server.log,
    heapRefusal: (bytes) => server.databasesCron.heap.allocationRefusal(bytes),
    onFunctionCall: () => server.databasesCron.heap.noteFunctionCall(),
    memoryRefusal: () =>
      server.databasesCron.memoryLimit.isOutOfMemory
        ? OUT_OF_MEMORY
        : server.databasesCron.heap.writeRefusal,
    pauses: server.pauses,
    propagation: server.propagation,
    clusterCompatibility: server.clusterCompatibility,
    slots: server.routes && new ScriptSlots(server.routes.router),
    refusals: new WriteRefusals({
      disk: () => server.persistence.diskErrors,
      replica: () => server.replication.role,
      hasReplicas: () => !server.gate.has(ServerGate.FewReplicas),
    }),
    stats: server.stats,
    defer: (go) => clock.defer(go),
    onMonitored: (client, args) =>
      server.monitors.feedFromScript(client, server.call.command, args),
    onDone: (client) => server.transactions.resume(client),
  });
}

/** Where Redis forks for `SCRIPT DEBUG YES`, respd copies the data into a second server. */
function makeDebugForks(
  server: WiredServer,
  { commands }: ServerOptions,
  newServer: ServerFactory,
): DebugForks {
  const { clock, config, log, random } = server;
  return new DebugForks({
    clock,
    config,
    log,
    moduleLoaders,
    snapshots: server.persistence.snapshots,
    fork: () => {
      const copies = { clock: clock.clone(), config: config.clone() };
      return new Fork(newServer({ ...copies, commands, isFork: true, log, random }));
    },
  });
}

function luaOptions({ config, emulation, keyspace }: WiredServer): LuaEngineOptions {
  const { follows, redisVersion: text, values } = config;
  return {
    version: { text, number: versionNumber(text) },
    dataBytes: () => keyspace.meter.usedBytes,
    changes: emulation?.luaChanges,
    isRedis6: emulation?.scripts.isRedis6,
    hasOs: follows.luaOsClock,
    hasJsonArrays: follows.luaJsonArrays,
    compilesAtOnce: values['lua-compile-at-once'],
    hidesDeprecated: !values['lua-enable-deprecated-api'],
  };
}
