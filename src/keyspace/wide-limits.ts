/**
 * The size limits of the wide kinds: collections that report `hashtable` or `skiplist`, as they
 * would in Redis, but are still stored as a listpack in their key's block.
 *
 * Even the smallest table costs 600 to 2,500 bytes, mostly on the V8 heap. A listpack costs almost
 * nothing, but is searched linearly. The limits are the sizes from which a table takes no more than
 * a tenth more memory than in Redis.
 */

export const WIDE_MAX_MEMBERS = 64;
/** Growing or removing an element shifts all bytes after it. */
export const WIDE_MAX_BYTES = 16 * 1024;
