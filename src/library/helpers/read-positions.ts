/**
 * The positions of one stream reader, by the hashes of the streams' names (stream-readers.ts).
 *
 * A request and reply pattern reads a new name each time. So this is a set-associative cache in one typed
 * array, where a read leaves nothing for the garbage collector. Each set has its rows in order of last use:
 *
 *     hash, kind, ms, seqHigh, seqLow | hash, kind, … | 0, 0, …       a hash of 0 marks an unused row
 *
 * When a set is full, the table doubles if its budget allows. Otherwise the set forgets its last row. So a
 * table only ever loses a position to another of its own.
 */
import { StreamId } from '../../keyspace/stream/stream-id.js';

const KINDS = ['looks', 'waits', 'follows'] as const;
const ROW_LENGTH = 5;
const SET_ROWS = 32;
const SET_LENGTH = SET_ROWS * ROW_LENGTH;
/** The sets that the tables of one budget may have besides their first: 2.5 MiB. */
const MAX_SHARED_SETS = 2048;

export class Position {
  /** The highest ID that the reader may know. */
  readonly id = new StreamId();
  /** What the last read has shown of the client. */
  kind: (typeof KINDS)[number] = 'looks';
}

export class PositionBudget {
  freeSets = MAX_SHARED_SETS;
}

export class ReadPositions {
  private rows = new Float64Array(SET_LENGTH);

  constructor(private readonly budget: PositionBudget) {}

  private get sets(): number {
    return this.rows.length / SET_LENGTH;
  }

  /** Copies a position to `into`. @returns false if there is none; `into` then only looks, and is at 0-0 */
  get(hash: number, into: Position): boolean {
    const { rows } = this;
    const at = this.find(hash);
    if (rows[at] !== hash) {
      into.kind = 'looks';
      into.id.setZero();
      return false;
    }
    into.kind = KINDS[rows[at + 1]];
    into.id.setTime(rows[at + 2]);
    into.id.seqHigh = rows[at + 3];
    into.id.seqLow = rows[at + 4];
    return true;
  }

  /** @param hash a positive safe integer */
  set(hash: number, { id, kind }: Position): void {
    let at = this.find(hash);
    while (this.rows[at] !== hash && this.rows[at] !== 0 && this.grow()) at = this.find(hash);
    const { rows } = this;
    const first = this.startOfSet(hash);
    if (at > first) rows.copyWithin(first + ROW_LENGTH, first, at);
    rows[first] = hash;
    rows[first + 1] = KINDS.indexOf(kind);
    rows[first + 2] = id.ms;
    rows[first + 3] = id.seqHigh;
    rows[first + 4] = id.seqLow;
  }

  hashes(): Float64Array {
    return this.rows.filter((hash, at) => at % ROW_LENGTH === 0 && hash !== 0);
  }

  /** Returns the table's share to the budget. The table must not be used afterwards. */
  release(): void {
    this.budget.freeSets += this.sets - 1;
  }

  private startOfSet(hash: number): number {
    return (hash & (this.sets - 1)) * SET_LENGTH;
  }

  /** @returns the row with this hash, or else the first unused row of its set, or else the last */
  private find(hash: number): number {
    const { rows } = this;
    let at = this.startOfSet(hash);
    const last = at + SET_LENGTH - ROW_LENGTH;
    while (at < last && rows[at] !== hash && rows[at] !== 0) at += ROW_LENGTH;
    return at;
  }

  /** Splits each set in two. @returns false if the budget does not allow it */
  private grow(): boolean {
    const { budget, rows, sets } = this;
    if (budget.freeSets < sets) return false;
    budget.freeSets -= sets;
    this.rows = new Float64Array(2 * rows.length);
    for (let from = 0; from < rows.length; from += ROW_LENGTH) {
      if (rows[from] === 0) continue;
      const to = this.find(rows[from]);
      for (let i = 0; i < ROW_LENGTH; i++) this.rows[to + i] = rows[from + i];
    }
    return true;
  }
}
