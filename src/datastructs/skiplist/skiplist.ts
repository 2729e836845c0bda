/**
 * An unrolled skip list with spans. It keeps the members of a large sorted set in order of score,
 * then of member bytes, while a Dict finds them by name.
 *
 *     level 2   head ─────────────────7─────────────────> ┐ ────3────> end
 *     level 1   head ────────5────────> ┐ ───────2──────> │ ────3────> end
 *     level 0   head ──3──> ┐ ────2───> │ ───────2──────> │ ────3────> end
 *     runs      [A B C] <─> [D E] <───> [F G] <─────────> [H I J]
 *
 * Every node is on level 0, and each reaches the next level with probability 1/4. A search starts
 * at the top level and descends whenever the next node would overshoot. Each link also stores its
 * span, the number of members that it skips. A rank is therefore a sum of spans, and a search by
 * rank works like a search by score. The skip list is William Pugh's; the spans are from Redis's
 * zskiplist (t_zset.c).
 *
 * In Redis a node holds one member, and each step of a search is a cache miss. Here a node is a run
 * of up to 41 contiguous members (runs.ts) with a tower of links (towers.ts). The towers of a
 * million members take about a megabyte. A member takes 14 bytes if the members were inserted in
 * order, and about 20 for random order.
 *
 * A full run is split, and a run that has become small is merged with a neighbour that has enough
 * free slots. A position identifies a member until the list changes; 0 means "none".
 *
 * Search, insertion and removal allocate nothing; guarded by `npm run bench` (zadd, zpopmin).
 */

import type { Dict } from '../dict.js';
import { PREFETCH_MAX, prefetchKeys } from '../dict-prefetch.js';
import type { TableMap } from '../memory/table-memory.js';
import type { RecordReader, RecordWriter } from '../record.js';
import { Pages, pageOf } from './pages.js';
import { FIRST_RUN, RUN_MEMBERS, Runs } from './runs.js';
import { Tie, Towers } from './towers.js';

/** A run with fewer members is merged with a neighbour, if the result has at most JOINED_MAX. */
const FEW_MEMBERS = 10;
const JOINED_MAX = 30;
/** The average for a list that is filled in order, counting the pages of towers. */
const MEMBERS_PER_PAGE = 36;
/** The head tower's page and the first run. */
const FIRST_PAGES = 2;

const NO_BYTES = new Uint8Array(0);
/** The inputs and results of the searches in `prefetch`. */
const PREFETCH_SCORES = new Float64Array(PREFETCH_MAX);
const PREFETCH_RUNS = new Int32Array(PREFETCH_MAX);
const PREFETCH_ENTRIES = new Int32Array(PREFETCH_MAX);
/**
 * Counts calls of `prefetch`, so that a list can tell whether those arrays still hold its results.
 */
let prefetches = 0;
/** How many prefetched results `knownRun` examines, since some requests need no search. */
const SKIPPED_MAX = 4;

export class SkipList {
  /** Members in the list. */
  size = 0;
  /** The position of the lowest member. */
  first = 0;

  private readonly pages: Pages;
  private readonly runs: Runs;
  private readonly towers: Towers;
  /** The number of this list's last `prefetch`, and the range of its results not yet used. */
  private prefetching = 0;
  private foundFrom = 0;
  private foundEnd = 0;

  /**
   * @param dict holds the members; this list owns its `meta`
   * @param seed for the tower heights; must be unpredictable, or clients could make the list slow
   * @param members the initial capacity
   * @param filled for `unpack`
   */
  constructor(
    private readonly dict: Dict,
    seed: number,
    members = 0,
    filled?: Pages,
  ) {
    this.pages = filled ?? Pages.create(dict, FIRST_PAGES + Math.floor(members / MEMBERS_PER_PAGE));
    this.runs = new Runs(this.pages, dict);
    this.towers = new Towers(this.pages, this.runs, seed);
    if (filled !== undefined) return;
    this.towers.init();
    this.runs.init();
  }

  get bytes(): number {
    return this.pages.bytes;
  }

  // ---- positions

  /** The position of the highest member. */
  get last(): number {
    return this.runs.lastOf(this.runs.last);
  }

  next(position: number): number {
    return this.runs.next(position);
  }

  prev(position: number): number {
    return this.runs.prev(position);
  }

  score(position: number): number {
    return this.pages.double(position);
  }

  /** The member's entry in the dict. */
  entry(position: number): number {
    return this.runs.entry(position);
  }

  positionOf(entry: number): number {
    return this.runs.positionOf(entry);
  }

  // ---- ranks (zero-based)

  /** The number of members before `position`. */
  rank(position: number): number {
    const run = pageOf(position);
    return this.towers.rankOf(run) + position - this.runs.begin(run);
  }

