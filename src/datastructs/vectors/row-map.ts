/**
 * Assigns the rows 0 to `size` - 1 of a table to IDs. The last row takes the place of a deleted one, so the table
 * has no holes and can shrink, while the IDs that links and running searches hold stay valid.
 *
 * Both directions store `id ^ row`. Nothing is allocated or looked up as long as each ID equals its row.
 */
import { Rows } from './rows.js';

const PAGE_CELLS = 1 << 12;
const ENTRY_BYTES = 8;
const SPARSE_ENTRY_BYTES = 44;

export class RowMap {
  size = 0;
  private byId: Rows<Int32Array> | undefined = undefined;
  private byRow: Rows<Int32Array> | undefined = undefined;
  /** Replaces `byId`, and has the rows themselves. */
  private readonly sparse: Map<number, number> | undefined;

  /** @param isSparse whether few of all IDs will have a row */
  constructor(isSparse = false) {
    this.sparse = isSparse ? new Map() : undefined;
  }

  /** Charged per row from the start, so that a deletion never raises it. */
  get memoryBytes(): number {
    return this.size * (this.sparse === undefined ? ENTRY_BYTES : SPARSE_ENTRY_BYTES);
  }

  /** @param id must have a row */
  rowOf(id: number): number {
    if (this.sparse !== undefined) return this.sparse.get(id)!;
    return this.byId === undefined ? id : id ^ this.byId.get(id);
  }

  /** Gives the row `size` to an ID that has none. */
  add(id: number): void {
    this.assign(id, this.size);
    this.size++;
  }

  /** @returns the row that the ID had. The caller moves the row `size` there (`Rows.remove`). */
  delete(id: number): number {
    const row = this.rowOf(id);
    const last = this.size - 1;
    this.assign(last ^ (this.byRow?.get(last) ?? 0), row);
    this.size = last;
    this.sparse?.delete(id);
    this.byRow?.truncate(last);
    if (last === 0) this.byId = this.byRow = undefined;
    return row;
  }

  private assign(id: number, row: number): void {
    this.sparse?.set(id, row);
    if (id === row && this.byRow === undefined) return;
    this.byRow ??= new Rows(Int32Array, 1, PAGE_CELLS);
    this.byRow.set(row, id ^ row);
    if (this.sparse !== undefined) return;
    this.byId ??= new Rows(Int32Array, 1, PAGE_CELLS);
    this.byId.set(id, id ^ row);
  }
}
