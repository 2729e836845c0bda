/**
 * Validates the arguments of the test helpers, for a server in this thread and for a handle to another one. A
 * misspelled option could let a test pass without testing anything.
 */
import type { FaultOptions } from '../server-types.js';

export type FaultKind = 'fail' | 'hang' | 'delay';
export type AnyFaultOptions = FaultOptions & { error?: string; ms?: number };

const OWN_OPTIONS = { fail: ['error'], hang: [], delay: ['ms'] } as const;

export const CLIENT_KINDS = ['connected', 'blocked', 'subscribed'] as const;

/** @throws TypeError unless `options` is an object with no other names than these */
export function expectNames(method: string, options: object, names: readonly string[]): void {
  const isObject = typeof options === 'object' && options !== null && !Array.isArray(options);
  if (isObject && Object.keys(options).every((name) => names.includes(name))) return;
  throw new TypeError(`${method}() takes { ${names.join(', ')} }.`);
}

/** @throws TypeError or RangeError */
export function expectFaultOptions(kind: FaultKind, options: AnyFaultOptions): void {
  expectNames(kind, options, ['command', 'key', 'times', ...OWN_OPTIONS[kind]]);
  const { command, error, key, ms, times = 1 } = options;
  for (const [name, value] of Object.entries({ command, error, key })) {
    if (value !== undefined && typeof value !== 'string')
      throw new TypeError(`${name} must be a string.`);
  }
  if (key === '') throw new RangeError('key must not be empty.');
  if (!(times >= 1)) throw new RangeError('times must be 1 or more.');
  if (kind === 'delay' && !(Number.isFinite(ms) && ms! >= 0))
    throw new RangeError('ms must be a number of milliseconds, 0 or more.');
}

/** @throws RangeError */
export function expectDuration(ms: number, maxMs: number): void {
  if (typeof ms === 'number' && ms >= 0 && ms <= maxMs) return;
  const given = typeof ms === 'string' ? `the string '${ms}'` : String(ms);
  throw new RangeError(`advance() takes a non-negative number of milliseconds, not ${given}.`);
}

/**
 * How far `advance(ms)` moves a running clock. It continues to the next millisecond, as a real wait does. A key with a
 * TTL of `ms` would otherwise be gone or not, depending on the speed of the machine.
 */
export function runningPeriodOf(ms: number): number {
  return ms > 0 ? Math.floor(ms) + 1 : 0;
}

/** Reads the options of `restart`. @throws TypeError */
export function keepsData(options: { data?: boolean }): boolean {
  expectNames('restart', options, ['data']);
  const { data = true } = options;
  if (typeof data !== 'boolean') throw new TypeError('data must be true or false.');
  return data;
}

/** @throws TypeError */
export function expectCounts(counts: object): void {
  expectNames('waitFor', counts, [...CLIENT_KINDS, 'timeoutMs']);
}
