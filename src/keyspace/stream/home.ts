/**
 * The arena that holds a stream's blocks, with usage counters. The stream and its consumer groups
 * share one StreamHome.
 *
 * Like other collections (see collection.ts), a stream starts in its database's arena and moves to
 * its own when freeing its blocks one by one would take too long. Its blocks are macro nodes of a
 * few kilobytes, PEL entries of 24 bytes, and radix tree nodes. The threshold for macro nodes is in
 * bytes, so that the move itself stays short; for the others it is a count.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import { OWN_ARENA_MEMBERS } from '../collection.js';

/** A stream with more bytes of macro nodes than this gets its own arena. */
export const OWN_ARENA_BYTES = 1024 * 1024;

export class StreamHome {
  /** Whether the stream has its own arena. */
  owned = false;
  /** Bytes of the macro nodes, each rounded up to its size class. */
  nodeBytes = DOUBLE_FIELD;
  /** Pending entries of all groups. */
  pending = 0;
  /** Consumers of all groups. */
  consumers = 0;

  constructor(public arena: Arena) {
    this.nodeBytes = 0;
  }

  /** Whether the stream has become too big to share an arena. */
  get needsOwnArena(): boolean {
    if (this.owned) return false;
    return this.nodeBytes > OWN_ARENA_BYTES || this.pending > OWN_ARENA_MEMBERS;
  }
}
