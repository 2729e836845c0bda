/**
 * Reads the configuration of `respd run` or `respd cluster` once, before any server starts. The result
 * is an options object, which can be adapted for each node and sent to another process.
 */
import { resolve } from 'node:path';
import { readSettings } from '../library/boot.js';
import type { CreateServerOptions } from '../library/own-options.js';
import { onDemand } from '../platform/on-demand.js';
import { type Option, optionsText } from '../server/config/command-line.js';
import { ConfigError } from '../server/config/config-error.js';
import { DIRECTIVES } from '../server/config/directives/index.js';
import { nearest } from '../server/config/guesses.js';
import { nodeFiles } from '../server/config/node-files.js';
import { bestHint } from './mistakes.js';
import { UsageError } from './usage-error.js';

/** @param own the program's other options, for suggestions @throws UsageError */
export function givenDirectives(
  configFile: string | undefined,
  directives: readonly Option[],
  own: readonly string[],
): { options: CreateServerOptions; warnings: string[] } {
  // The directory need not exist yet, and nothing is created.
  const files = { ...nodeFiles(), resolveDirectory: resolve, tryAppend: () => undefined };
  try {
    const settings = readSettings({ configFile, optionsText: optionsText(directives) }, files);
    const { config, freePorts, renames, roles, users, warnings } = settings;
    const options: CreateServerOptions = Object.fromEntries(
      config.given.map((name) => [name, freePorts.has(name) ? 'any' : config.textOf(name)]),
    );
    if (options.replicaof === '') delete options.replicaof;
    if (users.length > 0) options.user = users.map(({ name, rules }) => [name, ...rules]);
    if (roles.length > 0) options.role = roles.map(({ name, rules }) => [name, ...rules]);
    if (renames.length > 0) options['rename-command'] = renames.map(({ from, to }) => [from, to]);
    return { options, warnings };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const args = directives.flatMap(([name, ...values]) => [`--${name}`, ...values]);
    const { code, directive = '', file, reason } = error;
    const hint = onDemand(bestHint)(error, args);
    if (file !== undefined)
      throw new UsageError(new ConfigError(code, reason, { ...error, hint }).message);
    const meant =
      code === 'UNKNOWN_DIRECTIVE' &&
      (nearest(directive.replace(/^cluster-/, ''), own) ??
        nearest(directive, Object.keys(DIRECTIVES)));
    if (meant) throw new UsageError(`There is no option --${directive}. Write: --${meant}`);
    throw new UsageError(`--${directive}: ${reason}${hint ? `. ${hint}` : ''}`);
  }
}
