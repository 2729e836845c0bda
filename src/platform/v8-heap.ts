/** This thread's V8 heap: its limit, its size, and garbage collection on request. */
import { totalmem } from 'node:os';
import {
  cachedDataVersionTag,
  getHeapSpaceStatistics,
  getHeapStatistics,
  setFlagsFromString,
} from 'node:v8';
import { runInNewContext } from 'node:vm';
import { resourceLimits } from 'node:worker_threads';
import { IS_BUN, IS_NODE } from './runtime.js';
import { clearInterval, setInterval } from './timers.js';

export interface Heap {
  /** The size of the old generation at which V8 aborts the process; Infinity if unknown. */
  readonly limitBytes: number;
  /** The size of all objects, live or garbage. */
  usedBytes(): number;
  /** Runs a synchronous garbage collection. `minor` collects only the young generation. */
  collect(type: 'minor' | 'major'): void;
}

type Collect = (options?: { type: 'minor' }) => void;

const MIB = 1024 * 1024;
/** The largest default young generation: three semi-spaces of 64 MiB. */
const YOUNG_MAX_BYTES = 192 * MIB;
/** The young generation's maximum share of a default heap. */
const YOUNG_MAX_SHARE = 0.25;
const ABORT_CHECK_FLAG = 'detect-ineffective-gcs-near-heap-limit';
/** The share of the limit above which that flag is off, and the interval at which it is measured. */
const NEAR_LIMIT_SHARE = 2 / 3;
const RECHECK_MS = 1000;

let collect: Collect | undefined;
/** Set while respd has turned off V8's abort check. */
let recheck: NodeJS.Timeout | undefined;

export const v8Heap: Heap = {
  limitBytes: IS_NODE
    ? oldSpaceLimit(totalHeapLimit(), nodeFlags(), resourceLimits)
    : Number.POSITIVE_INFINITY,
  usedBytes: IS_BUN ? usedBytesOnBun : () => getHeapStatistics().used_heap_size,
  collect(type) {
    collect ??= exposedCollector();
    if (isNearLimit()) suspendAbortCheck();
    if (type === 'minor') collect({ type });
    else collect();
    restoreAbortCheck();
  },
};

/** Bun's `getHeapStatistics` visits every object. */
function usedBytesOnBun(): number {
  try {
    return process.memoryUsage().heapUsed;
  } catch {
    // It also reads the RSS, which needs a free file descriptor.
    return getHeapStatistics().used_heap_size;
  }
}

/** The limit of both generations together, in bytes; Infinity if the runtime reports 0, which means unknown. */
function totalHeapLimit(): number {
  return getHeapStatistics().heap_size_limit || Number.POSITIVE_INFINITY;
}

/** The young generation's capacity, and the size of all other objects. */
export function generationSizes(): { youngBytes: number; oldBytes: number } {
  const sizes = { youngBytes: 0, oldBytes: 0 };
  for (const space of getHeapSpaceStatistics()) {
    if (space.space_name === 'new_space') sizes.youngBytes = space.space_size;
    else sizes.oldBytes += space.space_used_size;
  }
  return sizes;
}

/** The flags that Node.js was started with; of two that conflict, the later one wins. */
export function nodeFlags(): string {
  return `${process.env.NODE_OPTIONS ?? ''} ${process.execArgv.join(' ')}`;
}

/**
 * The limit of the old generation. V8 reports only the sum of both generations' limits, and the
 * young generation may be the larger part: 96 of 160 MiB with `--max-old-space-size=64`.
 */
export function oldSpaceLimit(
  totalBytes: number,
  flags: string,
  worker: { readonly maxOldGenerationSizeMb?: number },
  memoryBytes = () => Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
): number {
  const semiSpace = flagBytes(flags, 'max-semi-space-size');
  const percent = flagValue(flags, 'max-old-space-size-percentage');
  // V8 may round a semi-space up to a power of two.
  const youngMax = semiSpace === undefined ? YOUNG_MAX_BYTES : 6 * semiSpace;
  const stated = [
    // Node.js rounds down to MiB, both before and after it takes the share.
    percent && Math.floor((Math.floor(memoryBytes() / MIB) * percent) / 100) * MIB,
    flagBytes(flags, 'max-old-space-size'),
    (worker.maxOldGenerationSizeMb ?? 0) * MIB,
  ];
  // A flag that does not fit the total is not in effect: NODE_OPTIONS may have changed since the start.
  const inEffect = stated.find(
    (bytes = 0) => bytes > 0 && bytes < totalBytes && totalBytes - bytes <= youngMax,
  );
  if (inEffect !== undefined) return inEffect;
  if (semiSpace !== undefined && 3 * semiSpace < totalBytes) return totalBytes - 3 * semiSpace;
  return totalBytes - Math.min(YOUNG_MAX_BYTES, totalBytes * YOUNG_MAX_SHARE);
}

/** The last value of a flag that is given in MiB, as bytes. */
function flagBytes(flags: string, name: string): number | undefined {
  const value = flagValue(flags, name);
  return value === undefined ? undefined : value * MIB;
}

/** The last value of a numeric flag. `_` may stand for `-`, and Node's own flags need no `=`. */
function flagValue(flags: string, name: string): number | undefined {
  const pattern = new RegExp(`--${name}[= ]+([\\d.]+)`, 'g');
  const value = [...flags.replaceAll('_', '-').replaceAll('"', '').matchAll(pattern)].at(-1)?.[1];
  return value === undefined ? undefined : Number(value);
}

/** V8's `gc` function. The flag that exposes it is set for a moment, unless it was on. */
function exposedCollector(): Collect {
  const inNewContext = () => runInNewContext('globalThis.gc') as Collect | undefined;
  const existing = (globalThis as { gc?: Collect }).gc ?? inNewContext();
  if (existing !== undefined) return existing;
  setFlagsFromString('--expose-gc');
  try {
    return inNewContext()!;
  } finally {
    setFlagsFromString('--no-expose-gc');
  }
}

function isNearLimit(): boolean {
  return v8Heap.usedBytes() > NEAR_LIMIT_SHARE * v8Heap.limitBytes;
}

/**
 * V8 aborts after four slow collections in a row that leave 80% in use, and would count ours. This
 * turns that check off until the heap has shrunk.
 */
function suspendAbortCheck(): void {
  const flagsBefore = cachedDataVersionTag();
  setFlagsFromString(`--no-${ABORT_CHECK_FLAG}`);
  // The tag is a hash of the flags: an earlier call or the application had turned the check off.
  if (cachedDataVersionTag() === flagsBefore) return;
  recheck = setInterval(restoreAbortCheck, RECHECK_MS).unref();
}

function restoreAbortCheck(): void {
  if (recheck === undefined || isNearLimit()) return;
  clearInterval(recheck);
  recheck = undefined;
  setFlagsFromString(`--${ABORT_CHECK_FLAG}`);
}
