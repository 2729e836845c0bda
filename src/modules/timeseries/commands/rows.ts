/**
 * The result of a query: rows of a timestamp and its values. They are stored in fixed blocks, so
 * growing copies nothing.
 */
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

export class Rows {
  /** Most results are short, so the first block is a plain array. */
  private readonly head: number[] = [];
  private readonly blocks: Float64Array[] = [];
  private size = 0;

  /** @param width the numbers in a row, including the timestamp */
  constructor(
    readonly width: number,
    readonly budget: Budget,
  ) {}

  get length(): number {
    return this.size / this.width;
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
