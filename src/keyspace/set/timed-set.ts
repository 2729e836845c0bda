/**
 * A view of a set with member TTLs, with the methods of a KeySet. HashFields does the storing.
 *
 * Members that expired before `now` are hidden. A view that changes the set must hide nothing.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Database } from '../database.js';
import { HashFields } from '../hash/hash-fields.js';
import type { HashTable } from '../hash/hash-table.js';

export class TimedSet {
  readonly fields = new HashFields();
  /** Unix ms; 0 hides nothing. */
  now = DOUBLE_FIELD;
  /** The current member's hash is never known. */
  readonly hash = 0;
  /** There is no listpack of only the members. */
  readonly isListpack = false;
  /** The number of hidden members, and their entries in ascending order. Computed on demand. */
  private hiddenCount: number | undefined = undefined;
  private hiddenEntries: Int32Array | undefined = undefined;

  attach(db: Database, e: number, now: number): this {
    this.fields.open(db, e);
    this.now = now;
    this.hiddenCount = undefined;
    this.hiddenEntries = undefined;
    return this;
  }

  get entry(): number {
    return this.fields.entry;
  }

  get kind(): number {
    return this.fields.kind;
  }

  get table(): HashTable | undefined {
    return this.fields.table;
  }

  get size(): number {
    return this.fields.count - this.hidden;
  }

  get buf(): Uint8Array {
    return this.fields.field;
  }

  get off(): number {
    return this.fields.fieldOff;
  }

  get len(): number {
    return this.fields.fieldLen;
  }

  /** The expiry time of the current member, or of the one last named, in Unix ms; 0 for none. */
  get expiresAt(): number {
    return this.fields.expiresAt;
  }

  expectLookups(count: number): void {
    this.fields.expectLookups(count);
  }

  has(bytes: Uint8Array, off: number, len: number, hash = 0): boolean {
    return this.fields.find(bytes, off, len, hash) && !this.fields.isExpired(this.now);
  }

  /** Whether an entry of the table is visible. */
  shows(f: number): boolean {
    this.fields.go(f);
    return !this.fields.isExpired(this.now);
  }

  rewind(): void {
    this.fields.rewind();
  }

  next(): boolean {
    while (this.fields.next()) if (!this.fields.isExpired(this.now)) return true;
    return false;
  }

  at(index: number): void {
    const { fields, hidden } = this;
    const { packed } = fields;
    // A listpack starts with its expired members.
    if (packed !== undefined) fields.go(packed.seek((hidden + index) * fields.stride));
    else fields.go(index + 1 + (hidden === 0 ? 0 : this.hiddenBefore(index)));
  }

  random(random: () => number): void {
    this.at(Math.floor(random() * this.size));
  }

  draw(random: () => number): void {
    this.random(random);
  }

  // ---- changes: call `commitChanges` afterwards

  expect(count: number): void {
    this.fields.expect(count);
  }

  /** Adds a member without a TTL. @returns false if it was a member already */
  add(bytes: Uint8Array, off: number, len: number, hash = 0): boolean {
    const { fields } = this;
    return !fields.find(bytes, off, len, hash) && fields.update(bytes, off, len, bytes, 0, 0, hash);
  }

  remove(bytes: Uint8Array, off: number, len: number, hash = 0): boolean {
    if (!this.fields.find(bytes, off, len, hash)) return false;
    this.fields.remove();
    return true;
  }

  /** Unlike a KeySet's, it ends an iteration. */
  removeCurrent(): void {
    this.fields.remove();
  }

  commitChanges(): void {
    this.fields.commitChanges();
  }

  private get hidden(): number {
    return this.now === 0 ? 0 : (this.hiddenCount ??= this.fields.countExpired(this.now));
  }

  /** The number of hidden entries before the visible one at `index`, by binary search. */
  private hiddenBefore(index: number): number {
    if (this.hiddenEntries === undefined) {
      this.hiddenEntries = new Int32Array(this.hidden);
      this.fields.collectExpired(this.now, this.hiddenEntries);
      this.hiddenEntries.sort();
    }
    let low = 0;
    for (let high = this.hidden; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.hiddenEntries[middle]! - middle <= index + 1) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
