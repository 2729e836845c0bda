/**
 * The options of `createServer` that are not directives: their type, and the validation that JavaScript
 * callers need.
 */
import { inspect } from 'node:util';
import { ConfigError } from '../server/config/config-error.js';
import type { DirectiveOptions } from '../server/config/directives/index.js';
import type { CallerLog } from './caller-log.js';
import type { Word } from './server-types.js';

/**
 * Options of `createServer`: every redis.conf directive by name, and those below. Set `port`, `tls-port`, `http-port`
 * or `synchronous-port` to `'any'` for a free port. An option that is `undefined` counts as not given.
 */
export interface CreateServerOptions extends DirectiveOptions {
  /** The TCP port. `'any'` or 0 picks a free one. Default: `'any'`, or no port with `unixsocket` or `tls-port`. */
  port?: DirectiveOptions['port'];
  /**
   * Starts the server as a replica of a respd or Redis server: `{ host: '127.0.0.1', port: 6379 }`.
   * `createServer` does not wait for the sync; ROLE reports `connected` when it is complete. `masterauth`,
   * `masteruser` and `tls-replication` apply to the link, and REPLICAOF can change the master later.
   */
  replicaof?: DirectiveOptions['replicaof'];
  /**
   * The source of time for expiry, timeouts and background tasks.
   * - `'real'` (default): the system clock. `advance()` jumps ahead of it, and `reset()` returns to it.
   * - `'manual'`: time stands still until `advance()` is called.
   * - `'date'`: follows `Date.now()`, and so a test runner's fake timers.
   */
  clock?: 'real' | 'manual' | 'date' | undefined;
  /** The Unix time in milliseconds at which a manual clock starts. Default: now. */
  startMs?: number | undefined;
  /**
   * The source of random numbers in [0, 1). Pass a seeded generator for repeatable runs. Default:
   * `Math.random`.
   */
  random?: (() => number) | undefined;
  /**
   * Receives the server log: `console`, a similar logger, or an object with `debug`, `verbose`, `notice` and
   * `warning`. A missing `verbose`, `notice` or `warning` falls back to `debug`, `info` or `warn`. Default:
   * no logging.
   */
  log?: CallerLog | undefined;
  /** One or more ACL users, written as in redis.conf: `'ann on >secret ~* +@all'`. */
  user?: Lines | undefined;
  /** One or more ACL roles, which a user gets with `role=reader`: `'reader ~* +@read'`. */
  role?: Lines | undefined;
  /** One or more commands and their new names, written as in redis.conf: `'FLUSHALL ""'`. */
  'rename-command'?: Lines | undefined;
  /**
   * Whether the server loads an RDB file or AOF at startup. Default: true if `dir`, `dbfilename`, `save` or
   * `appendonly` is given.
   */
  files?: boolean | undefined;
  /**
   * Whether the open server keeps the process alive. Default: false under a test runner, so that a forgotten
   * `close()` does not hang the run, and true elsewhere.
   */
  keepsProcess?: boolean | undefined;
  /**
   * Initial keys. A string, number or Uint8Array becomes a string, an array a list, an object a hash, a Set a
   * set, and a Map from members to scores a sorted set.
   */
  data?: Readonly<Record<string, DataValue>> | undefined;
  /** The path of a file of commands to run after `data` is loaded: one per line, quoted as in redis-cli. */
  dataFile?: string | undefined;
  /**
   * Serves TLS instead of plain TCP, with a temporary certificate. `server.caFile` is its CA certificate, and
   * `server.port` is the port.
   */
  tls?: boolean | undefined;
  /** Checks every freed block of memory. It is slow, and meant for respd's own tests. */
  debugArena?: boolean | undefined;
}

/** One line or several. A line can also be an array of its words. */
type Lines = string | readonly (string | readonly string[])[];

/** The value of a key in the option `data`. */
export type DataValue =
  | Word
  | readonly Word[]
  | Readonly<Record<string, Word>>
  | ReadonlySet<Word>
  | ReadonlyMap<Word, number>;

export const PORTS = ['port', 'tls-port', 'http-port', 'synchronous-port'] as const;

/** Giving any of these directives turns on loading from files. */
export const FILE_DIRECTIVES = ['dir', 'dbfilename', 'save', 'appendonly'] as const;
/** Directives that only apply to a standalone process. */
export const PROCESS_DIRECTIVES = [
  'daemonize',
  'pidfile',
  'supervised',
  'syslog-enabled',
  'oom-score-adj',
] as const;

export const MAX_NODES = 100;

/**
 * The options for starting one server. The initial data is loaded later, and `tls` has been expanded to
 * directives.
 */
export type StartOptions = Omit<CreateServerOptions, 'data' | 'dataFile' | 'tls'>;

/** @throws ConfigError for an invalid value of an option that is not a directive */
export function checkOwnOptions(options: StartOptions): void {
  const { clock = 'real', debugArena, files, keepsProcess, random, startMs } = options;
  expect('clock', ['real', 'manual', 'date'].includes(clock), "'real', 'manual' or 'date'");
  expect('startMs', startMs === undefined || Number.isFinite(startMs), 'Unix ms');
  expect('random', random === undefined || typeof random === 'function', 'a function');
  for (const [name, value] of Object.entries({ files, keepsProcess, debugArena })) {
    expect(name, value === undefined || typeof value === 'boolean', 'true or false');
  }
  const writer = writerOf(options);
  if (files === false && writer !== undefined)
    throw new ConfigError('CONFLICT', `${writer} needs them`, { directive: 'files' });
}

/** A directive that makes the server write its data to disk, if there is one. */
export function writerOf(options: DirectiveOptions): string | undefined {
  const hasImpliedAof =
    options.appendonly === undefined && FILE_DIRECTIVES.some((name) => options[name] !== undefined);
  if (hasImpliedAof && options['synchronous-members']?.length) return 'synchronous-members';
  if (hasImpliedAof && options['synchronous-group']) return 'synchronous-group';
  return (['appendonly', 'save'] as const).find((name) => isOn(options[name]));
}

export function hasFiles(options: StartOptions): boolean {
  return options.files ?? FILE_DIRECTIVES.some((name) => options[name] !== undefined);
}

export function hasData({ data, dataFile }: CreateServerOptions): boolean {
  return data !== undefined || dataFile !== undefined;
}

export function isOn(value: unknown): boolean {
  const isOff = value === undefined || value === false || value === '' || value === 'no';
  return !isOff && !(Array.isArray(value) && value.length === 0);
}

export function expect(directive: string, isRight: boolean, wanted: string): void {
  if (!isRight) throw new ConfigError('BAD_VALUE', `expected ${wanted}`, { directive });
}

export function expectOptions(options: unknown): void {
  const isObject = typeof options === 'object' && options !== null && !Array.isArray(options);
  expect('respd', isObject, 'an object with options of createServer');
}

/** The options without those that are `undefined`, which would replace defaults in a spread. */
export function givenOptions<Options extends object>(options: Options): Options {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given) as Options;
}

/** A text that is the same for equal options. A reload creates new functions and loggers, so they are left out. */
export function fingerprintOf(options: CreateServerOptions): string {
  const unabridged = { depth: null, maxArrayLength: null, maxStringLength: null, sorted: true };
  return inspect({ ...givenOptions(options), log: undefined, random: undefined }, unabridged);
}
