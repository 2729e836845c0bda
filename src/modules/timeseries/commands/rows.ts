/**
 * The result of a query: rows of a timestamp and its values. They are stored in fixed blocks, so
 * growing copies nothing. Column 0 holds the offset of the timestamp within its epoch (see
 * ../time.ts).
 */

import { firstReached } from '../../../datastructs/binary-search.js';
import { epochOf, offsetOf, type Time, timeOf } from '../time.js';
import { failure } from './arguments.js';

/** The limit on timestamps and values that one command may collect: 10 million samples. */
const MAX_NUMBERS = 20_000_000;
const BLOCK_SHIFT = 12;
const BLOCK_MASK = (1 << BLOCK_SHIFT) - 1;

/** Counts the numbers in all rows of one command. */
export class Budget {
  used = 0;

  /** Throws if this many more numbers would exceed the limit. */
  check(more: number): void {
    if (this.used + more > MAX_NUMBERS)
      throw failure(
        `the result has more than ${MAX_NUMBERS} numbers: use COUNT, a shorter range or longer buckets`,
      );
  }
}

type Epochs = { readonly row: number; readonly epoch: number }[];

/** Rows as plain data for another node, apart from their blocks. */
export interface PackedRows {
  readonly width: number;
  readonly size: number;
  readonly head: number[];
  readonly epochs: Epochs | undefined;
}

export class Rows {
  /** Most results are short, so the first block is a plain array. */
  private head: number[] = [];
  readonly blocks: Float64Array[] = [];
  private size = 0;
  /** The epoch of the last row. */
  private epoch = 0;
  /** The rows at which the epoch changes; undefined while all rows are in epoch 0. */
  private epochs: Epochs | undefined = undefined;

  /** @param width the numbers in a row, including the timestamp */
  constructor(
    readonly width: number,
    readonly budget: Budget,
  ) {}

  /** The caller appends the blocks. These rows are for reading, and are not charged to the budget. */
  static unpack({ epochs, head, size, width }: PackedRows, budget: Budget): Rows {
    const rows = new Rows(width, budget);
    rows.head = head;
    rows.size = size;
    rows.epochs = epochs;
    return rows;
  }

  pack(): PackedRows {
    const { epochs, head, size, width } = this;
    return { width, size, head, epochs };
  }

  get length(): number {
    return this.size / this.width;
  }

  /** Sets the epoch of the rows that are pushed next. */
  enter(epoch: number): void {
    if (epoch === this.epoch) return;
    this.epoch = epoch;
    this.epochs ??= [{ row: 0, epoch: 0 }];
    this.epochs.push({ row: this.length, epoch });
  }

  /** Begins a row. */
  pushTime(time: Time): void {
    this.enter(epochOf(time));
    this.push(offsetOf(time));
  }

  time(row: number): Time {
    const offset = this.get(row, 0);
    return this.epochs === undefined ? offset : timeOf(this.epochAt(row), offset);
  }

  private epochAt(row: number): number {
    const epochs = this.epochs!;
    return epochs[firstReached(epochs.length, (i) => epochs[i]!.row > row) - 1]!.epoch;
  }

  push(n: number): void {
    const at = this.size++;
    if ((at & BLOCK_MASK) === 0) {
      this.budget.check(1);
      if (at > 0) this.blocks.push(new Float64Array(BLOCK_MASK + 1));
    }
    this.budget.used++;
    if (at <= BLOCK_MASK) this.head.push(n);
    else this.blocks[(at >>> BLOCK_SHIFT) - 1]![at & BLOCK_MASK] = n;
  }

  get(row: number, column: number): number {
    const at = row * this.width + column;
    return at <= BLOCK_MASK
      ? this.head[at]!
      : this.blocks[(at >>> BLOCK_SHIFT) - 1]![at & BLOCK_MASK]!;
  }
}
