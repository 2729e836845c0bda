/** Loads sets that are stored member by member. */

import type { DetachedValue } from '../../keyspace/detached-value.js';
import { Kind } from '../../keyspace/kinds.js';
import { DictSet } from '../../keyspace/set/dict-set.js';
import { FreeSet } from '../../keyspace/set/free-set.js';
import { maxIntset } from '../../keyspace/set/set-value.js';
import type { RdbInput } from './input.js';
import { type LoadContext, PREALLOCATE_MAX } from './load-context.js';
import type { ValueLoader } from './value-loader.js';

export class SetLoader implements ValueLoader {
  /** Members left to read; -1 until the count has been read. */
  private left = -1;
  /** Used if the count fits an intset. The encoding then adapts to the members. */
  private small: FreeSet | undefined = undefined;
  /** Used for a larger count. */
  private big: DictSet | undefined = undefined;

  constructor(private readonly context: LoadContext) {}

  read(input: RdbInput): void {
    if (this.left < 0) this.begin(input);
    const { big, context, small } = this;
    const { first } = context;
    for (; this.left > 0; this.left--) {
      input.mark();
      input.string(first);
      const { buf, off, len } = first;
      const isNew = big !== undefined ? big.add(buf, off, len, 0) : small!.add(buf, off, len);
      if (!isNew) throw input.fault('Duplicate set members detected');
    }
  }

  finish(value: DetachedValue): void {
    const { small } = this;
    const table = this.big ?? small!.table;
    if (table !== undefined) {
      if (table.size === 0) this.drop();
      if (table.size === 0) value.setNothing();
      else value.setObject(Kind.SetDict, table);
      return;
    }
    const { buf, off, len } = small!.bytes.range;
    if (small!.size === 0) value.setNothing();
    else value.setBytes(small!.kind, buf, off, len);
  }

  drop(): void {
    if (this.big !== undefined) this.context.db.discard(this.big.dispose());
    this.small?.dispose();
  }

  private begin(input: RdbInput): void {
    const { db } = this.context;
    const count = input.elements(1);
    if (count > maxIntset(db)) {
      this.big = DictSet.create(db.arena, db.hasher, Math.min(count, PREALLOCATE_MAX));
    } else this.small = new FreeSet(db, Kind.SetIntset);
    this.left = count;
  }
}
