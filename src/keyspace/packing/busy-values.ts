/**
 * The values that stay open (packed-values.ts) because commands keep coming back to them. Their objects
 * are a cache: it has a cap, and does not count as used memory, so it never costs a key.
 *
 * A full cache admits nothing, and only the cron makes room. Replacing a value on each miss would
 * fill V8's old generation with garbage as soon as more keys are in use than fit.
 */
import type { OwnedObject } from '../object-table.js';

const MAX_BYTES = 32 * 1024 * 1024;
const HEAP_SHARE = 0.02;
const MAXMEMORY_BASE_BYTES = 4 * 1024 * 1024;
const MAXMEMORY_SHARE = 0.01;
/** A value is busy if it comes up for packing so many more times before another takes its slot. */
const RETURNS = 2;
const RETURN_BITS = 2;
const SLOTS = 32_768;
/**
 * Returns are counted for so many calls of `cron`. A value that is used less often would save less
 * than it costs V8 to promote and collect its objects.
 */
const WINDOW_CRONS = 10;
/** The share that each call of `cron` packs. Those that are still busy are admitted again. */
const AGED_SHARE = 0.01;

export interface ValueOwner {
  /** @param mayStay whether a busy value stays open */
  pack(e: number, mayStay?: boolean): void;
  /** Changes the memory that counts as used. */
  account(bytes: number): void;
}

interface BusyValue {
  readonly owner: ValueOwner;
  readonly e: number;
  /** The bytes that do not count as used. */
  readonly bytes: number;
}

export class BusyValues {
  bytes = 0;
  /** The oldest comes first. */
  readonly values = new Map<OwnedObject, BusyValue>();
  private maxBytes = 0;
  private crons = 0;
  /** The last entry number in each slot, and how often it has returned. */
  private seen: Int32Array | undefined = undefined;

  /** Called instead of packing a value. @returns whether it stays open */
  admit(owner: ValueOwner, e: number, object: OwnedObject): boolean {
    const bytes = object.accountedBytes;
    if (this.bytes + bytes > this.maxBytes) return false;
    this.seen ??= new Int32Array(SLOTS);
    const slot = e & (SLOTS - 1);
    const returns = this.seen[slot]! ^ (e << RETURN_BITS);
    if (returns !== RETURNS) {
      this.seen[slot] = (e << RETURN_BITS) | (returns >>> RETURN_BITS === 0 ? returns + 1 : 1);
      return false;
    }
    this.values.set(object, { owner, e, bytes });
    this.bytes += bytes;
    owner.account(-bytes);
    return true;
  }

  /** Makes an object count as used again. @returns its entry, or 0 if it was not busy */
  release(object: OwnedObject): number {
    const value = this.values.size > 0 ? this.values.get(object) : undefined;
    if (value === undefined) return 0;
    this.values.delete(object);
    this.bytes -= value.bytes;
    value.owner.account(value.bytes);
    return value.e;
  }

  /** @param maxmemory 0 for none */
  setLimits(maxmemory: number, heapLimitBytes: number): void {
    const bytes = maxmemory > 0 ? MAXMEMORY_BASE_BYTES + MAXMEMORY_SHARE * maxmemory : MAX_BYTES;
    this.maxBytes = Math.min(bytes, MAX_BYTES, HEAP_SHARE * heapLimitBytes);
  }

  /** Must be called ten times a second, unless the server is idle. */
  cron(): void {
    this.packOldest(AGED_SHARE);
    if (++this.crons % WINDOW_CRONS === 0) this.seen?.fill(0);
  }

  /** Call it only between commands. @returns whether there were any */
  packOldest(share: number): boolean {
    let left = share * this.values.size;
    if (left === 0) return false;
    for (const [object, { e, owner }] of this.values) {
      if (left-- <= 0) break;
      this.release(object);
      owner.pack(e);
    }
    return true;
  }

  /** Removes the values of discarded content. */
  forget(owner: ValueOwner): void {
    for (const [object, value] of this.values) if (value.owner === owner) this.release(object);
  }
}
