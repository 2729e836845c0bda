/** What a server is made with: its configuration, and what it has of the world around it. */
import type { Disk } from '../persistence/disk.js';
import type { WorkerLauncher } from '../persistence/snapshot/worker-process.js';
import type { HeapGauge } from '../platform/heap-gauge.js';
import type { ScriptEngine } from '../scripting/engine.js';
import type { CommandSpec } from '../server/api/command.js';
import type { ServerClock } from '../server/clock.js';
import type { Config } from '../server/config/config.js';
import type { ConfigFiles } from '../server/config/host.js';
import type { ServerLog } from '../server/log.js';
import type { Dial } from '../server/network/dial.js';
import type { FreePorts } from '../server/network/network.js';
import type { CrashSignal } from './debug.js';

export interface ServerOptions {
  config: Config;
  clock: ServerClock;
  log: ServerLog;
  /** A number in [0, 1). */
  random?: () => number;
  /** Random bytes that nobody can guess, for names and passwords; by default the system's. */
  randomBytes?: (count: number) => Buffer;
  /** The config file's absolute path, for INFO and CONFIG REWRITE. */
  configFile?: string;
  /** Whether it watches other servers, and has no keys itself. */
  isSentinel?: boolean;
  /** Who supervises the process, for INFO. */
  supervisedBy?: string;
  /** Check the arenas' every free; slow. For tests. */
  debugArena?: boolean;
  /** The disk, for configuration and the ACL file; by default the real one. */
  files?: ConfigFiles;
  /** The disk, for the data: dumps and the append-only file; by default the real one. */
  disk?: Disk;
  /** Whether a node of a cluster keeps what it knows in a file; by default it does. */
  hasFiles?: boolean;
  /** Opens connections to other servers; by default sockets. */
  dial?: Dial;
  /** The commands it has; by default all there are. For tests. */
  commands?: readonly CommandSpec[];
  /** Which ports, where they are 0, are any free one (library), and not none (command line). */
  freePorts?: FreePorts;
  /** Whether the process goes on while the server listens; by default it does. */
  keepsProcess?: boolean;
  /** How much may wait for clients that do not read; by default a share of memory. For tests. */
  outputBudgetBytes?: number;
  /** Whether V8's heap is the server's alone: it is the program, not a library in one. */
  ownsHeap?: boolean;
  /** By default that of the process. For tests. */
  heapGauge?: HeapGauge;
  /** Path of the program, for INFO. */
  executable?: string;
  /** The scripting languages it has; by default all there are. For tests. */
  engines?: readonly ScriptEngine[];
  /** Whether it serves a debugging session, with a copy of another server's data (debug-forks.ts). */
  isFork?: boolean;
  /** Ends the process when a client had it crash (DEBUG SEGFAULT); by default the server stops. */
  onCrash?: (signal: CrashSignal) => void;
  /** Starts the processes that write snapshots; by default real ones. For tests. */
  workers?: WorkerLauncher;
  /** Told of each such process. */
  onWorker?: (pid: number) => void;
  /** Told when the server has become a master or a replica (`replicaof` says which). */
  onRole?: () => void;
  /** Told when SHUTDOWN or a signal has ended the server. */
  onStopped?: (exitCode: number) => void;
}
