/**
 * Sizes V8's heap for the machine or container. Node's default is half of the memory and at most 4
 * GiB, which about three million small collections fill. Any server may need more: REPLICAOF can
 * give it another server's data at any time, and a replica cannot refuse writes.
 *
 * The limit is fixed when Node.js starts, so the process replaces itself (execve), which keeps its
 * pid, parent and standard streams. It does so before the server's code is loaded, which costs
 * only the start of a bare Node.js. A limit that the user has set is never changed.
 */
import { needsInheritedFiles } from '../platform/inherited-stdio.js';
import { isDebuggerRequested } from '../platform/runtime.js';
import { nodeFlags, v8Heap } from '../platform/v8-heap.js';
import { machineMemory } from '../server/config/machine-memory.js';
import { humanBytes } from '../text/memory-units.js';

/** Node's configuration file may hold a limit too. */
const USER_LIMIT = /--max[-_](?:old[-_]space|heap)[-_]size|config-file/;
/** A smaller gain is not worth a flag. */
const GAIN_MIN = 1.25;
/** The arguments of programs that hold no data, or only that of tests. */
const SMALL_PROGRAMS = ['run', 'cluster', '-v', '--version', '-h', '--help'];
const SMALL_MODES = ['--sentinel', '--test-controls'];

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

/** Restarts a server with a larger heap, if it can. In that case it does not return. */
export function enlargeHeap(): void {
  const { argv, argv0, env, execArgv, execPath } = process;
  const args = argv.slice(2);
  if (SMALL_PROGRAMS.includes(args[0]!) || SMALL_MODES.some((mode) => args.includes(mode))) return;
  const flags = heapFlags();
  if (flags.length === 0 || wouldLoseChannel(args)) return;
  try {
    process.execve?.(execPath, [argv0, ...execArgv, ...flags, ...argv.slice(1)], env);
  } catch {
    // Not on this platform, or not permitted. The heap guard's messages name the flag.
  }
}

/** A line for the server log of a replica, which cannot refuse writes, if its heap could not be enlarged. */
export function smallHeapAdvice(): string | undefined {
  const [flag] = heapFlags();
  return (
    flag &&
    `Node's heap is limited to ${humanBytes(v8Heap.limitBytes)}, which millions of small collections can ` +
      `fill. To use all of the memory, start with NODE_OPTIONS=${flag}`
  );
}

/** An execve closes all but the standard streams. Only Linux shows which others were inherited. */
function wouldLoseChannel(args: readonly string[]): boolean {
  return (
    process.send !== undefined ||
    isDebuggerRequested() ||
    (process.platform === 'linux'
      ? needsInheritedFiles(args)
      : args.some((arg) => arg.includes('/dev/fd/')))
  );
}
