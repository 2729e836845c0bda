/**
 * Finds the ACL and TLS files that options name. As in Redis, a relative path starts at `dir`. But whoever
 * types one usually means the working directory, so that is tried where the start would otherwise fail.
 */
import { existsSync, lstatSync } from 'node:fs';
import { resolve } from 'node:path';
import { trySystem } from '../platform/try-system.js';
import type { Settings } from './boot.js';

const TLS_FILE = /^tls-.*-(file|dir)$/;

/**
 * @param isOption false for a directive of a configuration file, which must not depend on where a service starts
 * @param wantsTls whether TLS is turned on later, by `--tls`
 */
export function findInputFiles(
  { config, freePorts, warnings }: Settings,
  isOption: (name: string) => boolean,
  wantsTls = false,
): void {
  const { values } = config;
  const usesTls =
    wantsTls ||
    freePorts.has('tls-port') ||
    values['tls-port'] > 0 ||
    values['tls-replication'] ||
    values['tls-cluster'];
  for (const name of config.given) {
    if (name !== 'aclfile' && !(usesTls && TLS_FILE.test(name))) continue;
    const path = config.textOf(name);
    if (!isOption(name) || !existsSync(path) || !isMissing(resolve(values.dir, path))) continue;
    config.force(name, resolve(path));
    warnings.push(`Using ${resolve(path)} as ${name}, because ${values.dir} has no ${path}.`);
  }
}

/** A broken link, or a file in an unreadable directory, is not missing. */
function isMissing(path: string): boolean {
  return trySystem(() => lstatSync(path, { throwIfNoEntry: false }) === undefined) ?? false;
}
