/**
 * Reserves room on V8's heap for objects that are about to be made, such as the values of a large
 * HTTP request or of its reply. V8 aborts the process when the heap is full, so the check comes
 * first. All servers of a process share the heap, and so the reservations.
 */
import { HeapMark, processHeap } from './heap-gauge.js';

/** Less is always granted, so that keys can be deleted from a full heap. */
export const UNCHECKED_BYTES = 1024 * 1024;

let reservedBytes = 0;

/**
 * When the heap can take this many bytes. `later` means that reservations are in the way.
 * @param mayCollect whether a full garbage collection is worth trying
 */
export function whenFits(bytes: number, mayCollect = true): 'now' | 'later' | 'never' {
  if (bytes <= UNCHECKED_BYTES) return 'now';
  const spareBytes = HeapMark.Exhausted * processHeap.limitBytes - bytes;
  const fits = () => processHeap.usedBytes + reservedBytes <= spareBytes;
  if (mayCollect && reservedBytes < spareBytes && !fits()) processHeap.measure();
  if (fits()) return 'now';
  return reservedBytes > 0 && spareBytes > 0 ? 'later' : 'never';
}

/** One owner's reservation. */
export class HeapRoom {
  private bytes = 0;
  /** Small additions are checked together. */
  private uncheckedBytes = 0;
  /** After a refusal, a long pipeline would cause a collection for each further reply. */
  private mayCollect = true;

  /** @returns false if the heap has no room; nothing is added then */
  add(bytes: number): boolean {
    const wanted = this.uncheckedBytes + bytes;
    if (whenFits(wanted, this.mayCollect) !== 'now') {
      this.mayCollect = false;
      return false;
    }
    this.uncheckedBytes = wanted <= UNCHECKED_BYTES ? wanted : 0;
    this.bytes += wanted - this.uncheckedBytes;
    reservedBytes += wanted - this.uncheckedBytes;
    return true;
  }

  release(): void {
    reservedBytes -= this.bytes;
    this.bytes = 0;
    this.mayCollect = true;
    this.uncheckedBytes = 0;
  }
}
