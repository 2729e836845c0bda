/**
 * The bottom level of the unrolled skip list: the members in order, in a doubly linked list of
 * runs. Each run is one page.
 *
 *     [ from, to, prev,   next,   tower | entries: · · C D E · | scores: · · 3 3 7 · ]
 *                                                                          from  to
 *
 * A member's position is the address of its score, so the page of a position identifies its run.
 *
 * `entry` is the member's entry number in the dict. That entry's `meta` points back to the member's
 * last known position. The run in it is always correct, but the member may have shifted within the
 * run.
 *
 * A run can have free slots at both ends. An insertion or removal shifts the members on the shorter
 * side, and a pop shifts none. The first run is never replaced, and is the only one that may be
 * empty.
 */
import type { Dict } from '../dict.js';
import { compareBytes } from '../memory/move-bytes.js';
import { PAGE_UNITS, type Pages, pageOf, SEGMENT_MASK, SEGMENT_SHIFT } from './pages.js';

/** The capacity of a run: the number of members that fit in a page. */
export const RUN_MEMBERS = 41;
/** The second page. Page 0 holds the first towers. */
export const FIRST_RUN = PAGE_UNITS;

/** Word offsets in a run's header. FROM and TO are slots, that is, unit offsets within the page. */
const FROM = 0;
const TO = 1;
const PREV = 2;
const NEXT = 3;
const TOWER = 4;
const FIRST_SLOT = PAGE_UNITS - RUN_MEMBERS;
/** A slot plus ENTRY is the word offset of its entry. The entries end where the scores begin. */
const ENTRY = 2 * FIRST_SLOT - PAGE_UNITS;
const LINE_WORDS = 16;
/** Receives the loads of `prefetch`, so that they are not optimized away. */
const LOADED = new Int32Array(1);

export class Runs {
  last = FIRST_RUN;
  /** The same array as `pages.words`. Hot paths read it directly, as V8's inlining is limited. */
  private readonly words: readonly Int32Array[];

  constructor(
    private readonly pages: Pages,
    private readonly dict: Dict,
  ) {
    this.words = pages.words;
  }

  /** Creates the first run, in the second page. */
  init(): void {
    this.make(0, 0);
  }

  // ---- runs

  /** The position of a run's first member. */
  begin(run: number): number {
    return run + this.words[run >>> SEGMENT_SHIFT]![((run & SEGMENT_MASK) << 1) + FROM]!;
  }

  /** The position of its last member, plus one. */
  end(run: number): number {
    return run + this.words[run >>> SEGMENT_SHIFT]![((run & SEGMENT_MASK) << 1) + TO]!;
  }

  count(run: number): number {
    return this.end(run) - this.begin(run);
  }

  /** The run before this one, or 0. */
  prevRun(run: number): number {
    return this.pages.word(run, PREV);
  }

  /** The run after this one, or 0. */
  nextRun(run: number): number {
    return this.pages.word(run, NEXT);
  }

  /** Whether `score` is strictly between a run's first and last scores. */
  encloses(run: number, score: number): boolean {
    const begin = this.begin(run);
    const last = this.end(run) - 1;
    return begin < last && this.pages.double(begin) < score && score < this.pages.double(last);
  }

  tower(run: number): number {
    return this.pages.word(run, TOWER);
  }

  setTower(run: number, tower: number): void {
    this.pages.setWord(run, TOWER, tower);
  }

  /** Prefetches all cache lines of these runs. */
  prefetch(runs: Int32Array, count: number): void {
    let sum = 0;
    for (let i = 0; i < count; i++) {
      const words = this.words[runs[i]! >>> SEGMENT_SHIFT]!;
      const base = (runs[i]! & SEGMENT_MASK) << 1;
      for (let at = 0; at < 2 * PAGE_UNITS; at += LINE_WORDS) sum ^= words[base + at]!;
    }
    LOADED[0] = sum;
  }

