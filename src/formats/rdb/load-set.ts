/** Loads sets that are stored member by member. */

import type { DetachedValue } from '../../keyspace/detached-value.js';
import { Kind } from '../../keyspace/kinds.js';
import { FreeSet } from '../../keyspace/set/free-set.js';
import { maxIntset } from '../../keyspace/set/set-value.js';
import type { RdbInput } from './input.js';
import { type LoadContext, PREALLOCATE_MAX } from './load-context.js';
import type { ValueLoader } from './value-loader.js';

export class SetLoader implements ValueLoader {
  /** Members left to read; -1 until the count has been read. */
  private left = -1;
  private expected = 0;
  private readonly set: FreeSet;

  constructor(private readonly context: LoadContext) {
    this.set = new FreeSet(context.db, Kind.SetIntset);
  }

  read(input: RdbInput): void {
    const { context, set } = this;
    const { db, first } = context;
    if (this.left < 0) {
      this.left = input.elements(1);
      // The cap on preallocation must not hide that the count exceeds an intset.
      this.expected = Math.min(this.left, Math.max(PREALLOCATE_MAX, maxIntset(db) + 1));
      set.expect(this.expected);
    }
    for (; this.left > 0; this.left--) {
      input.mark();
      input.string(first);
      if (!set.add(first.buf, first.off, first.len)) {
        throw input.fault('Duplicate set members detected');
      }
      // A count that suited an intset may be too large for a listpack.
      if (set.kind === Kind.SetListpack) set.expect(this.expected);
    }
  }

  finish(value: DetachedValue): void {
    this.set.moveTo(value);
  }

  drop(): void {
    this.set.dispose();
  }
}
