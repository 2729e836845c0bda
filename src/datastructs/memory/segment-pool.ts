/**
 * Empty segments on their way from one arena of a keyspace to another. Reusing one costs nothing, whereas a released
 * one stays resident until it is collected, and a new one faults in page by page. keyspace/defrag/compactor.ts sets
 * the limits.
 */
import { MAX_SEGMENTS, SEGMENT_BYTES } from './address.js';
import type { BigArray } from './release.js';

interface Spare {
  readonly bytes: Uint8Array;
  /** The length of its resident prefix. */
  readonly touchedBytes: number;
}

export class SegmentPool {
  /** Per arena. Tests lower it. */
  readonly maxSegments: number = MAX_SEGMENTS;
  /** The size of new segments, rounded up to a multiple of their first extent. Less makes compaction finer. */
  segmentBytes = SEGMENT_BYTES;
  /** The resident bytes of the spare segments, and their limit. */
  bytes = 0;
  limitBytes = 0;
  /** Called when an arena or a large value takes memory that it did not have. */
  onGrowth: (bytes: number) => void = () => {};
  private readonly spares: Spare[] = [];

  /** @returns false if the caller must release the segment */
  offer(spare: Spare): boolean {
    if (this.bytes + spare.touchedBytes > this.limitBytes) return false;
    this.spares.push(spare);
    this.bytes += spare.touchedBytes;
    return true;
  }

  take(minBytes = 0): Spare | undefined {
    const i = this.spares.findLastIndex(({ bytes }) => bytes.length >= minBytes);
    const [spare] = i < 0 ? [] : this.spares.splice(i, 1);
    this.bytes -= spare?.touchedBytes ?? 0;
    return spare;
  }

  /** Sets the limit. @param give receives the segments that exceed it */
  setLimit(bytes: number, give: (array: BigArray) => void): void {
    this.limitBytes = Math.max(bytes, 0);
    while (this.bytes > this.limitBytes) give(this.take()!.bytes);
  }
}
