/**
 * The arguments of `Server`: its configuration, and its access to time, randomness, disk and
 * network.
 */
import type { Disk } from '../formats/disk.js';
import type { WorkerLauncher } from '../formats/snapshot/worker-process.js';
import type { ScriptEngine } from '../lua/host/engine.js';
import type { HeapGauge } from '../platform/heap-gauge.js';
import type { CommandSpec } from '../server/api/command.js';
import type { StreamReadersApi } from '../server/api/stream-readers.js';
import type { ServerClock } from '../server/clock/clock.js';
import type { Config } from '../server/config/config.js';
import type { ConfigFiles } from '../server/config/host.js';
import type { ServerLog } from '../server/log/log.js';
import type { Dial } from '../server/network/dial.js';
import type { FreePorts } from '../server/network/network.js';
import type { CrashSignal } from './debug.js';

export interface ServerOptions {
  config: Config;
  clock: ServerClock;
  log: ServerLog;
  /** For a clock that can stand still or go back. */
  streamReaders?: StreamReadersApi;
  /** A number in [0, 1). */
  random?: () => number;
  /** Cryptographically secure bytes, for ids and passwords; by default from node:crypto. */
  randomBytes?: (count: number) => Buffer;
  /** The config file's absolute path, for INFO and CONFIG REWRITE. */
  configFile?: string;
  /** Whether to run as a Sentinel. */
  isSentinel?: boolean;
  /** The process supervisor, for INFO. */
  supervisedBy?: string;
  /** Validates every free in the arenas. Slow; for tests. */
  debugArena?: boolean;
  /** File access for the configuration and the ACL file; by default the real disk. */
  files?: ConfigFiles;
  /** File access for RDB files and the AOF; by default the real disk. */
  disk?: Disk;
  /** Whether a cluster node keeps a nodes.conf; true by default. */
  hasFiles?: boolean;
  /** Opens connections to other servers; by default sockets. */
  dial?: Dial;
  /** Intercepts those connections. */
  wrapDial?(dial: Dial): Dial;
  /** The command set; by default all commands. For tests. */
  commands?: readonly CommandSpec[];
  /** The ports for which 0 means "any free port" (library) instead of "disabled" (command line). */
  freePorts?: FreePorts;
  /** Whether a listening server keeps the process alive; true by default. */
  keepsProcess?: boolean;
  /** The limit on all buffered output for slow clients; by default a share of memory. For tests. */
  outputBudgetBytes?: number;
  /** Whether the server has V8's heap to itself, as the program does and a library does not. */
  ownsHeap?: boolean;
  /**
   * Whether writes that reach no AOF are an error, as in the program. A test may delete the directory of
   * a library's server that it has not closed.
   */
  refusesUnloggedWrites?: boolean;
  /** By default that of the process. For tests. */
  heapGauge?: HeapGauge;
  /** Path of the program, for INFO. */
  executable?: string;
  /** The script engines; by default Lua. For tests. */
  engines?: readonly ScriptEngine[];
  /**
   * Whether it runs a forked debugging session on a copy of another server's data (debug-forks.ts).
   */
  isFork?: boolean;
  /**
   * Ends the process after a deliberate crash (DEBUG SEGFAULT); by default the server only stops.
   */
  onCrash?: (signal: CrashSignal) => void;
  /** Starts the processes that write snapshots; by default real ones. For tests. */
  workers?: WorkerLauncher;
  /** Called with the pid of each snapshot worker. */
  onWorker?: (pid: number) => void;
  /** Called with the warning that is logged when `emulate` first refuses a feature. */
  onEmulatedRefusal?: (message: string) => void;
  /** Called when the server has become a master or a replica; `replicaof` shows which. */
  onRole?: () => void;
  /** Called when SHUTDOWN or a signal has stopped the server. */
  onStopped?: (exitCode: number) => void;
}
