/**
 * Adapts the `log` option to the server's logger. The caller's object may have Redis's four log levels as
 * methods, or the method names of `console` and similar loggers.
 */
import type { Log } from '../server/api/log.js';
import { ConfigError } from '../server/config/config-error.js';
import type { LogLevel, ServerLog } from '../server/log/log.js';
import { silentLog } from '../server/log/silent-log.js';

/** A logger with any of Redis's levels (`debug`, `verbose`, `notice`, `warning`), or one like `console`. */
export type CallerLog = { [Name in keyof Log]?: Log[Name] | undefined } | ConsoleLike;

/** A logger with the method names of `console`. */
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
export const LEVELS = Object.keys(METHODS) as Level[];

/**
 * Builds the server's logger from the `log` option.
 * @throws ConfigError if `log` has no usable method
 */
export function logOfCaller(log: unknown, loglevel: LogLevel = 'debug'): ServerLog {
  if (log === undefined) return silentLog;
  const known = [...new Set(Object.values(METHODS).flat())];
  const methods = new Map<string, (message: string) => void>();
  for (const name of typeof log === 'object' && log !== null ? known : []) {
    const method = (log as Record<string, unknown>)[name];
    if (typeof method === 'function') methods.set(name, (message) => method.call(log, message));
    else if (method !== undefined) throw notALog(`its ${name} is not a function`);
  }
  if (methods.size === 0) throw notALog(`expected an object with ${known.join(', ')}`);
  let shown: Level[];
  const setLevel = (least: LogLevel) => {
    shown = least === 'nothing' ? [] : LEVELS.slice(LEVELS.indexOf(least));
  };
  setLevel(loglevel);
  const result = { ...silentLog, setLevel };
  for (const level of LEVELS) {
    const write = methods.get(METHODS[level].find((name) => methods.has(name)) ?? '');
    if (write !== undefined) result[level] = (message) => shown.includes(level) && write(message);
  }
  return result;
}

function notALog(reason: string): ConfigError {
  return new ConfigError('BAD_VALUE', reason, { directive: 'log' });
}
