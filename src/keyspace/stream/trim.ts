/**
 * Stream trimming (MAXLEN and MINID): removes the oldest entries. Redis: streamTrim.
 *
 * Whole macro nodes are removed first, which costs one removal per hundred entries. An exact trim
 * then marks entries as deleted in the first remaining node. An approximate trim (`~`) skips that
 * step, so it may leave more entries.
 */

import { Listpack } from '../../datastructs/listpack.js';
import { scratch } from '../../datastructs/memory/scratch.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import { updateFirstId } from './edges.js';
import { EntryCursor } from './entry-cursor.js';
import { changeCounts, DELETED, liveCount, readId } from './macro-node.js';
import { NodeStore } from './node-store.js';
import type { Stream } from './stream.js';
import { StreamId } from './stream-id.js';

/** The arguments of a trim. */
export interface TrimTarget {
  /** MAXLEN: the maximum number of entries to keep. Ignored if `minId` is set. */
  readonly maxLength: number;
  /** MINID: entries with a smaller ID are removed. */
  readonly minId: StreamId | undefined;
  /** Whether to remove only whole nodes. */
  readonly isApproximate: boolean;
  /** LIMIT: the maximum number of entries to remove, in whole nodes; 0 means no limit. */
  readonly limit: number;
}

/** @returns how many entries were removed */
export function trimStream(stream: Stream, target: TrimTarget): number {
  if (isReached(stream, target)) return 0;
  let deleted = 0;
  it.attach(stream.nodes);
  for (let ok = it.first(); ok; ok = it.next()) {
    if (isReached(stream, target)) break;
    node.open(stream, it.value, it.key, 0);
    const live = liveCount(lp);
    if (target.limit !== 0 && deleted + live > target.limit) break;
    if (!trimsWholeNode(stream, target, live)) {
      if (target.isApproximate) break;
      // All live entries may lie below MINID, if the node ends with a deleted one.
      const flags = entriesToTrim(stream, target, live);
      if (flags.length < live) {
        deleted += trimNode(stream, flags);
        break;
      }
    }
    stream.removeNode(it.value, it.key);
    stream.length -= live;
    deleted += live;
  }
  if (deleted > 0) updateFirstId(stream);
  return deleted;
}

/**
 * Trims entry by entry, optionally sparing those that a consumer group still needs. It stops at the
 * node where a plain trim would end, and is never approximate, because a Redis 8 replica must
 * remove exactly what its master removed.
 * @returns the IDs that were removed
 */
export function trimEach(
  stream: Stream,
  target: TrimTarget,
  spared: 'needed' | 'none',
): StreamId[] {
  const removed: StreamId[] = [];
  it.attach(stream.nodes);
  for (let ok = it.first(); ok && !isReached(stream, target); ok = it.next()) {
    node.open(stream, it.value, it.key, 0);
    const live = liveCount(lp);
    if (target.limit !== 0 && removed.length + live > target.limit) break;
    const isLast =
      !trimsWholeNode(stream, target, live) ||
      (spared === 'needed' && !stream.isReadByAll(lastIdOfNode()));
    const flags: number[] = [];
    cursor.attach(stream).begin(node.id, lastIdOfNode());
    while (cursor.next() && !isKept(stream, target, flags.length)) {
      if (spared === 'needed' && stream.isNeeded(cursor.id)) continue;
      flags.push(cursor.flagsAt);
      removed.push(new StreamId().copyFrom(cursor.id));
    }
    if (flags.length < live) trimNode(stream, flags);
    else {
      stream.removeNode(it.value, it.key);
      stream.length -= live;
    }
    if (isLast) break;
  }
  if (removed.length > 0) {
    stream.isLastIdKnownLive = false;
    updateFirstId(stream);
  }
  return removed;
}

function isReached(stream: Stream, { minId, maxLength }: TrimTarget): boolean {
  return minId === undefined && stream.length <= maxLength;
}

/** Whether the whole open node can be removed. */
function trimsWholeNode(stream: Stream, { minId, maxLength }: TrimTarget, live: number): boolean {
  if (minId === undefined) return stream.length - live >= maxLength;
  return lastIdOfNode().compare(minId) < 0;
}

/** The ID of the open node's last entry, deleted or not. */
function lastIdOfNode(): StreamId {
  lastId.setZero();
  let p = lp.last();
  const elements = lp.integer(p);
  if (elements === 0) return lastId;
  for (let i = 0; i < elements; i++) p = lp.prev(p);
  readId(lp, lp.next(p), node.id, lastId);
  return lastId;
}

/** Marks entries of the open node as deleted. @returns how many */
function trimNode(stream: Stream, flags: readonly number[]): number {
  // A flag keeps its size when it changes, so all positions stay as they are.
  for (const p of flags) lp.replaceByInteger(p, lp.integer(p) | DELETED);
  changeCounts(lp, -flags.length, flags.length);
  stream.length -= flags.length;
  return flags.length;
}

/** Positions of the flags of the entries to be marked, among the `live` of the stream's first node. */
function entriesToTrim(stream: Stream, target: TrimTarget, live: number): number[] {
  const flags: number[] = [];
  cursor.attach(stream).beginAll();
  while (flags.length < live && cursor.next() && !isKept(stream, target, flags.length))
    flags.push(cursor.flagsAt);
  return flags;
}

/** Whether the entry at the cursor is kept. @param going earlier entries about to be removed */
function isKept(stream: Stream, { minId, maxLength }: TrimTarget, going: number): boolean {
  return minId === undefined ? stream.length - going <= maxLength : cursor.id.compare(minId) >= 0;
}

// Scratch state; its content is meaningless between calls.
const it = scratch(new RaxIterator());
const node = new NodeStore();
const lp = scratch(new Listpack(node));
const cursor = scratch(new EntryCursor());
const lastId = new StreamId();