  /** Prefetches the header, entry and score of each position: three of a run's eight lines. */
  prefetchPositions(positions: Int32Array, count: number): void {
    let sum = 0;
    for (let i = 0; i < count; i++) {
      const words = this.words[positions[i]! >>> SEGMENT_SHIFT]!;
      const at = positions[i]! & SEGMENT_MASK;
      const page = at & -PAGE_UNITS;
      sum ^= words[2 * page]! ^ words[at + page + ENTRY]! ^ words[2 * at]!;
    }
    LOADED[0] = sum;
  }

  // ---- members

  entry(position: number): number {
    const at = position & SEGMENT_MASK;
    return this.words[position >>> SEGMENT_SHIFT]![at + (at & -PAGE_UNITS) + ENTRY]!;
  }

  /** The position of an entry, which must be in the list. */
  positionOf(entry: number): number {
    const known = this.dict.meta(entry);
    const run = pageOf(known);
    const words = this.words[run >>> SEGMENT_SHIFT]!;
    const base = (run & SEGMENT_MASK) << 1;
    const entries = base + ENTRY;
    const from = words[base + FROM]!;
    const to = words[base + TO]!;
    const last = known - run;
    if (last >= from && last < to && words[entries + last] === entry) return known;
    for (let slot = from; slot < to; slot++) {
      if (words[entries + slot] !== entry) continue;
      this.dict.setMeta(entry, run + slot);
      return run + slot;
    }
    throw new Error('skip list: an entry is missing from its run');
  }

  /** The position after this one, or 0. */
  next(position: number): number {
    const run = pageOf(position);
    return position + 1 < this.end(run) ? position + 1 : this.firstAfter(run);
  }

  /** The position before this one, or 0. */
  prev(position: number): number {
    const run = pageOf(position);
    return position > this.begin(run) ? position - 1 : this.lastOf(this.prevRun(run));
  }

  /** The position of the list's first member, or 0. */
  get first(): number {
    return this.count(FIRST_RUN) > 0 ? this.begin(FIRST_RUN) : this.firstAfter(FIRST_RUN);
  }

  /** The first position of the next run, or 0. */
  private firstAfter(run: number): number {
    const nextRun = this.nextRun(run);
    return nextRun === 0 ? 0 : this.begin(nextRun);
  }

  /** The last position of a run; 0 if the run is empty or `run` is 0. */
  lastOf(run: number): number {
    return run === 0 || this.count(run) === 0 ? 0 : this.end(run) - 1;
  }

  /** Compares the member at a position with these bytes: negative, 0 or positive. */
  order(position: number, buf: Uint8Array, off: number, len: number): number {
    const { dict } = this;
    dict.locate(this.entry(position));
    return compareBytes(dict.buf, dict.keyOff, dict.keyLen, buf, off, len);
  }

  /**
   * Skips the members of a run whose scores are less than `score` (or equal, if `orEqual`).
   * @returns the position after them, at most the run's end
   */
  passScores(run: number, score: number, orEqual: boolean): number {
    const doubles = this.pages.doubles[run >>> SEGMENT_SHIFT]!;
    const base = run & SEGMENT_MASK;
    const end = base + this.end(run) - run;
    let at = base + this.begin(run) - run;
    // A linear scan beats binary search here: the processor predicts the branch and loads ahead.
    while (at < end && doubles[at]! < score) at++;
    if (orEqual) while (at < end && doubles[at] === score) at++;
    return run + at - base;
  }

