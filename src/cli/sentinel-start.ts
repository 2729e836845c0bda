/** The differences between the startup of a Sentinel and that of a server. */
import { accessSync, constants } from 'node:fs';
import type { Config } from '../server/config/config.js';
import { systemErrorText } from '../text/system-error.js';

/**
 * Resets the directives that a Sentinel must not use. It has no data, and must not overwrite the
 * files of a server in the same directory. It has no I/O threads either, because its scripts would
 * inherit their sockets.
 * @returns a warning for each directive that was set
 */
export function dropServerDirectives(config: Config): string[] {
  const given = (
    ['save', 'appendonly', 'replicaof', 'cluster-enabled', 'io-threads'] as const
  ).filter((name) => !config.isDefault(name));
  config.force('save', []);
  config.force('appendonly', false);
  config.force('replicaof', null);
  config.force('cluster-enabled', false);
  config.force('io-threads', 1);
  return given.map((name) => `${name} has no effect on a Sentinel.`);
}

/** The reason why the Sentinel cannot save its state; undefined if it can. */
export function sentinelFileRefusal(path: string | undefined): string | undefined {
  if (path === undefined) return 'Sentinel needs config file on disk to save state. Exiting...';
  try {
    accessSync(path, constants.W_OK);
    return undefined;
  } catch (error) {
    return `Sentinel config file ${path} is not writable: ${systemErrorText(error)}. Exiting...`;
  }
}
