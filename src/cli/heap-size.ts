/**
 * Sizes V8's heap for the machine or container. Node's default is half of the memory and at most 4
 * GiB, which about three million small collections fill.
 *
 * The limit is fixed when Node.js starts, so changing it needs a second start. A daemon has one
 * anyway. Otherwise the process replaces itself (execve), which keeps its pid,
 * parent and standard streams. That doubles the startup time, so it is done only when the
 * configuration or the data call for it. A limit that the user has set is never changed.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { HeapMark } from '../platform/heap-gauge.js';
import { nodeFlags, v8Heap } from '../platform/v8-heap.js';
import type { DirectiveValues } from '../server/config/directives/index.js';
import { machineMemory } from '../server/config/machine-memory.js';
import { humanBytes } from '../text/memory-units.js';

const USER_LIMIT = /--max[-_](?:old[-_]space|heap)[-_]size/;
/** A smaller gain is not worth a flag. */
const GAIN_MIN = 1.25;
/** A file of tiny collections takes up to this many times its size once it is loaded. */
const LOAD_FACTOR = 100;

/**
 * The flags that give a new Node.js process a heap as large as the memory; none if the current heap
 * is enough.
 */
export function heapFlags(
  flags = nodeFlags(),
  limitBytes = v8Heap.limitBytes,
  usableBytes = machineMemory().usableBytes,
): string[] {
  if (
    USER_LIMIT.test(flags) ||
    !Number.isFinite(usableBytes) ||
    usableBytes < GAIN_MIN * limitBytes
  )
    return [];
  return [`--max-old-space-size=${Math.floor(usableBytes / 1024 ** 2)}`];
}

/**
 * Restarts the program with a larger heap if it may need one. In that case it does not return.
 * @param workingDirectory the directory in which the process started; it is in `dir` now
 * @param configFiles all files that were read, which must be readable a second time
 * @returns a line for the server log, if a larger heap may be needed but a restart is impossible
 */
export function enlargeHeap(
  values: DirectiveValues,
  workingDirectory: string,
  configFiles: Iterable<string>,
): string | undefined {
  const [flag] = mayOutgrowHeap(values) ? heapFlags() : [];
  if (flag === undefined) return undefined;
  const { execve } = process;
  const directory = process.cwd();
  // An IPC channel would not survive.
  if (execve !== undefined && process.send === undefined) {
    try {
      process.chdir(workingDirectory);
      if ([...configFiles].every((path) => isAbsolute(path) && statSync(path).isFile())) {
        const { argv, env, execArgv, execPath } = process;
        execve(execPath, [execPath, ...execArgv, flag, ...argv.slice(1)], env);
      }
    } catch {
      // Not on this platform, or not permitted.
    }
    process.chdir(directory);
  }
  return (
    `Node's heap is limited to ${humanBytes(v8Heap.limitBytes)}, which millions of small collections can ` +
    `fill. To use all of the memory, start with NODE_OPTIONS=${flag}`
  );
}

/**
 * A replica, and a supervised service without `maxmemory`, must be ready for any amount of data.
 */
function mayOutgrowHeap(values: DirectiveValues): boolean {
  const headroomBytes = HeapMark.Full * v8Heap.limitBytes;
  if (values.replicaof !== null) return true;
  if (values.maxmemory > 0) return values.maxmemory > headroomBytes;
  return values.supervised !== 'no' || storedBytes(values) * LOAD_FACTOR > headroomBytes;
}

/** The size of the files that will be loaded at startup. */
function storedBytes({ appenddirname, appendonly, dbfilename }: DirectiveValues): number {
  try {
    const files =
      appendonly && existsSync(appenddirname)
        ? readdirSync(appenddirname).map((name) => join(appenddirname, name))
        : [dbfilename];
    return files.reduce((sum, file) => sum + statSync(file).size, 0);
  } catch {
    // There is no file, or the load will report the error.
    return 0;
  }
}
