/**
 * Releases large arrays through the garbage collector, which is the cheap way as long as they are
 * few.
 *
 * Detaching an ArrayBuffer (release.ts) frees it promptly, but has a permanent cost. V8 compiles
 * typed array accesses without a detach check until a thread first detaches a buffer. After that it
 * checks, and commands take about 6 % longer. So nothing is detached while the
 * collector can do the job. It cannot in two cases:
 *
 * - A lot of memory is freed. The collector frees it all at once, and the next minor GC waits for
 *   that.
 * - The memory is still referenced by something other than a scratch object (scratch.ts).
 *
 * A collection blocks a turn for 2 ms or more. The first detach deoptimizes compiled code, which
 * blocks the turns of a busy server for 10 ms.
 */
import { beginIncrementalCollection } from '../../platform/heap-gauge.js';
import { SEGMENT_BYTES } from './arena.js';
import type { BigArray } from './release.js';
import { abandon, clearScratch } from './scratch.js';

/** The maximum number of bytes left to the collector in one burst (a token bucket). */
export const ALLOWANCE_BYTES = 128 * 1024 * 1024;
/** The bytes added to the allowance with each `tick`. */
const BYTES_PER_TICK = 4 * 1024 * 1024;
/** Fewer bytes than this are not worth a collection. */
const COLLECTED_MIN_BYTES = 2 * 1024 * 1024;
/** The same for `leaveToCollector`, which many small values can call in steady use. */
const LEFT_MIN_BYTES = 8 * 1024 * 1024;
/** A collection is requested after this many ticks without a new array. */
const QUIET_TICKS = 5;
/**
 * A second one follows if a segment survives, since the first may have been in progress already.
 */
const SECOND_TRY_TICKS = 20;
/** Whatever still survives after this many ticks is detached. */
const LAST_TICKS = 35;

type Watched = WeakRef<ArrayBufferLike>;

/** Bytes passed to `leaveToCollector` since the last tick. */
let leftBytes = 0;

/**
 * Reports memory that is no longer referenced and that only the collector can free, such as WebAssembly
 * memories. An idle server would otherwise keep it indefinitely.
 */
export function leaveToCollector(bytes: number): void {
  leftBytes += bytes;
}

export class CollectorRelease {
  /** Once negative, it stays negative: the cost of detaching has been paid. */
  private allowance = ALLOWANCE_BYTES;
  private uncollectedBytes = 0;
  private quietTicks = 0;
  /** The largest buffers that were accepted, until they are collected. */
  private readonly watched = new Set<Watched>();
  private readonly freed = new FinalizationRegistry<Watched>((gone) => this.watched.delete(gone));

  constructor(private readonly collect: () => void = beginCollection) {}

  /** Offers an array to the collector. @returns false if the caller must release it instead */
  takes(array: BigArray): boolean {
    this.allowance -= array.byteLength;
    if (this.allowance < 0) return false;
    abandon(array);
    this.uncollectedBytes += array.byteLength;
    this.quietTicks = 0;
    if (array.byteLength >= SEGMENT_BYTES) {
      const watched = new WeakRef(array.buffer);
      this.watched.add(watched);
      this.freed.register(array.buffer, watched);
    }
    return true;
  }

  /** Starts a collection if at least this much waits for one. */
  collectAbove(bytes: number): void {
    this.takeLeft();
    if (this.uncollectedBytes < bytes) return;
    this.uncollectedBytes = 0;
    this.collect();
  }

  /** Must be called ten times a second. @param release receives what the collector did not free */
  tick(release: (array: BigArray) => void): void {
    if (this.allowance >= 0) {
      this.allowance = Math.min(this.allowance + BYTES_PER_TICK, ALLOWANCE_BYTES);
    }
    this.takeLeft();
    const ticks = ++this.quietTicks;
    if (ticks === QUIET_TICKS) this.collectAbove(COLLECTED_MIN_BYTES);
    else if (ticks === SECOND_TRY_TICKS && this.watched.size > 0) this.collect();
    else if (ticks === LAST_TICKS) this.releaseSurvivors(release);
  }

  private takeLeft(): void {
    if (leftBytes < LEFT_MIN_BYTES) return;
    this.uncollectedBytes += leftBytes;
    this.quietTicks = 0;
    leftBytes = 0;
  }

  private releaseSurvivors(release: (array: BigArray) => void): void {
    for (const watched of this.watched) {
      const buffer = watched.deref();
      if (buffer === undefined || buffer.byteLength === 0) continue;
      this.allowance = -1;
      release(new Uint8Array(buffer));
    }
    this.watched.clear();
  }
}

/** Starts a garbage collection, after dropping the stale references of scratch objects. */
export function beginCollection(): void {
  clearScratch();
  beginIncrementalCollection();
}
