/** Boots a server inside another program: with the library's defaults, clock, log and errors. */
import { existsSync, mkdirSync } from 'node:fs';
import { commandsOf } from '../app/mode.js';
import { NO_SHELL, ProcessLauncher } from '../formats/snapshot/process-launcher.js';
import type { ErrorSink } from '../platform/guarded.js';
import { onDemand } from '../platform/on-demand.js';
import { describePortOwner } from '../platform/port-owner.js';
import { isTestProcess } from '../platform/test-process.js';
import { AclStartError } from '../server/acl/acl.js';
import type { CommandSpec } from '../server/api/command.js';
import type { StreamReadersApi } from '../server/api/stream-readers.js';
import { ManualClock, type MovableClock } from '../server/clock/clock.js';
import { DateClock } from '../server/clock/date-clock.js';
import { JumpingClock } from '../server/clock/jumping-clock.js';
import type { Config } from '../server/config/config.js';
import { ConfigError } from '../server/config/config-error.js';
import { nodeFiles } from '../server/config/node-files.js';
import { openLog, type ServerLog } from '../server/log/log.js';
import type { Dial } from '../server/network/dial.js';
import { ListenError, LoadError } from '../server/startup-errors.js';
import { systemErrorText } from '../text/system-error.js';
import { type BootHooks, boot, logOptionsOf, readSettings, type Settings } from './boot.js';
import { LEVELS, logOfCaller } from './caller-log.js';
import { ErrorGuard } from './error-guard.js';
import { FORM_DEFAULTS, withDefaults } from './form-defaults.js';
import { findInputFiles } from './input-files.js';
import {
  checkOwnOptions,
  hasFiles,
  isOn,
  PROCESS_DIRECTIVES,
  type StartOptions,
} from './own-options.js';

/** A suite that starts a server for each test would repeat the seed of `shuffle` each time. */
let hasToldSeed = false;

const STOPPED = 'a client shut the server down while it was loading';

/** What respd's own code can set besides the options. */
export interface ServerContext {
  /** Commands that the server has besides the usual ones. */
  readonly commands?: readonly CommandSpec[];
  /** Whether the server log goes to `logfile` or standard error, instead of the `log` option. */
  readonly writesLog?: boolean;
  readonly onWarning?: (message: string) => void;
  /** Set for a node of a cluster or Sentinel deployment. */
  readonly node?: {
    /** The prefix of its log lines. */
    readonly name: string;
    readonly isSentinel: boolean;
    /** Wraps the function that opens outgoing connections, so that tests can block them. */
    wrapDial(sockets: Dial): Dial;
    onListening(): void;
    /** Called when it has been killed or resumed, so that the traffic held for it is delivered. */
    onStateChanged(): void;
    /** Resolves when the writes of a synchronous group's master have reached the replicas that they can. */
    deliver(): Promise<void>;
    /** Resets the whole deployment. */
    reset(): Promise<void>;
    /** Those of all nodes, because a reader moves to another node after a failover. */
    readonly streamReaders: StreamReadersApi;
  };
}

/** What a server keeps through its restarts. */
export interface LastingParts {
  /** The clock of the killed server, which the new clock continues. */
  readonly lastClock: MovableClock | undefined;
  readonly streamReaders: StreamReadersApi;
}

