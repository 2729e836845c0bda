/**
 * Log lines for whoever called createServer: their object has Redis's four levels, or those of
 * `console` and of the loggers that are made like it.
 */
import type { Log } from '../server/api/log.js';
import { ConfigError } from '../server/config/config-error.js';
import type { ServerLog } from '../server/log.js';
import { silentLog } from '../server/silent-log.js';

/** Each method is one of the server's levels, or stands in for one. */
export type CallerLog = Partial<Log> | ConsoleLike;

export interface ConsoleLike {
  debug(message: string): void;
  info(message: string): void;
  warn(message: string): void;
}

type Level = keyof Log;

/** Where lines of a level go: the first of these methods that there is. */
const METHODS: Readonly<Record<Level, readonly string[]>> = {
  debug: ['debug'],
  verbose: ['verbose', 'debug'],
  notice: ['notice', 'info', 'log'],
  warning: ['warning', 'warn', 'error'],
};
/** `loglevel`, and the levels that it lets through. */
const SHOWN: Readonly<Record<string, readonly Level[]>> = {
  debug: ['debug', 'verbose', 'notice', 'warning'],
  verbose: ['verbose', 'notice', 'warning'],
  notice: ['notice', 'warning'],
  warning: ['warning'],
  nothing: [],
};

/**
 * @param loglevel what is to be seen; undefined: all
 * @param sender stands before each line
 * @throws ConfigError if it is no log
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
    else if (method !== undefined) throw notALog(`its ${name} is no function`);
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
