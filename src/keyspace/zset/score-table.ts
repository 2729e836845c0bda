/**
 * An unordered map from member to score, in which ZUNION and related commands aggregate their
 * inputs. Its dict then becomes the dict of the resulting sorted set.
 *
 *     dict entry  { …, meta } -> index of the score in `scores`
 */
import { Dict } from '../../datastructs/dict.js';
import type { Database } from '../database.js';
import { ZsetSkiplist } from './zset-skiplist.js';

export class ScoreTable {
  /** Length of the longest member, in bytes. */
  longest = 0;

  private readonly dict: Dict;
  private readonly scores: number[] = [];

  constructor(private readonly db: Database) {
    this.dict = Dict.ofCollection(db.arena, 0);
  }

  get size(): number {
    return this.dict.size;
  }

  /** @param known the member's hash, or 0 to have it computed */
  hash(buf: Uint8Array, off: number, len: number, known = 0): number {
    return known !== 0 ? known : this.db.hasher.hash(buf, off, len);
  }

  /** The index of the member's score, or -1 if the member does not exist. */
  find(buf: Uint8Array, off: number, len: number, hash = this.hash(buf, off, len)): number {
    const e = this.dict.find(buf, off, len, hash);
    return e === 0 ? -1 : this.dict.meta(e);
  }

  score(number: number): number {
    return this.scores[number]!;
  }

  setScore(number: number, score: number): void {
    this.scores[number] = score;
  }

  /** Adds a member that does not exist yet. */
  add(
    buf: Uint8Array,
    off: number,
    len: number,
    score: number,
    hash = this.hash(buf, off, len),
  ): void {
    const { dict, scores } = this;
    dict.insert(buf, off, len, hash, 0, scores.length);
    scores.push(score);
    if (len > this.longest) this.longest = len;
  }

  /** Converts the table to a sorted set. The table is unusable afterwards. */
  toZset(): ZsetSkiplist {
    return ZsetSkiplist.ofScores(this.dict, this.scores, this.db.hasher);
  }
}