/** @throws the errors of `createServer` */
export async function bootEmbedded(
  options: StartOptions,
  context: ServerContext,
  { lastClock, streamReaders }: LastingParts,
  hooks: BootHooks,
): Promise<void> {
  checkOwnOptions(options);
  const { keepsProcess = !isTestProcess() } = options;
  const { commands = [], node } = context;
  const settings = settingsOf(options);
  const { config } = settings;
  const guard = new ErrorGuard(logOf(config, options, context));
  const { log, onError } = guard;
  for (const name of [...PROCESS_DIRECTIVES, ...(context.writesLog ? [] : ['logfile' as const])])
    if (isOn(options[name]))
      log.warning(`${name} has no effect on a server inside another process.`);
  const loadsFiles = hasFiles(options);
  const disk = guard.disk();
  const parts = {
    clock: clockOf(options, lastClock, keepsProcess, onError),
    streamReaders,
    log,
    isSentinel: node?.isSentinel,
    commands: [...commandsOf(node ?? {}), ...commands],
    wrapDial: (sockets: Dial) => guard.dial(node?.wrapDial(sockets) ?? sockets),
    disk,
    // A server without persistence does not prepare for snapshots, so it starts no child process.
    workers: guard.workers(new ProcessLauncher({ disk, log }, loadsFiles ? undefined : NO_SHELL)),
    random: options.random,
    debugArena: options.debugArena,
    hasFiles: loadsFiles,
    keepsProcess,
    onEmulatedRefusal(message: string) {
      // Without a logger, nobody would see it.
      const isSeed = message.includes('shuffle=');
      if (options.log !== undefined || (isSeed && hasToldSeed)) return;
      hasToldSeed ||= isSeed;
      process.emitWarning(message, { code: 'RESPD_EMULATE' });
    },
  };
  if (!(await boot(settings, parts, hooks).catch((error) => rethrow(error, settings))))
    throw new LoadError(STOPPED, undefined);
}

function clockOf(
  { clock, startMs }: StartOptions,
  last: MovableClock | undefined,
  keepsProcess: boolean,
  onError: ErrorSink,
): MovableClock {
  if (clock === 'manual') return new ManualClock(last?.now() ?? startMs, onError);
  if (clock === 'date') return new DateClock(keepsProcess, onError);
  return new JumpingClock(keepsProcess, onError, (last as JumpingClock | undefined)?.aheadMs);
}

function settingsOf(options: StartOptions): Settings {
  const { clock, debugArena, files, keepsProcess, log, random, startMs, ...given } = options;
  if (typeof given.dir === 'string') createDirectory(given.dir);
  if (given.port === undefined && (given.unixsocket || given['tls-port'])) given.port = 0;
  else if (String(given.port) === '0') given.port = 'any';
  const defaults = { ...FORM_DEFAULTS.local, ...(!hasFiles(options) && FORM_DEFAULTS.diskless) };
  // A `logfile` that has no effect must not be created.
  const disk = { ...nodeFiles(), tryAppend: () => undefined };
  const settings = readSettings({ options: withDefaults(defaults, given) }, disk);
  findInputFiles(settings, () => true);
  return settings;
}

function logOf({ values }: Config, options: StartOptions, context: ServerContext): ServerLog {
  const { node, onWarning, writesLog } = context;
  const log = writesLog
    ? openLog({ ...logOptionsOf(values, node?.isSentinel), usesStderr: true })
    : logOfCaller(options.log, options.loglevel && values.loglevel);
  const prefix = node ? `${node.name} | ` : '';
  const result = { ...log };
  for (const level of LEVELS) {
    result[level] = (message) => {
      log[level](prefix + message);
      if (level === 'warning') onWarning?.(message);
    };
  }
  return result;
}

function rethrow(error: unknown, { roles, users }: Settings): never {
  if (error instanceof AclStartError) {
    const directive = users.length > 0 ? 'user' : roles.length > 0 ? 'role' : 'aclfile';
    throw new ConfigError('BAD_VALUE', error.reason, { directive });
  }
  if (error instanceof ListenError && error.code === 'EADDRINUSE' && error.port) {
    const owner = onDemand(describePortOwner)(error.port);
    if (owner !== undefined) {
      const message = `${error.message}. The port is used by ${owner}`;
      // Node.js prints the stack of an uncaught error, which has its own copy of the message.
      error.stack &&= error.stack.replace(error.message, () => message);
      error.message = message;
    }
  }
  throw error;
}

/** Unlike Redis and the `respd` command, the library creates a missing `dir`. */
function createDirectory(path: string): void {
  try {
    if (!existsSync(path)) mkdirSync(path, { recursive: true });
  } catch (error) {
    throw new ConfigError('BAD_VALUE', systemErrorText(error), { directive: 'dir' });
  }
}