  /** The position of the member with this rank; 0 if the rank is out of range. */
  at(rank: number): number {
    if (rank < 0 || rank >= this.size) return 0;
    const run = this.towers.toRank(rank);
    return this.runs.begin(run) + rank - this.towers.passed;
  }

  /** Counts the members with a score less than `score` (or equal, if `orEqual`). */
  countScoresBelow(score: number, orEqual: boolean): number {
    const run = this.towers.toScore(score, orEqual ? Tie.Pass : Tie.Stop, NO_BYTES, 0, 0);
    return this.rankIn(run, this.runs.passScores(run, score, orEqual));
  }

  /** Like `countScoresBelow`, comparing member bytes. All scores should be equal. */
  countMembersBelow(buf: Uint8Array, off: number, len: number, orEqual: boolean): number {
    const { runs } = this;
    const run = this.towers.toMember(buf, off, len);
    return this.rankIn(
      run,
      runs.passMembers(runs.begin(run), runs.end(run), buf, off, len, orEqual),
    );
  }

  // ---- changes

  /** Inserts a dict entry that is not in the list yet. */
  insert(score: number, entry: number): void {
    const { dict, runs, towers } = this;
    dict.locate(entry);
    const { buf, keyOff, keyLen } = dict;
    let run = runs.last;
    let position = runs.end(run);
    // Members often arrive in order, by time or from another set, and then need no search.
    const isInside = this.size > 0 && !this.isBelow(position - 1, score, buf, keyOff, keyLen);
    // An RDB file has them in descending order.
    if (isInside && pageOf(this.first) === FIRST_RUN && score < this.score(this.first)) {
      run = FIRST_RUN;
      position = runs.begin(run);
    } else if (isInside) {
      run = this.knownRun(score) || towers.toScore(score, Tie.ByMember, buf, keyOff, keyLen);
      position = runs.passScores(run, score, false);
      if (position < runs.end(run) && this.score(position) === score) {
        const end = runs.passScores(run, score, true);
        position = runs.passMembers(position, end, buf, keyOff, keyLen, false);
      }
    }
    if (runs.count(run) === RUN_MEMBERS) {
      this.split(run, position);
      this.insert(score, entry);
      return;
    }
    runs.insert(run, position, score, entry);
    towers.count(run, 1);
    if (run === FIRST_RUN || run === pageOf(this.first)) this.first = runs.begin(run);
    this.size++;
  }

  /** Changes a member's score. */
  setScore(position: number, score: number): void {
    const { runs } = this;
    const run = pageOf(position);
    // Update in place only inside a run: at its ends the score might cross a fence.
    const isInside = position > runs.begin(run) && position + 1 < runs.end(run);
    if (isInside && this.score(position - 1) < score && score < this.score(position + 1)) {
      this.pages.setDouble(position, score);
      return;
    }
    const entry = runs.entry(position);
    this.takeOut(position, 1);
    this.insert(score, entry);
  }

  /** Removes a member from the list and from the dict. */
  remove(position: number): void {
    this.dict.remove(this.runs.entry(position));
    this.takeOut(position, 1);
  }

  /** Removes `count` members, which must exist, starting at `rank`. */
  removeRange(rank: number, count: number): void {
    if (count === 1 && (rank === 0 || rank === this.size - 1)) {
      this.remove(rank === 0 ? this.first : this.last);
      return;
    }
    for (let left = count; left > 0;) {
      const position = this.at(rank);
      const some = Math.min(left, this.runs.end(pageOf(position)) - position);
      for (let i = 0; i < some; i++) this.dict.remove(this.entry(position + i));
      this.takeOut(position, some);
      left -= some;
    }
  }

  // ---- whole-list operations

  /**
   * Copies the list.
   * @param dict a copy of the list's dict, with the same entry numbers
   */
  copy(dict: Dict): SkipList {
    const copy = new SkipList(dict, 0);
    copy.pages.copyFrom(this.pages);
    copy.towers.copyFrom(this.towers);
    copy.runs.last = this.runs.last;
    copy.size = this.size;
    copy.first = this.first;
    return copy;
  }

  /** Writes the fields of a small list. */
  pack(out: RecordWriter): void {
    this.pages.pack(out);
    this.towers.pack(out);
    out.int(this.runs.last);
    out.int(this.size);
    out.int(this.first);
  }

  static unpack(input: RecordReader, dict: Dict): SkipList {
    const list = new SkipList(dict, 0, 0, Pages.unpack(input, dict));
    list.towers.unpack(input);
    list.runs.last = input.int();
    list.size = input.int();
    list.first = input.int();
    return list;
  }

  /** Visits each table, and may replace it. */
  mapTables(map: TableMap): void {
    this.pages.mapTables(map);
  }

