/**
 * A skip list with spans: the members of a big sorted set in order, beside the Dict that finds one
 * by name. Order is by score, then by the member's bytes.
 *
 *     level 2   head ─────────────────7─────────────────> ┐ ────3────> end
 *     level 1   head ────────5────────> ┐ ───────2──────> │ ────3────> end
 *     level 0   head ──3──> ┐ ────2───> │ ───────2──────> │ ────3────> end
 *     runs      [A B C] <─> [D E] <───> [F G] <─────────> [H I J]
 *
 * Every node is on level 0, every fourth one on level 1, too, and so on, as chance has it. A search
 * begins at the top and goes down where the next node is too far. Each link also knows how many members
 * it spans, so a rank is a sum, and the member of a rank is found like a score. (William Pugh's
 * structure; the spans are Redis's.)
 *
 * In Redis a node is one member, and each step of a search is a cache miss. Here the list is unrolled: a node
 * is a run of up to 41 members side by side (skiplist-runs.ts), with a tower of links (skiplist-towers.ts).
 * The towers of a million members take about a megabyte. A member takes 14 bytes if all came
 * in order, and about 20 if they came in none.
 *
 * A full run is split. One that has become small is joined to a neighbour with room for it.
 *
 * A position names a member until the list changes; 0 says "none".
 *
 * Hot: search, insert and remove allocate nothing; guarded by `npm run bench` (zadd, zpopmin).
 */
import { type Dict, PREFETCH_MAX } from '../dict.js';
import { Pages, pageOf } from './pages.js';
import { FIRST_RUN, RUN_MEMBERS, Runs } from './runs.js';
import { Tie, Towers } from './towers.js';

/** A run of fewer members is joined to another, if they have at most JOINED_MAX together. */
const FEW_MEMBERS = 10;
const JOINED_MAX = 30;
/** Of a list that is filled in order, towers included. */
const MEMBERS_PER_PAGE = 36;
/** The head's, and the first run. */
const FIRST_PAGES = 2;

const NO_BYTES = new Uint8Array(0);
/** What `prefetch` searches for, and what it finds. */
const PREFETCH_SCORES = new Float64Array(PREFETCH_MAX);
const PREFETCH_RUNS = new Int32Array(PREFETCH_MAX);
const PREFETCH_ENTRIES = new Int32Array(PREFETCH_MAX);
/** Counts the calls of `prefetch`: by that a list knows whether those arrays are still its own. */
let prefetches = 0;
/** Requests in a row that may have needed no search. */
const SKIPPED_MAX = 4;

export class SkipList {
  /** Members in the list. */
  size = 0;
  /** The position of the least member. */
  first = 0;

  private readonly pages: Pages;
  private readonly runs: Runs;
  private readonly towers: Towers;
  /** Its last `prefetch`, and the searches of that which no insert has used yet. */
  private prefetching = 0;
  private foundFrom = 0;
  private foundEnd = 0;

  /**
   * @param dict holds the members; its `meta` belongs to this list
   * @param seed for the towers' heights: not to be guessed by clients, who could make a list slow
   * @param members how many to make room for at first
   */
  constructor(
    private readonly dict: Dict,
    seed: number,
    members = 0,
  ) {
    this.pages = new Pages(FIRST_PAGES + Math.floor(members / MEMBERS_PER_PAGE));
    this.runs = new Runs(this.pages, dict);
    this.towers = new Towers(this.pages, this.runs, seed);
    this.towers.init();
    this.runs.init();
  }

  get bytes(): number {
    return this.pages.bytes;
  }

  // ---- positions

  /** That of the greatest member. */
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

  // ---- ranks, from 0

  /** How many members are before this one. */
  rank(position: number): number {
    const run = pageOf(position);
    return this.towers.rankOf(run) + position - this.runs.begin(run);
  }

  /** The position of a rank; 0 when there are not so many. */
  at(rank: number): number {
    if (rank < 0 || rank >= this.size) return 0;
    const run = this.towers.toRank(rank);
    return this.runs.begin(run) + rank - this.towers.passed;
  }

  /** How many members have a score less than (`orEqual`: or the same as) this one. */
  countScoresBelow(score: number, orEqual: boolean): number {
    const run = this.towers.toScore(score, orEqual ? Tie.Pass : Tie.Stop, NO_BYTES, 0, 0);
    return this.rankIn(run, this.runs.passScores(run, score, orEqual));
  }

