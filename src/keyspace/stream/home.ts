/**
 * The arena that holds a stream's blocks, with usage counters. The stream and its consumer groups
 * share one StreamHome.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Arena } from '../../datastructs/memory/arena.js';

export class StreamHome {
  /** Bytes of the macro nodes, each rounded up to its size class. */
  nodeBytes = DOUBLE_FIELD;
  /** Pending entries of all groups. */
  pending = 0;
  /** Consumers of all groups. */
  consumers = 0;

  constructor(public arena: Arena) {
    this.nodeBytes = 0;
  }
}
