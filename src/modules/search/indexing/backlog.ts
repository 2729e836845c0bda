/**
 * Estimates how much time and memory it will take to index the queued keys, and says when that is too much.
 * The time is extrapolated from recent keys. The memory is taken to be the growth of the keyspace by the queued
 * writes, which is known without looking at their keys.
 */
import type { MemoryMeter } from '../../../datastructs/memory/memory-meter.js';

const MAX_US = 50_000;
const MAX_BYTES = 1024 * 1024;
/** The limit when less than `NEAR_BYTES` are left until `maxmemory`. */
const MAX_BYTES_NEAR_LIMIT = 64 * 1024;
const NEAR_BYTES = 8 * MAX_BYTES;
/** The time limit allows this many keys, so that a burst of writes to a large document indexes it once. */
const MIN_KEYS = 8;
/** An entry of the queue, apart from the characters of its key. */
const ENTRY_BYTES = 80;
const FIRST_KEY_US = 50;
/** The weight of the latest key in the moving average. */
const KEY_WEIGHT = 1 / 64;

export class Backlog {
  private bytes = 0;
  private keyUs = FIRST_KEY_US;
  private meterBytes = 0;

  constructor(
    private readonly queue: { readonly length: number },
    private readonly meter: MemoryMeter,
  ) {}

  get isFull(): boolean {
    const { length } = this.queue;
    if (length > MIN_KEYS && length * this.keyUs > MAX_US) return true;
    if (length === 0 || this.bytes <= MAX_BYTES_NEAR_LIMIT) return false;
    return this.bytes > MAX_BYTES || !this.meter.hasRoomFor(NEAR_BYTES);
  }

  /** The growth of memory since the last call. Call it after each change, also of keys without an index. */
  takeGrowth(): number {
    const grown = this.meter.usedBytes - this.meterBytes;
    this.meterBytes += grown;
    return Math.max(0, grown);
  }

  /** Call it before a key joins the queue. */
  noteKey(key: string): void {
    if (this.queue.length === 0) this.bytes = 0;
    this.bytes += ENTRY_BYTES + key.length;
  }

  noteWrite(grownBytes: number): void {
    this.bytes += grownBytes;
  }

  /** Call it after a key has left the queue. */
  noteIndexed(micros: number): void {
    this.bytes -= this.bytes / (this.queue.length + 1);
    this.keyUs += KEY_WEIGHT * (micros - this.keyUs);
  }
}
