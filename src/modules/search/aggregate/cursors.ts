/** The cursors of FT.AGGREGATE … WITHCURSOR: suspended pipelines that wait for FT.CURSOR READ. */
import { ReplyError } from '../../../resp/reply-error.js';
import type { Pace } from '../pace.js';
import type { Definition } from '../schema.js';
import type { Format, Value } from '../value.js';
import type { Row, Rows } from './rows.js';

export interface Cursor {
  readonly definition: Definition;
  readonly rows: Rows;
  readonly pace: Pace;
  readonly idleMs: number;
  readonly bytes: number;
  readonly format: Format;
  /** Present for WITHSORTKEYS. */
  readonly sortKey?: (row: Row) => Value;
  /** The total that the reply reports for a batch of this many rows. */
  total(rows: number): number;
  count: number;
  usedMs: number;
}

export class Cursors {
  private readonly idle = new Map<number, Cursor>();
  private lastId = 0;
  bytes = 0;

  get size(): number {
    return this.idle.size;
  }

  countOf(definition: Definition): number {
    return [...this.idle.values()].filter((cursor) => cursor.definition === definition).length;
  }

  /** @throws ReplyError unless the index can have `count` more cursors */
  checkCapacity(definition: Definition, count: number, limit: number): void {
    if (this.countOf(definition) + count > limit)
      throw new ReplyError(`Too many cursors of an index: the limit is ${limit}`);
  }

  /** Stores an idle cursor. @returns its id */
  put(cursor: Cursor, id = ++this.lastId): number {
    this.idle.set(id, cursor);
    this.bytes += cursor.bytes;
    return id;
  }

  /** Removes the cursor while it is being read, so that two clients cannot read it at once. */
  take(id: number, definition: Definition): Cursor | undefined {
    const cursor = this.idle.get(id);
    if (cursor?.definition !== definition) return undefined;
    this.idle.delete(id);
    this.bytes -= cursor.bytes;
    return cursor;
  }

  dropIf(test: (cursor: Cursor) => boolean): void {
    for (const [id, cursor] of this.idle) if (test(cursor)) this.take(id, cursor.definition);
  }
}
