/**
 * SCAN's cursor counts in reverse binary, incrementing the bucket index from its highest bit. A
 * bucket in a table of size 2^n holds the entries of those buckets in a table of size 2^(n+1) that
 * share its low n bits, and reverse counting visits those buckets consecutively. A cursor thus
 * stays valid when the table grows or shrinks between calls: every entry that exists for the whole
 * scan is returned at least once. Pieter Noordhuis designed this for Redis's dictScan.
 */
import type { Dict } from './dict.js';
import { PREFETCH_MAX, PREFETCH_SIZE, prefetchKeys } from './dict-prefetch.js';

/** The next entry of each chain that a scan is following. */
const CHAINS = new Int32Array(PREFETCH_MAX);

/**
 * Advances a SCAN. Each step adds the entries of the cursor's bucket to `found` (while rehashing,
 * those of the corresponding buckets in both tables).
 * @param steps from 1 to PREFETCH_MAX
 * @returns the next cursor, or 0 at the end
 */
export function scanBuckets(dict: Dict, cursor: number, found: number[], steps = 1): number {
  if (dict.size === 0) return 0;
  const { table, table1 } = dict;
  const isShrinking = dict.rehashAt >= 0 && table1.length < table.length;
  const small = isShrinking ? table1 : table;
  const large = isShrinking ? table : table1;
  const mask = small.length - 1;
  let v = cursor | 0;
  let chains = 0;
  let left = steps;
  do {
    const head = small[v & mask]!;
    CHAINS[chains] = head;
    chains += oneIfEntry(head);
    v = large.length === 0 ? nextCursor(v, mask) : scanExpansion(dict, large, v, mask, found);
  } while (v !== 0 && --left > 0);
  collect(dict, chains, found);
  return v;
}

/** The average number of entries that a step of `scanBuckets` finds. */
export function entriesPerStep(dict: Dict): number {
  return dict.size / Math.min(dict.table.length, dict.table1.length || dict.table.length);
}

/** Scans the buckets of the larger table that share the cursor's bits within `smallMask`. */
function scanExpansion(
  dict: Dict,
  large: Int32Array,
  cursor: number,
  smallMask: number,
  found: number[],
): number {
  const mask = large.length - 1;
  let v = cursor;
  do {
    for (let e = large[v & mask]!; e !== 0; e = dict.nextOf(e)) found.push(e);
    v = nextCursor(v, mask);
  } while (v > smallMask);
  return v;
}

/** Follows the first `count` CHAINS one entry per round, so that their cache misses overlap. */
function collect(dict: Dict, count: number, found: number[]): void {
  for (let left = count; left > 0;) {
    if (dict.size >= PREFETCH_SIZE) prefetchKeys(dict, CHAINS, left);
    let kept = 0;
    for (let i = 0; i < left; i++) {
      const e = CHAINS[i]!;
      const next = dict.nextOf(e);
      found.push(e);
      CHAINS[kept] = next;
      kept += oneIfEntry(next);
    }
    left = kept;
  }
}

/** Increments the cursor's bits within `mask`, carrying from the highest bit downwards. */
function nextCursor(v: number, mask: number): number {
  const zeros = ~v & mask;
  if (zeros === 0) return 0;
  const bit = 1 << (31 - Math.clz32(zeros));
  return (v & (bit - 1)) | bit;
}

/** 1 for an entry and 0 for none, without a branch that the processor would often mispredict. */
function oneIfEntry(e: number): number {
  return (0 - e) >>> 31;
}
