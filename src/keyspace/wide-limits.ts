/**
 * The size limits of the wide kinds: collections that report `hashtable` or `skiplist`, as they
 * would in Redis, but are still stored as a listpack in their key's block.
 *
 * Even the smallest table costs a thousand bytes or more, mostly on the V8 heap. A listpack costs
 * almost nothing, but is searched linearly. The limits are the sizes up to which the search costs
 * about as much as hashing a long member and looking it up.
 */

export const WIDE_MAX_FIELDS = 64;
/** Lower, because setting a field's TTL moves the field within the listpack. */
export const WIDE_MAX_TIMED_FIELDS = 16;
export const WIDE_MAX_SET_MEMBERS = 16;
/** Lower than for sets, because a search by score parses the scores that it passes. */
export const WIDE_MAX_ZSET_MEMBERS = 8;
/** Growing or removing an element shifts all bytes after it. */
export const WIDE_MAX_BYTES = 4096;