  /**
   * Prefetches the memory that a batch of updates will touch, so that the cache misses overlap (see
   * dict-prefetch.ts).
   * @param entries each member's dict entry, or 0 for a new member
   * @param scores each member's new score, or NaN if it is unknown
   * @param count at most PREFETCH_MAX
   */
  prefetch(entries: Int32Array, scores: Float64Array, count: number): void {
    const { dict, runs, towers } = this;
    let n = 0;
    for (let i = 0; i < count; i++) {
      if (entries[i] !== 0) PREFETCH_RUNS[n++] = pageOf(dict.meta(entries[i]!));
    }
    runs.prefetch(PREFETCH_RUNS, n);
    towers.prefetchAbove(PREFETCH_RUNS, n);

    n = 0;
    for (let i = 0; i < count; i++) if (!Number.isNaN(scores[i])) PREFETCH_SCORES[n++] = scores[i]!;
    towers.prefetch(PREFETCH_SCORES, n, PREFETCH_RUNS);
    runs.prefetch(PREFETCH_RUNS, n);
    this.prefetching = ++prefetches;
    this.foundFrom = 0;
    this.foundEnd = n;

    // Members with an equal score will be compared by their bytes, so prefetch those too.
    let ties = 0;
    for (let i = 0; i < n; i++) {
      const position = runs.passScores(PREFETCH_RUNS[i]!, PREFETCH_SCORES[i]!, false);
      if (position < runs.end(PREFETCH_RUNS[i]!) && this.score(position) === PREFETCH_SCORES[i]) {
        PREFETCH_ENTRIES[ties++] = runs.entry(position);
      }
    }
    prefetchKeys(dict, PREFETCH_ENTRIES, ties);
  }

  /** Like `prefetch`, for requests that only read the scores of these entries. */
  prefetchScores(entries: Int32Array, count: number): void {
    let n = 0;
    for (let i = 0; i < count; i++) {
      if (entries[i] !== 0) PREFETCH_ENTRIES[n++] = this.dict.meta(entries[i]!);
    }
    this.runs.prefetchPositions(PREFETCH_ENTRIES, n);
  }

  /** Whether the member at `position` sorts before this one. */
  private isBelow(
    position: number,
    score: number,
    buf: Uint8Array,
    off: number,
    len: number,
  ): boolean {
    const other = this.score(position);
    return other < score || (other === score && this.runs.order(position, buf, off, len) < 0);
  }

  /** The run for a score if `prefetch` has found it, otherwise 0. */
  private knownRun(score: number): number {
    const { runs } = this;
    if (this.prefetching !== prefetches) return 0;
    const end = Math.min(this.foundEnd, this.foundFrom + SKIPPED_MAX);
    for (let i = this.foundFrom; i < end; i++) {
      if (PREFETCH_SCORES[i] !== score) continue;
      this.foundFrom = i + 1;
      return runs.encloses(PREFETCH_RUNS[i]!, score) ? PREFETCH_RUNS[i]! : 0;
    }
    return 0;
  }

  /** The rank of a position in the run that the last tower search returned. */
  private rankIn(run: number, position: number): number {
    return this.towers.passed + position - this.runs.begin(run);
  }

  /**
   * Splits a full run. At an end of the list the split is uneven, because more insertions are
   * likely to follow there.
   * @param position the insertion point
   */
  private split(run: number, position: number): void {
    const isLast = position === this.last + 1;
    const kept = position === this.first ? 1 : isLast ? RUN_MEMBERS - 1 : RUN_MEMBERS >>> 1;
    this.runs.split(run, kept);
    this.towers.addAfter(run, this.size);
  }

  /** Removes members of one run from the list, but not from the dict. */
  private takeOut(position: number, count: number): void {
    const run = pageOf(position);
    const left = this.runs.remove(position, count);
    this.towers.count(run, -count);
    this.size -= count;
    if (left < FEW_MEMBERS && run !== FIRST_RUN) this.joinSmall(run);
    if (run === pageOf(this.first)) this.first = left > 0 ? this.runs.begin(run) : this.runs.first;
  }

  private joinSmall(run: number): void {
    const { runs } = this;
    const count = runs.count(run);
    const prevRun = runs.prevRun(run);
    const nextRun = runs.nextRun(run);
    // Leave a run at an end of the list alone: pops will soon empty it.
    if (count > 0 && (prevRun === FIRST_RUN || nextRun === 0)) return;
    if (count === 0 || count + runs.count(prevRun) <= JOINED_MAX) this.join(prevRun);
    else if (count + runs.count(nextRun) <= JOINED_MAX) this.join(run);
  }

  /** Merges a run with the next one. */
  private join(run: number): void {
    this.towers.removeAfter(run);
    this.runs.join(run);
    this.first = this.runs.first;
    // The freed run may be among the results of `prefetch`.
    this.foundEnd = 0;
  }
}
