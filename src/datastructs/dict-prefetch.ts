/**
 * A lookup costs one cache miss at each of the three levels of a dict. These misses depend on
 * each other, but not on those of another key. `prefetch` takes a batch of hashes and touches all
 * their buckets, then all entries, then all blocks, so that the processor overlaps the misses of
 * the whole batch. This matters more for pipelined throughput than the arithmetic does.
 */
import type { Dict } from './dict.js';
import { BLOCK, ENTRY_MASK, ENTRY_SHIFT, NEXT } from './dict-entries.js';
import { SEGMENT_MASK, SEGMENT_SHIFT } from './memory/arena.js';

/** The maximum `count` of these functions. */
export const PREFETCH_MAX = 4096;
/** A smaller collection fits in the CPU cache and needs no prefetching. */
export const PREFETCH_SIZE = 1 << 14;
/** The number of members prefetched ahead of consecutive pops. */
export const POPS_AHEAD = 32;
/** Scratch arrays for `prefetch`; their content is meaningless between calls. */
const PREFETCH_SCRATCH = new Int32Array(3 * PREFETCH_MAX + 1);
const PREFETCH_HASHES = new Int32Array(PREFETCH_MAX);
const AGAIN = PREFETCH_MAX;
const BLOCKS = 2 * PREFETCH_MAX;
const SUM = 3 * PREFETCH_MAX;
/** The offset of the second byte prefetched in a block, which may be in the next cache line. */
const LINE_REACH = 39;

/** Prefetches the buckets, entries and blocks of these hashes. */
export function prefetch(dict: Dict, hashes: Int32Array, count: number): void {
  const { entries, stride } = dict;
  const { bytes } = dict.arena;
  const scratch = PREFETCH_SCRATCH;
  if (dict.rehashAt >= 0) {
    for (let i = 0; i < count; i++) scratch[i] = dict.chain(hashes[i]!);
  } else {
    const { table, mask } = dict;
    for (let i = 0; i < count; i++) scratch[i] = table[hashes[i]! & mask]!;
  }
  // Follow all chains one entry per round, so that the misses of later entries overlap too.
  let sum = 0;
  let blocks = 0;
  let left = count;
  for (let round = 0; left > 0; round++) {
    // Only load in this loop: the shorter it is, the more loads the processor keeps in flight.
    for (let i = 0; i < left; i++) {
      const e = scratch[i]!;
      sum ^= entries[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * stride]!;
    }
    let again = 0;
    for (let i = 0; i < left; i++) {
      const e = scratch[i]!;
      if (e === 0) continue;
      const words = entries[e >>> ENTRY_SHIFT]!;
      const at = (e & ENTRY_MASK) * stride;
      const hash = round === 0 ? hashes[i]! : scratch[AGAIN + i]!;
      if (words[at] === hash) {
        scratch[BLOCKS + blocks++] = words[at + BLOCK]!;
      } else {
        scratch[again] = words[at + NEXT]!;
        scratch[AGAIN + again++] = hash;
      }
    }
    left = again;
  }
  if (dict.group !== undefined) blocks = 0;
  for (let i = 0; i < blocks; i++) {
    const block = scratch[BLOCKS + i]!;
    sum ^= bytes[block >>> SEGMENT_SHIFT]![(block & SEGMENT_MASK) << 3]!;
  }
  // A block with a key and a short value spans one or two cache lines.
  for (let i = 0; i < blocks; i++) {
    const block = scratch[BLOCKS + i]!;
    const segment = bytes[block >>> SEGMENT_SHIFT]!;
    const at = ((block & SEGMENT_MASK) << 3) + LINE_REACH;
    if (at < segment.length) sum ^= segment[at]!;
  }
  scratch[SUM] = sum & 0xffff; // keeps the loads from being optimized away
}

/** Like `prefetch`, for entries that are about to be removed. */
export function prefetchEntries(dict: Dict, numbers: Int32Array, count: number): void {
  for (let i = 0; i < count; i++) PREFETCH_HASHES[i] = dict.hashOf(numbers[i]!);
  prefetch(dict, PREFETCH_HASHES, count);
}

/** Prefetches the entries and blocks of keys that are about to be read. */
export function prefetchKeys(dict: Dict, numbers: Int32Array, count: number): void {
  const { bytes } = dict.arena;
  for (let i = 0; i < count; i++) PREFETCH_SCRATCH[i] = dict.blockOf(numbers[i]!);
  if (dict.group !== undefined) return;
  let sum = 0;
  for (let i = 0; i < count; i++) {
    const block = PREFETCH_SCRATCH[i]!;
    sum ^= bytes[block >>> SEGMENT_SHIFT]![(block & SEGMENT_MASK) << 3]!;
  }
  PREFETCH_SCRATCH[SUM] = sum; // keeps the loads from being optimized away
}

/** Like `prefetchKeys`, and also the last bytes of the values. */
export function prefetchValueEnds(dict: Dict, numbers: Int32Array, count: number): void {
  if (dict.group !== undefined) return;
  prefetchKeys(dict, numbers, count);
  const { bytes } = dict.arena;
  for (let i = 0; i < count; i++) {
    dict.locate(numbers[i]!);
    PREFETCH_SCRATCH[AGAIN + i] = dict.valOff + dict.valLen - 1;
  }
  let sum = 0;
  for (let i = 0; i < count; i++)
    sum ^= bytes[PREFETCH_SCRATCH[i]! >>> SEGMENT_SHIFT]![PREFETCH_SCRATCH[AGAIN + i]!]!;
  PREFETCH_SCRATCH[SUM] = sum;
}
