/**
 * Iterates over a range of a stream's entries, forwards or in reverse (Redis: streamIterator).
 *
 *     const cursor = new EntryCursor().attach(stream).begin(start, end);
 *     while (cursor.next()) {
 *       use(cursor.id);
 *       for (let i = 0; i < cursor.fields; i++) { cursor.readField(); … cursor.readValue(); … }
 *     }
 *
 * `readField` and `readValue` must be called alternately, and return their bytes in `lp.buf`,
 * `lp.off` and `lp.len`. The remaining fields of an entry may be left unread. The stream must not
 * change during iteration. Creating a cursor costs more than reading an entry, so hot paths reuse
 * one.
 */
import { Listpack } from '../../datastructs/listpack.js';
import type { HoldsValue } from '../../datastructs/memory/scratch.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import { DELETED, fieldCountAt, readId, SAME_FIELDS } from './macro-node.js';
import { NodeStore } from './node-store.js';
import type { Stream } from './stream.js';
import { ID_KEY_BYTES, StreamId } from './stream-id.js';

export class EntryCursor implements HoldsValue {
  /** The entry's ID. */
  readonly id = new StreamId();
  /** Number of its fields. */
  fields = 0;
  /** Position of its flags in its node. */
  flagsAt = 0;
  readonly lp: Listpack;

  private readonly node = new NodeStore();
  private readonly it = new RaxIterator();
  private readonly start = new StreamId();
  private readonly end = new StreamId();
  private isReverse = false;

  /** Whether a node is open. */
  private inNode = false;
  /** Whether `it` is already at the next node to open, rather than before it. */
  private isFresh = false;
  private flags = 0;
  private masterFields = 0;
  /** Positions in the node of the first master field, and of the next one to read. */
  private masterStart = 0;
  private masterAt = 0;
  /** Position of the entry's next element, or of the master entry's last before the first entry. */
  private at = 0;
  /** Fields and values of the entry that have not been read. */
  private unread = 0;
  /** Whether entries before `start` may still have to be skipped. */
  private isSeeking = false;
  /** In reverse iteration, the position of the previous entry's lp-count. */
  private before = 0;

  private stream: Stream = undefined!;

  constructor() {
    this.lp = new Listpack(this.node);
  }

  forgetValue(): void {
    this.stream = undefined!;
  }

  /** Attaches to a stream. `begin`, `beginReverse` or `find` must follow. */
  attach(stream: Stream): this {
    this.stream = stream;
    this.inNode = false;
    return this;
  }

  /** The block address of the open node. */
  get address(): number {
    return this.it.value;
  }

  /** The open node's key, 16 bytes. */
  get key(): Uint8Array {
    return this.it.key;
  }

  /** Starts a forward iteration over the inclusive range from `start` to `end`. */
  begin(start: StreamId, end: StreamId): this {
    this.reset(start, end);
    start.writeKey(scratch, 0);
    this.isFresh = this.it.seekLe(scratch, 0, ID_KEY_BYTES) || this.it.first();
    this.isSeeking = true;
    return this;
  }

  /** Starts a forward iteration over all entries, after the stream's `deletedPrefixBytes`. */
  beginAll(): this {
    this.reset(MIN_ID, MAX_ID);
    this.isSeeking = false;
    this.isFresh = this.it.first();
    if (this.openNode()) this.at += this.stream.deletedPrefixBytes;
    return this;
  }

  /** The bytes of the entries that precede the current one in its node. */
  get bytesBefore(): number {
    const { lp } = this;
    return lp.prev(this.flagsAt) - lp.skip(this.masterStart, this.masterFields);
  }

  /** Starts a reverse iteration over the inclusive range from `start` to `end`. */
  beginReverse(start: StreamId, end: StreamId): this {
    this.reset(start, end);
    this.isReverse = true;
    this.isSeeking = false;
    end.writeKey(scratch, 0);
    this.isFresh = this.it.seekLe(scratch, 0, ID_KEY_BYTES);
    return this;
  }

  /**
   * Moves to an entry, outside of an iteration. The entry that was found last and its successor
   * need no search.
   * @returns whether it exists
   */
  find(id: StreamId): boolean {
    if (this.inNode) {
      if (this.id.compare(id) === 0) this.readHead(this.flagsAt);
      else this.step();
      if (this.id.compare(id) === 0) return (this.flags & DELETED) === 0;
    }
    return this.begin(id, id).next();
  }

