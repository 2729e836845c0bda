/** Finds the first and last entries of a stream, and looks up or deletes a single entry. */
import { scratch } from '../../datastructs/memory/scratch.js';
import { EntryCursor } from './entry-cursor.js';
import type { Stream } from './stream.js';
import { StreamId } from './stream-id.js';

const MIN = new StreamId();
const MAX = StreamId.max();

// Scratch state; its content is meaningless between calls.
const cursor = scratch(new EntryCursor());
const lastEntry = new StreamId();

/** Stores the last entry's ID in `id` and returns it; 0-0 if the stream is empty. */
export function lastEntryId(stream: Stream, id: StreamId): StreamId {
  cursor.attach(stream).beginReverse(MIN, MAX);
  return cursor.next() ? id.copyFrom(cursor.id) : id.setZero();
}

/** Stores the first live entry's ID in `id` and returns it; the maximum ID if there is none. */
export function firstEntryId(stream: Stream, id: StreamId): StreamId {
  const firstNode = cursor.attach(stream).beginAll().address;
  if (!cursor.next()) return id.setMax();
  if (cursor.address === firstNode) stream.deletedPrefixBytes = cursor.bytesBefore;
  return id.copyFrom(cursor.id);
}

/** Recomputes the stream's cached `firstId`. */
export function updateFirstId(stream: Stream): void {
  if (stream.length === 0) stream.firstId.setZero();
  else firstEntryId(stream, stream.firstId);
}

/** Whether the stream has an entry with an ID greater than `id`. */
export function hasEntryAfter(stream: Stream, id: StreamId): boolean {
  if (stream.length === 0 || stream.lastId.compare(id) <= 0) return false;
  return stream.isLastIdKnownLive || lastEntryId(stream, lastEntry).compare(id) > 0;
}

/** Whether an entry with this ID is in the stream. */
export function hasEntry(stream: Stream, id: StreamId): boolean {
  return cursor.attach(stream).find(id);
}

/**
 * Marks an entry as deleted and updates `maxDeletedId`.
 * @returns whether the entry existed
 */
export function deleteEntry(stream: Stream, id: StreamId): boolean {
  if (!hasEntry(stream, id)) return false;
  if (id.compare(stream.lastId) === 0) stream.isLastIdKnownLive = false;
  stream.markDeleted(cursor.address, cursor.key, cursor.flagsAt);
  if (id.compare(stream.maxDeletedId) > 0) stream.maxDeletedId.copyFrom(id);
  return true;
}
