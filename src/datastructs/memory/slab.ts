/**
 * Where the segments of a big table come from: many to one large ArrayBuffer, a slab.
 *
 *     segments   [ 0 ]   [ 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 ]   [ 9 | 10 |        ]
 *     buffers     own     a slab                              a slab, partly in use
 *
 * With a buffer each, of some megabytes, freeing a table would hold the event loop up though a thread
 * does it (see release-thread.ts). What is smaller than 32 MiB a C library cuts from its heap. What
 * is freed there in a row it gives back to the system at once, hundreds of megabytes of a big table,
 * holding a lock meanwhile that all who allocate wait for. From 32 MiB on memory is a mapping of its
 * own, which is unmapped without that lock.
 *
 * What of a slab was never touched takes no memory, only addresses. A segment is not zeroed when it is
 * used again.
 */
import { SEGMENT_BYTES } from './arena.js';

/** A first segment of more bytes than this is not copied again. */
const COPIED_MAX_BYTES = 512 * 1024;

/** So many bytes take about a millisecond to clear. */
const CLEARED_MAX_BYTES = 1024 * 1024;

/**
 * A table of zeros. What comes from the C library's heap is cleared at once: 12 ms for 8 MiB.
 * A mapping of its own is cleared by the system, page by page as it is used, and goes back to it when freed.
 */
export function zeroWords(words: number): Int32Array<ArrayBuffer> {
  return words * 4 > CLEARED_MAX_BYTES ? newSlab(words) : new Int32Array(words);
}

function newSlab(words: number): Int32Array<ArrayBuffer> {
  return new Int32Array(new ArrayBuffer(Math.max(SEGMENT_BYTES, words * 4)), 0, words);
}

/**
 * A table's first segment with more words; the one given can't be used any more. While it is small it
 * is copied. Then it gets a buffer of its full size, and grows within that: so no copy takes long, and
 * no big old half is left behind.
 */
export function lengthened(
  first: Int32Array,
  words: number,
  fullWords: number,
): Int32Array<ArrayBuffer> {
  const buffer = first.buffer as ArrayBuffer;
  if (words * 4 <= buffer.byteLength) return new Int32Array(buffer, 0, words);
  const capacity = words * 4 > COPIED_MAX_BYTES ? fullWords : words;
  const longer = new Int32Array(new ArrayBuffer(capacity * 4), 0, words);
  longer.set(first);
  return longer;
}

/** The segment after this one, of so many words: next to it where there is room. */
export function segmentAfter(previous: Int32Array, words: number): Int32Array<ArrayBuffer> {
  const buffer = previous.buffer as ArrayBuffer;
  const end = previous.byteOffset + previous.byteLength;
  if (end + words * 4 <= buffer.byteLength) return new Int32Array(buffer, end, words);
  return newSlab(words);
}

/**
 * Whether a segment is the first of its buffer. Only then is the buffer given back with it, for those
 * behind it went before.
 */
export function beginsSlab(segment: Int32Array): boolean {
  return segment.byteOffset === 0;
}
