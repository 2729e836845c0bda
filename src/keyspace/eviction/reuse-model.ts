/**
 * Learns how many hits to expect from a key, given its access count and its age (the ticks since its
 * last access).
 *
 * Keys are grouped into cells by the logarithms of both. A cell's hit rate is its accesses divided by
 * the time that keys spent in it. A key that is not accessed moves on to older cells, whose rates may
 * be higher, as in a loop. Its value is therefore the best ratio of expected hits to expected time in
 * memory, over all ages at which it could be evicted. Old observations fade, so the values follow
 * the workload.
 *
 * The idea of ranking by learned hit density is from LHD (Beckmann, Chen and Cidon, NSDI 2018).
 */

export const USES_MAX = 15;
export const AGE_MAX = 0xffff;

/** Observations fade by a factor of e in this many ticks. */
const MEMORY_TICKS = 1024;
const REFIT_TICKS = 16;
/** A cell without observations has the rate `PRIOR_RATE * uses / age`, which weighs as PRIOR_HITS hits. */
const PRIOR_RATE = 0.2;
const PRIOR_HITS = 8;

/** Two buckets per power of two: 1, 2, 3, 4-5, 6-7, 8-11 and so on. */
function bucketOf(n: number): number {
  const log = 31 - Math.clz32(n);
  return n < 2 ? 0 : 2 * log - 1 + ((n >>> (log - 1)) & 1);
}

function bucketStart(bucket: number): number {
  return ((3 - (bucket & 1)) << ((bucket + 1) >>> 1)) >>> 1;
}

const ROWS = bucketOf(USES_MAX) + 1;
const COLUMNS = bucketOf(AGE_MAX + 1) + 1;

/** @param uses from 1 to USES_MAX @param age from 0 to AGE_MAX */
export function cellOf(uses: number, age: number): number {
  return bucketOf(uses) * COLUMNS + bucketOf(age + 1);
}

export class ReuseModel {
  private readonly hits = new Float64Array(ROWS * COLUMNS);
  private readonly keyTicks = new Float64Array(ROWS * COLUMNS);
  private readonly values = new Float64Array(ROWS * COLUMNS);
  /** For a key that enters a cell of the row being fitted: the chance of a hit there, and its mean stay. */
  private readonly chances = new Float64Array(COLUMNS);
  private readonly stayTicks = new Float64Array(COLUMNS);
  private ticksSinceFade = 0;
  private isStale = true;

  get bytes(): number {
    return 3 * this.hits.byteLength + 2 * this.chances.byteLength;
  }

  addHit(cell: number): void {
    this.hits[cell]!++;
  }

  /** Records that `keys` keys spent the current tick in a cell. */
  addKeys(cell: number, keys: number): void {
    this.keyTicks[cell]! += keys;
  }

  endTick(): void {
    if (++this.ticksSinceFade < REFIT_TICKS) return;
    this.ticksSinceFade = 0;
    this.isStale = true;
    const kept = 1 - REFIT_TICKS / MEMORY_TICKS;
    for (let cell = 0; cell < this.hits.length; cell++) {
      this.hits[cell]! *= kept;
      this.keyTicks[cell]! *= kept;
    }
  }

  /** The value of a key in a cell. It is always above 0. */
  hitsPerTick(cell: number): number {
    if (this.isStale) for (let row = 0; row < ROWS; row++) this.fit(row);
    this.isStale = false;
    return this.values[cell]!;
  }

  private fit(row: number): void {
    const { chances, stayTicks } = this;
    for (let column = COLUMNS - 1; column >= 0; column--) {
      const cell = row * COLUMNS + column;
      const start = bucketStart(column);
      const width = bucketStart(column + 1) - start;
      const prior = (PRIOR_RATE * bucketStart(row)) / (start + width / 2);
      const rate = (this.hits[cell]! + PRIOR_HITS) / (this.keyTicks[cell]! + PRIOR_HITS / prior);
      chances[column] = -Math.expm1(-rate * width);
      stayTicks[column] = chances[column]! / rate;
      let hits = 0;
      let ticks = 0;
      let best = 0;
      for (let last = column; last < COLUMNS; last++) {
        ticks += (1 - hits) * stayTicks[last]!;
        hits += (1 - hits) * chances[last]!;
        best = Math.max(best, hits / ticks);
      }
      this.values[cell] = best;
    }
  }
}
