/** The cursors of FT.AGGREGATE … WITHCURSOR: suspended pipelines that wait for FT.CURSOR READ. */
import { checkLimit } from '../limits.js';
import type { Pace } from '../pace.js';
import type { Definition } from '../schema.js';
import type { Rows } from './rows.js';

export interface Cursor {
  readonly definition: Definition;
  readonly rows: Rows;
  readonly pace: Pace;
  readonly idleMs: number;
  readonly bytes: number;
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

  /** Stores an idle cursor. @returns its id */
  put(cursor: Cursor, id = ++this.lastId): number {
    checkLimit('cursors of an index', this.countOf(cursor.definition) + 1);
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
