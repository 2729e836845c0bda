/** A server's mode (standalone, cluster or Sentinel), and the commands of that mode. */

import { coreCommands } from '../commands/index.js';
import { moduleCommands } from '../modules/index.js';
import { onDemand } from '../platform/on-demand.js';
import { sentinelCommands } from '../sentinel/commands/index.js';
import type { CommandSpec } from '../server/api/command.js';
import type { ServerMode } from '../server/api/server.js';
import type { ServerOptions } from './server-options.js';

export function modeOf({ config, isFork, isSentinel }: ServerOptions): ServerMode {
  if (isSentinel) return 'sentinel';
  return config.values['cluster-enabled'] && !isFork ? 'cluster' : 'standalone';
}

export function commandsOf({
  isSentinel,
}: Pick<ServerOptions, 'isSentinel'>): readonly CommandSpec[] {
  return isSentinel ? onDemand(sentinelCommands)() : [...coreCommands, ...moduleCommands];
}
