/**
 * Leaves big arrays to the garbage collector, as long as they are few: the cheap way to give memory back.
 *
 * The other way (release.ts) is prompt, but has a price that stays. Until the first ArrayBuffer of a thread is
 * detached, V8 compiles each access to a typed array without a check for that. From then on it checks, and
 * all commands take an eighth longer on Node.js 20. So nothing is detached while the collector can do the
 * work. It can't do it for very much memory: it frees all in one go, and a small collection waits for that.
 */
import type { BigArray } from './release.js';

/** So many bytes may be left to the collector at once, … */
export const ALLOWANCE_BYTES = 128 * 1024 * 1024;
/** … and so many more with each `tick`. */
const BYTES_PER_TICK = 4 * 1024 * 1024;
/** Fewer bytes than these are not worth a collection. */
const COLLECTED_MIN_BYTES = 2 * 1024 * 1024;
/** A collection is asked for when nothing has come for so many ticks. */
const QUIET_TICKS = 5;
/** V8 begins a collection when buffers have grown by 64 MiB since the last one. */
const PRESSURE_BYTES = 65 * 1024 * 1024;

export class CollectorRelease {
  /** Below 0 it stays so: the price of detaching is paid. */
  private allowance = ALLOWANCE_BYTES;
  private uncollectedBytes = 0;
  private quietTicks = 0;

  constructor(private readonly collect: () => void = beginCollection) {}

  /** @returns false: it is too much, and the array has to be released */
  takes(array: BigArray): boolean {
    this.allowance -= array.byteLength;
    if (this.allowance < 0) return false;
    this.uncollectedBytes += array.byteLength;
    this.quietTicks = 0;
    return true;
  }

  /** To be called by the cron. */
  tick(): void {
    if (this.allowance >= 0) {
      this.allowance = Math.min(this.allowance + BYTES_PER_TICK, ALLOWANCE_BYTES);
    }
    if (this.uncollectedBytes < COLLECTED_MIN_BYTES || ++this.quietTicks < QUIET_TICKS) return;
    this.uncollectedBytes = 0;
    this.collect();
  }
}

/** Has V8 begin a collection, which it does in small steps. The buffer is never touched: it takes no memory. */
export function beginCollection(): void {
  try {
    Buffer.allocUnsafeSlow(PRESSURE_BYTES);
  } catch {
    // V8 has collected all it could before it gave up.
  }
}
