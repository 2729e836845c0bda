/**
 * What createServer takes besides directives: its type, and the checks that plain JavaScript needs.
 */
import { isTestProcess } from '../platform/test-process.js';
import type { UserLine } from '../server/acl/acl.js';
import { ConfigError } from '../server/config/config-error.js';
import type { DirectiveOptions } from '../server/config/directives/index.js';
import type { CallerLog } from './caller-log.js';
import type { Word } from './server-types.js';

/** Every directive; `port`, `tls-port` and `http-port` may be `'any'`: a free one. */
export interface CreateServerOptions extends DirectiveOptions {
  /**
   * The server whose data this one is to have: `{ host: '127.0.0.1', port: 6379 }`, respd's or Redis's.
   * It begins to follow that server at once, and to answer before all data are there: ROLE says
   * `connected` once they are. `masterauth`, `masteruser` and `tls-replication` are how it gets in; REPLICAOF
   * has it follow another one later, or nobody.
   */
  replicaof?: Exclude<DirectiveOptions['replicaof'], undefined>;
  /**
   * `'real'` (the default); `'manual'`: time stands still but for `advance`; `'date'`: time is what
   * `Date.now()` says, so that it follows a test's fake timers. Expiry, timeouts and periodic work obey.
   */
  clock?: 'real' | 'manual' | 'date';
  /** Unix ms at which a manual clock starts; default: now. */
  startMs?: number;
  /** Numbers in [0, 1), for repeatable runs; default: Math.random. */
  random?: () => number;
  /**
   * Where log lines go: an object with `debug`, `verbose`, `notice` and `warning`, or one like
   * `console`. Levels that it lacks fall back to its next best. Default: nowhere.
   */
  log?: CallerLog;
  /** Users as redis.conf has them: `'ann on >secret ~* +@all'`, one or several. */
  user?: string | readonly string[];
  /**
   * Whether data that earlier servers have saved are loaded at the start; default: if `dir`,
   * `dbfilename`, `save` or `appendonly` is given.
   */
  files?: boolean;
  /**
   * Whether the process goes on while the server is open; default: not where tests run, so that one
   * which forgets `close()` ends all the same.
   */
  keepsProcess?: boolean;
  /**
   * Keys to begin with. A text, a number or bytes are a string; an array is a list, an object a hash, a Set a
   * set, and a Map of scores a sorted set.
   */
  data?: Readonly<Record<string, DataValue>>;
  /** A file of commands that are run after that: one in each line, as they are typed into redis-cli. */
  dataFile?: string;
  /** Has `port` speak TLS, with a certificate that is made on the spot. `caFile` names its authority. */
  tls?: boolean;
  /** Checks every block of memory that is freed; slow, for respd's own tests. */
  debugArena?: boolean;
}

export type DataValue =
  | Word
  | readonly Word[]
  | Readonly<Record<string, Word>>
  | ReadonlySet<Word>
  | ReadonlyMap<Word, number>;

export const PORTS = ['port', 'tls-port', 'http-port'] as const;

/** Who names one of these has data in files, or will have. */
export const OF_FILES = ['dir', 'dbfilename', 'save', 'appendonly'] as const;
/** Directives that speak of a process of its own. */
const OF_A_PROCESS = [
  'daemonize',
  'logfile',
  'pidfile',
  'supervised',
  'syslog-enabled',
  'oom-score-adj',
] as const;

export interface OwnOptions {
  readonly clock: 'real' | 'manual' | 'date';
  readonly startMs: number | undefined;
  readonly random: (() => number) | undefined;
  readonly log: unknown;
  readonly users: UserLine[];
  readonly hasFiles: boolean;
  readonly freePorts: ReadonlySet<(typeof PORTS)[number]>;
  readonly keepsProcess: boolean;
  readonly debugArena: boolean | undefined;
}

/** The options of one start: without data, which come later, and with the directives that `tls` stands for. */
export type StartOptions = Omit<CreateServerOptions, 'data' | 'dataFile' | 'tls'>;

/** @throws ConfigError for a value that can't be meant */
export function readOptions(options: StartOptions): {
  own: OwnOptions;
  directives: DirectiveOptions;
} {
  const { clock = 'real', startMs, random, log, user, files, ...others } = options;
  const { keepsProcess = !isTestProcess(), debugArena, ...directives } = others;
  expect('clock', ['real', 'manual', 'date'].includes(clock), "'real', 'manual' or 'date'");
  expect('startMs', startMs === undefined || Number.isFinite(startMs), 'Unix ms');
  expect('random', random === undefined || typeof random === 'function', 'a function');
  for (const [name, value] of Object.entries({ files, keepsProcess, debugArena })) {
    expect(name, value === undefined || typeof value === 'boolean', 'true or false');
  }
  const writes = (['appendonly', 'save'] as const).find((name) => isOn(directives[name]));
  if (files === false && writes !== undefined) {
    throw new ConfigError('CONFLICT', `${writes} needs them`, { directive: 'files' });
  }
  const hasFiles = files ?? OF_FILES.some((name) => directives[name] !== undefined);
  const users = usersOf(user);
  const freePorts = takeFreePorts(directives);
  const own = { clock, startMs, random, log, users, hasFiles, freePorts, keepsProcess, debugArena };
  return { own, directives };
}

/** The ports that are to be free ones; to the configuration they are 0. */
function takeFreePorts(directives: DirectiveOptions): OwnOptions['freePorts'] {
  const { port, unixsocket, 'tls-port': tlsPort } = directives;
  const free = new Set(PORTS.filter((name) => directives[name] === 'any'));
  for (const name of free) directives[name] = 0;
  if (port !== undefined || !(unixsocket || tlsPort)) free.add('port');
  return free;
}

/** The directives among these that do nothing in a library. */
export function idleDirectives(directives: DirectiveOptions): string[] {
  return OF_A_PROCESS.filter((name) => isOn(directives[name]));
}

export function isOn(value: unknown): boolean {
  const isOff = value === undefined || value === false || value === '' || value === 'no';
  return !isOff && !(Array.isArray(value) && value.length === 0);
}

function usersOf(user: string | readonly string[] | undefined): UserLine[] {
  const lines = user === undefined ? [] : Array.isArray(user) ? user : [user];
  return lines.map((line: unknown) => {
    expect('user', typeof line === 'string', "a name and rules: 'ann on >secret ~* +@all'");
    const [name = '', ...rules] = (line as string).trim().split(/\s+/);
    expect('user', name !== '', "a name and rules: 'ann on >secret ~* +@all'");
    return { name, rules };
  });
}

export function expect(directive: string, isRight: boolean, wanted: string): void {
  if (!isRight) throw new ConfigError('BAD_VALUE', `expected ${wanted}`, { directive });
}
