/**
 * Decides when a hash or sorted set that has lost most of its members is rebuilt. Its dict entries and skip list
 * pages are reused, but only a rebuild frees them. That happens inside a command, so it is limited to about a
 * millisecond.
 */
import type { Dict } from '../datastructs/dict.js';
import { OWN_ARENA_MEMBERS } from './collection.js';
import type { OwnedObject } from './object-table.js';

const MAX_MEMBERS = OWN_ARENA_MEMBERS / 2;
const MAX_COPIED_BYTES = 1024 * 1024;
/** A dict that has only grown has at most 44 bytes of tables per member. */
const SPARSE_BYTES_PER_MEMBER = 80;
const IGNORED_BYTES = 2048;

/** The size at which a dict's members were too long to copy. They are measured again at half of it. */
const refusedSizes = new WeakMap<Dict, number>();

export function isWorthRebuilding(collection: OwnedObject, dict: Dict): boolean {
  const { size } = dict;
  if (size === 0 || size > MAX_MEMBERS) return false;
  if (dict.tableBytes <= IGNORED_BYTES + size * SPARSE_BYTES_PER_MEMBER) return false;
  if (2 * size > (refusedSizes.get(dict) ?? Infinity)) return false;
  if ((collection.ownArena?.usedBytes ?? collection.sharedBytes) <= MAX_COPIED_BYTES) return true;
  refusedSizes.set(dict, size);
  return false;
}
