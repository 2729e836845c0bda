/**
 * The links of the skip list. Each run of members has a tower of links, with a random height.
 *
 *     [ run and height, up | fence, forward, span | fence, forward, span | … ]
 *                                   level 0                level 1
 *
 * `span` is the number of members from the start of this tower's run to the start of `forward`'s
 * run, or to the end of the list.
 *
 * `fence` is a separator score between `forward`'s run and the preceding run: no earlier score is
 * greater, and no later score is less. A search therefore reads no run on its way down, unless its
 * score equals a fence. A fence is set when a run is split, and stays valid under insertions and
 * removals.
 *
 * `up` is the nearest preceding tower that is taller. Following `up` reaches every link that spans
 * a run, so a member found through the dict is removed or ranked without a search.
 *
 * Tower 0 is the head. It belongs to the first run and is taller than all others. A `forward` of 0
 * means the end of the list, whose fence is infinity. Freed towers join one free list per height.
 */

import { PREFETCH_MAX, PREFETCH_SIZE } from '../dict-prefetch.js';
import type { RecordReader, RecordWriter } from '../record.js';
import { PAGE_UNITS, type Pages, pageOf, SEGMENT_MASK, SEGMENT_SHIFT } from './pages.js';
import { FIRST_RUN, type Runs } from './runs.js';

/** Sufficient, because 4^14 runs exceed the address space. */
const MAX_HEIGHT = 14;
const HEAD = 0;

/**
 * Word offsets in a tower. Runs are page-aligned, so the low bits of the address hold the height.
 */
const RUN_AND_HEIGHT = 0;
const UP = 1;
/** A link takes two units: the fence, then the words FORWARD and SPAN. */
const LINK_UNITS = 2;
const FORWARD = 2;
const SPAN = 3;

/**
 * A large list allocates towers from this many contiguous pages, because translating an address
 * costs the processor as much as loading from it.
 */
const PAGES_IN_A_ROW = 16;
/** Towers taller than this are few, and stay in the CPU cache. */
const COLD_LEVELS = 3;

/** What a search does at a fence that equals its score. */
export const Tie = { Stop: 0, Pass: 1, ByMember: 2 } as const;

/**
 * The result of `climb`, per level: the tower whose link spans the run, and the number of members
 * in that span before the run.
 */
const ABOVE = new Int32Array(MAX_HEIGHT + 1);
const PASSED = new Int32Array(MAX_HEIGHT + 1);

/** The unfinished searches of `prefetch`: their index, current link and level. */
const WALK_SEARCH = new Int32Array(PREFETCH_MAX);
const WALK_LINK = new Int32Array(PREFETCH_MAX + 1);
const WALK_LEVEL = new Int32Array(PREFETCH_MAX);

function linkOf(tower: number, level: number): number {
  return tower + 1 + LINK_UNITS * level;
}

export class Towers {
  /** The number of members before the run that the last search returned. */
  passed = 0;

  /** Levels in use. */
  private levels = 1;
  /** The range of free units from which new towers are allocated. */
  private spare = linkOf(HEAD, MAX_HEIGHT);
  private spareEnd = PAGE_UNITS;
  /** By height. Created when the first tower is freed. */
  private freed: Int32Array | undefined = undefined;
  /** State of the random number generator for heights. */
  private random: number;

  constructor(
    private readonly pages: Pages,
    private readonly runs: Runs,
    seed: number,
  ) {
    this.random = seed | 0 || 1;
  }

  /** Creates the head tower in the first page. */
  init(): void {
    this.pages.setWord(this.pages.take(), RUN_AND_HEIGHT, FIRST_RUN + MAX_HEIGHT + 1);
    this.setLink(linkOf(HEAD, 0), Infinity, 0, 0);
  }

  /** Copies the state of `other`, whose pages have already been copied. */
  copyFrom(other: Towers): void {
    this.levels = other.levels;
    this.spare = other.spare;
    this.spareEnd = other.spareEnd;
    this.freed = other.freed?.slice();
    this.random = other.random;
  }

  pack(out: RecordWriter): void {
    out.int(this.levels);
    out.int(this.spare);
    out.int(this.spareEnd);
    out.int(this.random);
    out.int(this.freed?.length ?? 0);
    if (this.freed !== undefined) for (const tower of this.freed) out.int(tower);
  }

  unpack(input: RecordReader): void {
    this.levels = input.int();
    this.spare = input.int();
    this.spareEnd = input.int();
    this.random = input.int();
    const heights = input.int();
    if (heights > 0) this.freed = new Int32Array(heights);
    for (let i = 0; i < heights; i++) this.freed![i] = input.int();
  }

  // ---- searches: each returns a run, and sets `passed`

