/**
 * Keeps the garbage on V8's heap in proportion to `maxmemory`.
 *
 * On a busy server the young generation grows to 128 MiB, whatever
 * the size of the data. Its maximum is fixed at startup, but its growth can be stopped. The old
 * generation grows to four times its live size between two collections, and a full cache whose
 * values have heap objects fills that with evicted ones.
 *
 * Flags apply to the whole process, so only the program does this, not the library. It leaves
 * alone what the operator has set.
 */
import { setFlagsFromString } from 'node:v8';
import { IS_NODE } from '../platform/runtime.js';
import { generationSizes, nodeFlags } from '../platform/v8-heap.js';

/** The young generation stops growing at this share of `maxmemory`, but not below YOUNG_MIN_BYTES. */
const YOUNG_SHARE = 1 / 128;
const YOUNG_MIN_BYTES = 4 * 1024 * 1024;
/** The old one may grow by this share and these bytes, and by a share of the memory that is free. */
const GARBAGE_SHARE = 0.05;
const GARBAGE_BYTES = 12 * 1024 * 1024;
const FREE_SHARE = 0.5;
/** The growth is rounded down to one of these, so that the flag rarely changes. */
const PERCENTS: readonly number[] = [200, 100, 70, 50, 35, 25, 18, 13, 10, 7, 5];
/** The most that V8 chooses by itself. */
const DEFAULT_PERCENT = 300;

export const HEAP_GROWTH_PERIOD_MS = 100;

/** How much the old generation may grow between two collections; 0 leaves that to V8. */
export function growthPercent(oldBytes: number, limitBytes: number, usedBytes: number): number {
  const freeBytes = Math.max(limitBytes - usedBytes, 0);
  const bytes = GARBAGE_BYTES + GARBAGE_SHARE * (usedBytes + freeBytes) + FREE_SHARE * freeBytes;
  const percent = (100 * bytes) / oldBytes;
  if (percent >= DEFAULT_PERCENT) return 0;
  return PERCENTS.find((step) => step <= percent) ?? PERCENTS.at(-1)!;
}

/** @returns a function that must be called every HEAP_GROWTH_PERIOD_MS */
export function limitHeapGrowth(maxmemory: () => number, usedBytes: () => number): () => void {
  const setYoungFactor = flagSetter('semi-space-growth-factor', 2, /semi[-_]space/);
  const setOldPercent = flagSetter('heap-growing-percent', 0, /heap[-_]growing/);
  return () => {
    if (!IS_NODE) return;
    const limit = maxmemory();
    const { oldBytes, youngBytes } = limit > 0 ? generationSizes() : { oldBytes: 0, youngBytes: 0 };
    setYoungFactor(youngBytes >= Math.max(YOUNG_SHARE * limit, YOUNG_MIN_BYTES) ? 1 : 2);
    setOldPercent(limit > 0 ? growthPercent(oldBytes, limit, usedBytes()) : 0);
  };
}

/** @param related the flags with which an operator takes over */
function flagSetter(name: string, initial: number, related: RegExp): (value: number) => void {
  const isOperators = related.test(nodeFlags());
  let current = initial;
  return (value) => {
    if (isOperators || value === current) return;
    current = value;
    setFlagsFromString(`--${name}=${value}`);
  };
}
