/**
 * Adapts the `log` option to the server's logger. The caller's object may have Redis's four log levels as
 * methods, or the method names of `console` and similar loggers.
 */
import type { Log } from '../server/api/log.js';
import { ConfigError } from '../server/config/config-error.js';
import type { ServerLog } from '../server/log/log.js';
import { silentLog } from '../server/log/silent-log.js';

/** A logger with any of Redis's levels (`debug`, `verbose`, `notice`, `warning`), or one like `console`. */
export type CallerLog = Partial<Log> | ConsoleLike;

export interface ConsoleLike {
  debug(message: string): void;
  info(message: string): void;
  warn(message: string): void;
}

type Level = keyof Log;

/** The method names to try for each log level, in order of preference. */
const METHODS: Readonly<Record<Level, readonly string[]>> = {
  debug: ['debug'],
  verbose: ['verbose', 'debug'],
  notice: ['notice', 'info', 'log'],
  warning: ['warning', 'warn', 'error'],
};
/** The levels that each value of `loglevel` enables. */
const SHOWN: Readonly<Record<string, readonly Level[]>> = {
  debug: ['debug', 'verbose', 'notice', 'warning'],
  verbose: ['verbose', 'notice', 'warning'],
  notice: ['notice', 'warning'],
  warning: ['warning'],
  nothing: [],
};

/**
 * Builds the server's logger from the `log` option.
 * @param loglevel the minimum level; undefined enables all levels
 * @param sender a prefix for each line, such as a node's name
 * @throws ConfigError if `log` has no usable method
 */
export function logOfCaller(
  log: unknown,
  loglevel: string | undefined,
  sender?: string,
): ServerLog {
  if (log === undefined) return silentLog;
  const prefix = sender === undefined ? '' : `${sender} | `;
  const known = [...new Set(Object.values(METHODS).flat())];
  const methods = new Map<string, (message: string) => void>();
  for (const name of typeof log === 'object' && log !== null ? known : []) {
    const method = (log as Record<string, unknown>)[name];
    if (typeof method === 'function')
      methods.set(name, (message) => method.call(log, prefix + message));
    else if (method !== undefined) throw notALog(`its ${name} is not a function`);
  }
  if (methods.size === 0) throw notALog(`expected an object with ${known.join(', ')}`);
  const result = { ...silentLog };
  for (const level of SHOWN[loglevel ?? 'debug'] ?? []) {
    const name = METHODS[level].find((one) => methods.has(one));
    if (name !== undefined) result[level] = methods.get(name)!;
  }
  return result;
}

function notALog(reason: string): ConfigError {
  return new ConfigError('BAD_VALUE', reason, { directive: 'log' });
}