  /**
   * Finds the run where a score belongs.
   * @param tie a Tie; with ByMember, `buf` holds the member's bytes
   */
  toScore(score: number, tie: number, buf: Uint8Array, off: number, len: number): number {
    const { pages } = this;
    let doubles = pages.doubles[0]!;
    let words = pages.words[0]!;
    let tower = HEAD;
    let passed = 0;
    // A tower that stopped the search by a tie also bounds the lower levels. Initially the bound is
    // the end of the list.
    let bound = 0;
    for (let level = this.levels - 1; level >= 0; level--) {
      for (;;) {
        const link = linkOf(tower & SEGMENT_MASK, level);
        const fence = doubles[link]!;
        if (!(fence <= score)) break;
        const next = words[2 * link + FORWARD]!;
        if (fence === score && (next === bound || !this.passes(next, score, tie, buf, off, len))) {
          bound = next;
          break;
        }
        passed += words[2 * link + SPAN]!;
        tower = next;
        doubles = pages.doubles[next >>> SEGMENT_SHIFT]!;
        words = pages.words[next >>> SEGMENT_SHIFT]!;
      }
    }
    this.passed = passed;
    return this.runOf(tower);
  }

  /** Finds the run where a member belongs, assuming that all scores are equal. */
  toMember(buf: Uint8Array, off: number, len: number): number {
    const { pages, runs } = this;
    let tower = HEAD;
    let bound = 0;
    this.passed = 0;
    for (let level = this.levels - 1; level >= 0; level--) {
      let next = this.forward(tower, level);
      while (next !== bound && runs.order(runs.begin(this.runOf(next)), buf, off, len) <= 0) {
        this.passed += pages.word(linkOf(tower, level), SPAN);
        tower = next;
        next = this.forward(tower, level);
      }
      bound = next;
    }
    return this.runOf(tower);
  }

  /** Finds the run that contains `rank`, which must be in range. */
  toRank(rank: number): number {
    let tower = HEAD;
    let passed = 0;
    for (let level = this.levels - 1; level >= 0; level--) {
      for (;;) {
        const behind = passed + this.pages.word(linkOf(tower, level), SPAN);
        if (behind > rank) break;
        passed = behind;
        tower = this.forward(tower, level);
      }
    }
    this.passed = passed;
    return this.runOf(tower);
  }

  /** The number of members before a run. */
  rankOf(run: number): number {
    this.climb(run);
    return PASSED[this.levels]!;
  }

  /**
   * Interleaves the searches for many scores, one tower at a time, so that their cache misses
   * overlap.
   * @param count at most PREFETCH_MAX
   * @param found receives the runs; if a score equals a fence, a nearby run
   */
  prefetch(scores: Float64Array, count: number, found: Int32Array): void {
    const { pages } = this;
    for (let i = 0; i < count; i++) {
      WALK_SEARCH[i] = i;
      WALK_LEVEL[i] = this.levels - 1;
      WALK_LINK[i] = linkOf(HEAD, this.levels - 1);
    }
    for (let left = count; left > 0;) {
      // Issue the loads of this round first: they are independent of each other.
      let sum = 0;
      for (let i = 0; i < left; i++) sum ^= pages.word(WALK_LINK[i]!, FORWARD);
      WALK_LINK[PREFETCH_MAX] = sum; // keeps the loads from being optimized away
      // Then advance each search, using the links that are now cached.
      let kept = 0;
      for (let i = 0; i < left; i++) {
        const search = WALK_SEARCH[i]!;
        const score = scores[search]!;
        let link = WALK_LINK[i]!;
        let level = WALK_LEVEL[i]!;
        while (level >= 0) {
          if (pages.double(link) < score) {
            link = linkOf(pages.word(link, FORWARD), level);
            if (level < COLD_LEVELS) break;
          } else {
            level--;
            link -= LINK_UNITS;
          }
        }
        if (level < 0) found[search] = this.runOf(link - linkOf(0, level));
        else {
          WALK_SEARCH[kept] = search;
          WALK_LINK[kept] = link;
          WALK_LEVEL[kept++] = level;
        }
      }
      left = kept;
    }
  }

  /** Prefetches the towers whose spans change when these runs do. Overwrites `runs`. */
  prefetchAbove(runs: Int32Array, count: number): void {
    for (let i = 0; i < count; i++) runs[i] = this.runs.tower(runs[i]!);
    for (let level = 0; level < COLD_LEVELS; level++) {
      for (let i = 0; i < count; i++) runs[i] = this.pages.word(runs[i]!, UP);
    }
  }

  // ---- changes

  /** Updates the spans after a run has gained `members` members, or lost them if negative. */
  count(run: number, members: number): void {
    const { levels, pages } = this;
    let tower = this.runs.tower(run);
    for (let level = 0; level < levels;) {
      const words = pages.words[tower >>> SEGMENT_SHIFT]!;
      const at = tower & SEGMENT_MASK;
      const top = Math.min(words[2 * at + RUN_AND_HEIGHT]! & (PAGE_UNITS - 1), levels);
      for (; level < top; level++) words[2 * linkOf(at, level) + SPAN]! += members;
      tower = words[2 * at + UP]!;
    }
  }