  /** The same by member, for lists whose scores are all the same. */
  countMembersBelow(buf: Uint8Array, off: number, len: number, orEqual: boolean): number {
    const { runs } = this;
    const run = this.towers.toMember(buf, off, len);
    return this.rankIn(
      run,
      runs.passMembers(runs.begin(run), runs.end(run), buf, off, len, orEqual),
    );
  }

  // ---- changes

  /** Puts an entry of the dict, which is not in the list, in its place. */
  insert(score: number, entry: number): void {
    const { dict, runs, towers } = this;
    dict.locate(entry);
    const { buf, keyOff, keyLen } = dict;
    const run = this.knownRun(score) || towers.toScore(score, Tie.ByMember, buf, keyOff, keyLen);
    let position = runs.passScores(run, score, false);
    if (position < runs.end(run) && this.score(position) === score) {
      const end = runs.passScores(run, score, true);
      position = runs.passMembers(position, end, buf, keyOff, keyLen, false);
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

  /** Gives a member another score. */
  setScore(position: number, score: number): void {
    const { runs } = this;
    const run = pageOf(position);
    // At the ends of a run the score might cross a fence.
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

  /** Removes the `count` members from this rank on, which must be there. */
  removeRange(rank: number, count: number): void {
    if (count === 1 && (rank === 0 || rank === this.size - 1)) {
      this.remove(rank === 0 ? this.first : this.last);
      return;
    }
    for (let left = count; left > 0; ) {
      const position = this.at(rank);
      const some = Math.min(left, this.runs.end(pageOf(position)) - position);
      for (let i = 0; i < some; i++) this.dict.remove(this.entry(position + i));
      this.takeOut(position, some);
      left -= some;
    }
  }

  // ---- as a whole

  /**
   * The same list over a copy of its dict.
   * @param dict whose entries have the same numbers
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

  /** Its memory, for whoever throws the list away as a whole; it can't be used after that. */
  takeMemory(): Int32Array[] {
    return this.pages.takeMemory();
  }

  /**
   * Touches what changes of many members will touch, so that the cache misses overlap (see Dict.warm).
   * @param entries 0: a member that is not there
   * @param scores the score that each is going to have; NaN: not known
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

    // Members of the same score will be compared.
    let ties = 0;
    for (let i = 0; i < n; i++) {
      const position = runs.passScores(PREFETCH_RUNS[i]!, PREFETCH_SCORES[i]!, false);
      if (position < runs.end(PREFETCH_RUNS[i]!) && this.score(position) === PREFETCH_SCORES[i]) {
        PREFETCH_ENTRIES[ties++] = runs.entry(position);
      }
    }
    dict.prefetchKeys(PREFETCH_ENTRIES, ties);
  }

  /** The run of a score, if that is known without a search: the last, or what `prefetch` has found. Else 0. */
  private knownRun(score: number): number {
    const { runs } = this;
    if (this.size > 0 && score > this.score(runs.end(runs.last) - 1)) return runs.last;
    if (this.prefetching !== prefetches) return 0;
    const end = Math.min(this.foundEnd, this.foundFrom + SKIPPED_MAX);
    for (let i = this.foundFrom; i < end; i++) {
      if (PREFETCH_SCORES[i] !== score) continue;
      this.foundFrom = i + 1;
      return runs.encloses(PREFETCH_RUNS[i]!, score) ? PREFETCH_RUNS[i]! : 0;
    }
    return 0;
  }

  /** The rank of a position in the run that the towers have found. */
  private rankIn(run: number, position: number): number {
    return this.towers.passed + position - this.runs.begin(run);
  }

  /** @param position where room is needed. At an end of the list, more will be needed there. */
  private split(run: number, position: number): void {
    const isLast = position === this.last + 1;
    const kept = position === this.first ? 1 : isLast ? RUN_MEMBERS - 1 : RUN_MEMBERS >>> 1;
    this.runs.split(run, kept);
    this.towers.addBehind(run, this.size);
  }

  /** Takes members of one run out of the list. */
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
    const before = runs.before(run);
    const behind = runs.behind(run);
    // At the ends of the list, pops will soon have emptied it.
    if (count > 0 && (before === FIRST_RUN || behind === 0)) return;
    if (count === 0 || count + runs.count(before) <= JOINED_MAX) this.join(before);
    else if (count + runs.count(behind) <= JOINED_MAX) this.join(run);
  }

  /** Makes one of a run and the one behind it. */
  private join(run: number): void {
    this.towers.removeBehind(run);
    this.runs.join(run);
    this.first = this.runs.first;
    // The run that is gone may be among those that `prefetch` has found.
    this.foundEnd = 0;
  }
}