  /** Like `passScores`, comparing member bytes, between two positions of a run. */
  passMembers(
    from: number,
    end: number,
    buf: Uint8Array,
    off: number,
    len: number,
    orEqual: boolean,
  ): number {
    let low = from;
    let high = end;
    while (low < high) {
      const middle = low + ((high - low) >>> 1);
      const order = this.order(middle, buf, off, len);
      if (order < 0 || (orEqual && order === 0)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  // ---- changes

  /** Inserts an entry before `position`, which may be the run's end. The run must not be full. */
  insert(run: number, position: number, score: number, entry: number): void {
    const words = this.words[run >>> SEGMENT_SHIFT]!;
    const base = (run & SEGMENT_MASK) << 1;
    const from = words[base + FROM]!;
    const to = words[base + TO]!;
    let slot = position - run;
    if (run === FIRST_RUN && slot === FIRST_SLOT && slot < to) {
      // More members are likely to follow at the front, so give them all the free slots.
      const free = PAGE_UNITS - to;
      this.shift(run, from, to, free);
      slot += free - 1;
      words[base + FROM] = slot;
      words[base + TO] = PAGE_UNITS;
    } else if (to === PAGE_UNITS || (from > FIRST_SLOT && slot - from < to - slot)) {
      if (slot > from) this.shift(run, from, slot, -1);
      words[base + FROM] = from - 1;
      slot--;
    } else {
      if (slot < to) this.shift(run, slot, to, 1);
      words[base + TO] = to + 1;
    }
    this.put(run, slot, score, entry);
  }

  /**
   * Removes `count` members of one run, starting at `position`. They stay in the dict.
   * @returns the number of members left in the run
   */
  remove(position: number, count: number): number {
    const run = pageOf(position);
    const words = this.words[run >>> SEGMENT_SHIFT]!;
    const base = (run & SEGMENT_MASK) << 1;
    const from = words[base + FROM]!;
    const to = words[base + TO]!;
    const slot = position - run;
    if (slot - from < to - slot - count) {
      if (slot > from) this.shift(run, from, slot, count);
      words[base + FROM] = from + count;
    } else {
      if (slot + count < to) this.shift(run, slot + count, to, -count);
      words[base + TO] = to - count;
    }
    return to - from - count;
  }

  /** Moves all but the first `kept` members of a run to a new run after it. */
  split(run: number, kept: number): void {
    const other = this.make(run, this.nextRun(run));
    const end = this.begin(run) + kept;
    this.append(other, end, this.end(run));
    this.pages.setWord(run, TO, end - run);
  }

  /** Merges the next run into this one and frees it. */
  join(run: number): void {
    const { pages } = this;
    const other = this.nextRun(run);
    const from = pages.word(run, FROM);
    const count = this.count(run);
    if (from + count + this.count(other) > PAGE_UNITS) {
      this.shift(run, from, from + count, FIRST_SLOT - from);
      pages.setWord(run, FROM, FIRST_SLOT);
      pages.setWord(run, TO, FIRST_SLOT + count);
    }
    this.append(run, this.begin(other), this.end(other));
    this.chain(run, this.nextRun(other));
    pages.free(other);
  }

  /** Creates an empty run between two others, either of which may be 0. */
  private make(prevRun: number, nextRun: number): number {
    const { pages } = this;
    const run = pages.take();
    pages.setWord(run, FROM, FIRST_SLOT);
    pages.setWord(run, TO, FIRST_SLOT);
    this.chain(prevRun, run);
    this.chain(run, nextRun);
    return run;
  }

  private chain(prevRun: number, nextRun: number): void {
    if (prevRun !== 0) this.pages.setWord(prevRun, NEXT, nextRun);
    if (nextRun !== 0) this.pages.setWord(nextRun, PREV, prevRun);
    else this.last = prevRun;
  }

  /** Copies the members between two positions of another run to the end of this one. */
  private append(run: number, from: number, end: number): void {
    const { pages } = this;
    let slot = pages.word(run, TO);
    for (let p = from; p < end; p++) this.put(run, slot++, pages.double(p), this.entry(p));
    pages.setWord(run, TO, slot);
  }

  private put(run: number, slot: number, score: number, entry: number): void {
    this.pages.setDouble(run + slot, score);
    this.pages.setWord(run, slot + ENTRY, entry);
    this.dict.setMeta(entry, run + slot);
  }

  /** Shifts the members in slots [from, to) by `by` slots. */
  private shift(run: number, from: number, to: number, by: number): void {
    const doubles = this.pages.doubles[run >>> SEGMENT_SHIFT]!;
    const words = this.words[run >>> SEGMENT_SHIFT]!;
    const scores = run & SEGMENT_MASK;
    const entries = (scores << 1) + ENTRY;
    const step = by < 0 ? 1 : -1;
    for (let slot = by < 0 ? from : to - 1, left = to - from; left > 0; slot += step, left--) {
      doubles[scores + slot + by] = doubles[scores + slot]!;
      words[entries + slot + by] = words[entries + slot]!;
    }
  }
}