  /** Moves to the next entry. @returns whether there is one */
  next(): boolean {
    for (;;) {
      if (!this.inNode && !this.openNode()) return false;
      const more = this.isReverse ? this.stepBack() : this.step();
      if (!more) {
        this.inNode = false;
        continue;
      }
      if (this.isReverse ? this.id.compare(this.start) < 0 : this.id.compare(this.end) > 0) {
        this.inNode = false;
        this.it.valid = false;
        return false;
      }
      if (this.isReverse ? this.id.compare(this.end) > 0 : this.id.compare(this.start) < 0)
        continue;
      if ((this.flags & DELETED) === 0) return true;
    }
  }

  readField(): void {
    const { lp } = this;
    if ((this.flags & SAME_FIELDS) !== 0) {
      lp.read(this.masterAt);
      this.masterAt = lp.next(this.masterAt);
    } else this.readValue();
  }

  readValue(): void {
    const { lp } = this;
    lp.read(this.at);
    this.at = lp.next(this.at);
    this.unread--;
  }

  private reset(start: StreamId, end: StreamId): void {
    this.start.copyFrom(start);
    this.end.copyFrom(end);
    this.isReverse = false;
    this.inNode = false;
    this.it.attach(this.stream.nodes);
  }

  private openNode(): boolean {
    const { it, lp, node } = this;
    if (!this.isFresh && !(this.isReverse ? it.prev() : it.next())) return false;
    this.isFresh = false;
    node.open(this.stream, it.value, it.key, 0);
    const p = fieldCountAt(lp);
    this.masterFields = lp.integer(p);
    this.masterStart = lp.next(p);
    if (this.isReverse) {
      this.before = lp.last();
    } else {
      this.at = lp.skip(this.masterStart, this.masterFields);
      this.unread = 0;
    }
    this.inNode = true;
    return true;
  }

  /** Reads the next entry of the node. */
  private step(): boolean {
    let p = this.lp.skip(this.at, this.unread + 1); // the unread elements and lp-count
    if (this.isSeeking) {
      p = this.skipBelowStart(p);
      this.isSeeking = false;
    }
    if (p === 0) return false;
    this.readHead(p);
    return true;
  }

  /**
   * Skips entries before `start`, as far as that can be decided without bigint arithmetic.
   * @param from an entry's position
   * @returns the position of the first entry that was not skipped, or 0
   */
  private skipBelowStart(from: number): number {
    const { lp, node, start } = this;
    // Deltas as the entries store them. A comparison with NaN ends the loop.
    const wantedMs = start.msSince(node.id);
    const wantedSeq = start.seqSince(node.id);
    const leastSeq = -node.id.seq;
    let p = from;
    while (p !== 0) {
      const msAt = lp.next(p);
      const seqAt = lp.next(msAt);
      const ms = lp.integer(msAt);
      const seq = lp.integer(seqAt);
      const isBelow = ms < wantedMs || (ms === wantedMs && seq < wantedSeq);
      // A negative delta may stand for a large one, modulo 2^64.
      if (!isBelow || ms < 0 || seq < leastSeq) break;
      const same = (lp.integer(p) & SAME_FIELDS) !== 0;
      p = same
        ? lp.skip(seqAt, this.masterFields + 2)
        : lp.skip(seqAt, 2 * lp.integer(lp.next(seqAt)) + 3);
    }
    return p;
  }

  /** Reads the previous entry of the node. */
  private stepBack(): boolean {
    const { lp } = this;
    let p = this.before;
    const elements = lp.integer(p);
    if (elements === 0) return false; // the master entry
    for (let i = 0; i < elements; i++) p = lp.prev(p);
    this.before = lp.prev(p);
    this.readHead(p);
    return true;
  }

  /** Reads an entry's flags, ID and number of fields. */
  private readHead(p: number): void {
    const { lp, node } = this;
    this.flagsAt = p;
    this.flags = lp.integer(p);
    const msAt = lp.next(p);
    readId(lp, msAt, node.id, this.id);
    this.at = lp.next(lp.next(msAt));
    if ((this.flags & SAME_FIELDS) !== 0) {
      this.fields = this.masterFields;
      this.masterAt = this.masterStart;
      this.unread = this.fields;
    } else {
      this.fields = lp.integer(this.at);
      this.at = lp.next(this.at);
      this.unread = 2 * this.fields;
    }
  }
}

const MIN_ID = new StreamId();
const MAX_ID = StreamId.max();
const scratch = new Uint8Array(ID_KEY_BYTES);