  /** After `run` was split, creates the tower of the new run. @param size the size of the list */
  addAfter(run: number, size: number): void {
    const { pages, runs } = this;
    const height = this.drawHeight();
    for (; this.levels < height; this.levels++) {
      this.setLink(linkOf(HEAD, this.levels), Infinity, 0, size);
    }
    this.climb(run);
    const added = runs.nextRun(run);
    const tower = this.take(height, size);
    runs.setTower(added, tower);
    pages.setWord(tower, RUN_AND_HEIGHT, added + height);
    pages.setWord(tower, UP, ABOVE[height]!);
    const fence = pages.double(runs.begin(added));
    for (let level = 0; level < height; level++) {
      const link = linkOf(ABOVE[level]!, level);
      const span = PASSED[level]! + runs.count(run);
      const rest = pages.word(link, SPAN) - span;
      this.setLink(linkOf(tower, level), pages.double(link), pages.word(link, FORWARD), rest);
      this.setLink(link, fence, tower, span);
      if (level + 1 < height) this.setUpPointers(tower, level, tower);
    }
  }

  /** Removes the tower of the next run, which is about to be merged into `run`. */
  removeAfter(run: number): void {
    const { pages } = this;
    this.climb(run);
    const tower = this.forward(ABOVE[0]!, 0);
    const height = this.heightOf(tower);
    for (let level = 0; level < height; level++) {
      const link = linkOf(ABOVE[level]!, level);
      const gone = linkOf(tower, level);
      const span = pages.word(link, SPAN) + pages.word(gone, SPAN);
      this.setLink(link, pages.double(gone), pages.word(gone, FORWARD), span);
      if (level + 1 < height) this.setUpPointers(tower, level, ABOVE[level + 1]!);
    }
    while (this.levels > 1 && this.forward(HEAD, this.levels - 1) === 0) this.levels--;
    this.freed ??= new Int32Array(MAX_HEIGHT + 1);
    pages.setWord(tower, UP, this.freed[height]!);
    this.freed[height] = tower;
  }

  // ---- towers

  private runOf(tower: number): number {
    return pageOf(this.pages.word(tower, RUN_AND_HEIGHT));
  }

  private heightOf(tower: number): number {
    return this.pages.word(tower, RUN_AND_HEIGHT) & (PAGE_UNITS - 1);
  }

  private forward(tower: number, level: number): number {
    return this.pages.word(linkOf(tower, level), FORWARD);
  }

  /** Whether a search advances to a tower whose fence equals its score. */
  private passes(
    tower: number,
    score: number,
    tie: number,
    buf: Uint8Array,
    off: number,
    len: number,
  ): boolean {
    if (tie !== Tie.ByMember) return tie === Tie.Pass;
    const first = this.runs.begin(this.runOf(tower));
    return this.pages.double(first) === score && this.runs.order(first, buf, off, len) <= 0;
  }

  /** Fills ABOVE and PASSED, up to one level above those in use, where the tower is the head. */
  private climb(run: number): void {
    const { pages } = this;
    let tower = this.runs.tower(run);
    let passed = 0;
    for (let level = 0; level <= this.levels; level++) {
      if (this.heightOf(tower) === level) {
        const up = pages.word(tower, UP);
        for (let t = up; t !== tower; t = this.forward(t, level - 1)) {
          passed += pages.word(linkOf(t, level - 1), SPAN);
        }
        tower = up;
      }
      ABOVE[level] = tower;
      PASSED[level] = passed;
    }
  }

  /** Sets `up` in the towers after `tower` on this level, until one is taller than the level. */
  private setUpPointers(tower: number, level: number, up: number): void {
    let next = this.forward(tower, level);
    for (; this.heightOf(next) === level + 1; next = this.forward(next, level)) {
      this.pages.setWord(next, UP, up);
    }
  }

  private setLink(link: number, fence: number, forward: number, span: number): void {
    const { pages } = this;
    pages.setDouble(link, fence);
    pages.setWord(link, FORWARD, forward);
    pages.setWord(link, SPAN, span);
  }

  /** Draws a geometrically distributed height: each further level has probability 1/4. */
  private drawHeight(): number {
    // Marsaglia's xorshift; each pair of leading zero bits adds a level.
    let x = this.random;
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    this.random = x;
    return Math.min(1 + (Math.clz32(x) >>> 1), MAX_HEIGHT);
  }

  private take(height: number, size: number): number {
    const freed = this.freed?.[height] ?? 0;
    if (freed !== 0) {
      this.freed![height] = this.pages.word(freed, UP);
      return freed;
    }
    const units = linkOf(0, height);
    if (this.spare + units > this.spareEnd) {
      const count = size < PREFETCH_SIZE ? 1 : PAGES_IN_A_ROW;
      this.spare = this.pages.allocFresh(count);
      this.spareEnd = this.spare + count * PAGE_UNITS;
    }
    this.spare += units;
    return this.spare - units;
  }
}
