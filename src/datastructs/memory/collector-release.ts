/**
 * Leaves big arrays to the garbage collector, as long as they are few: the cheap way to give memory back.
 *
 * The other way (release.ts) is prompt, but has a price that stays. Until the first ArrayBuffer of a thread is
 * detached, V8 compiles each access to a typed array without a check for that. From then on it checks, and
 * all commands take an eighth longer on Node.js 20. So nothing is detached while the collector can do the
 * work. It can't do it for very much memory: it frees all in one go, and a small collection waits for that.
 * Nor for what somebody still refers to, unless that is a scratch object (scratch.ts).
 *
 * A collection holds a turn for 2 ms or more. But the first detached buffer makes V8 throw its compiled code
 * away, and that holds a busy server's turns for 10.
 */
import { beginIncrementalCollection } from '../../platform/heap-gauge.js';
import { SEGMENT_BYTES } from './arena.js';
import type { BigArray } from './release.js';
import { abandon, clearScratch } from './scratch.js';

/** So many bytes may be left to the collector at once, … */
export const ALLOWANCE_BYTES = 128 * 1024 * 1024;
/** … and so many more with each `tick`. */
const BYTES_PER_TICK = 4 * 1024 * 1024;
/** Fewer bytes than these are not worth a collection. */
const COLLECTED_MIN_BYTES = 2 * 1024 * 1024;
/** A collection is asked for when nothing has come for so many ticks, … */
const QUIET_TICKS = 5;
/** … a second one if a segment is still there: the first may have been under way already, … */
const SECOND_TRY_TICKS = 20;
/** … and what is there even now is released. */
const LAST_TICKS = 35;

type Watched = WeakRef<ArrayBufferLike>;

export class CollectorRelease {
  /** Below 0 it stays so: the price of detaching is paid. */
  private allowance = ALLOWANCE_BYTES;
  private uncollectedBytes = 0;
  private quietTicks = 0;
  /** The biggest buffers that it has taken, until they are freed. */
  private readonly watched = new Set<Watched>();
  private readonly freed = new FinalizationRegistry<Watched>((gone) => this.watched.delete(gone));

  constructor(private readonly collect: () => void = beginCollection) {}

  /** @returns false: the array has to be released */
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

  /** To be called ten times a second. @param release takes what the collector could not free */
  tick(release: (array: BigArray) => void): void {
    if (this.allowance >= 0) {
      this.allowance = Math.min(this.allowance + BYTES_PER_TICK, ALLOWANCE_BYTES);
    }
    const ticks = ++this.quietTicks;
    if (ticks === QUIET_TICKS && this.uncollectedBytes >= COLLECTED_MIN_BYTES) {
      this.uncollectedBytes = 0;
      this.collect();
    } else if (ticks === SECOND_TRY_TICKS && this.watched.size > 0) this.collect();
    else if (ticks === LAST_TICKS) this.releaseSurvivors(release);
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

/** Has V8 begin a collection that frees what only scratch objects refer to, too. */
export function beginCollection(): void {
  clearScratch();
  beginIncrementalCollection();
}
