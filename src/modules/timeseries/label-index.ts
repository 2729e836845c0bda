/**
 * An inverted index of the series of one database: label → entry numbers. It is one radix tree in
 * the database's arena, so it is counted and flushed with the keys. Strings are latin1.
 *
 *     term                → the number of its holders
 *     term, entry number  → that entry number
 *
 * No term is a prefix of another, so its holders follow it in the tree. A term is one of:
 *
 *     name's length, value's length, name, value
 *     HASHED, SHA-256 of a longer label
 *     ANY                                            held by each series that has a label
 */
import { createHash } from 'node:crypto';
import type { Arena } from '../../datastructs/memory/arena.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import { NOT_FOUND, Rax } from '../../datastructs/rax/rax.js';
import type { Work } from '../../datastructs/work.js';
import type { ValueIndex } from '../../keyspace/module/placed-value.js';
import { writeLatin1 } from '../../text/latin1.js';

export type Label = readonly [name: string, value: string];

export interface Labelled {
  readonly labels: readonly Label[];
}

export interface LabelFilter {
  readonly name: string;
  /** Undefined matches any value. */
  readonly values: ReadonlySet<string> | undefined;
  /** Whether a series must have such a label, or must not have it. */
  readonly isWanted: boolean;
}

export interface Candidates {
  /** Once `version` has changed, an entry may be free, or hold any value. */
  readonly entries: number[];
  /** The filters that remain to be tested. */
  readonly others: readonly LabelFilter[];
}

const PLAIN_MAX_BYTES = 200;
const HASHED = 254;
const ANY = 255;
const ENTRY_BYTES = 4;
/** Scratch space for a key of the tree. */
const KEY = Buffer.alloc(2 + PLAIN_MAX_BYTES + ENTRY_BYTES);

export class LabelIndex implements ValueIndex {
  /** Increases when an entry loses its labels. */
  version = 0;
  readonly rax: Rax;
  /** Those that running queries have not released yet. */
  private readonly inUse = new Set<Candidates>();

  constructor(
    arena: Arena,
    private readonly labelsAt: (e: number) => readonly Label[],
  ) {
    this.rax = new Rax(arena);
  }

  add(e: number, labels: readonly Label[]): void {
    if (labels.length > 0) this.addHolder(putTerm(), e);
    for (const label of labels) this.addHolder(putTerm(label), e);
  }

  remove(e: number, labels: readonly Label[]): void {
    if (labels.length === 0) return;
    this.version++;
    this.removeHolder(putTerm(), e);
    for (const label of labels) this.removeHolder(putTerm(label), e);
  }

  /** Whether an entry has a label; by default, any. */
  has(e: number, label?: Label): boolean {
    return this.rax.find(KEY, 0, KEY.writeInt32BE(e, putTerm(label))) !== NOT_FOUND;
  }

  /** Tests filters without decoding the labels. Each filter must have values. */
  passesAll(e: number, filters: readonly LabelFilter[]): boolean {
    for (const { name, values, isWanted } of filters) {
      let hasOne = false;
      for (const value of values!) hasOne ||= this.has(e, [name, value]);
      if (hasOne !== isWanted) return false;
    }
    return true;
  }

  renumbered(from: number, to: number): void {
    if (!this.has(from)) return;
    const labels = this.labelsAt(to);
    this.remove(from, labels);
    this.add(to, labels);
    for (const { entries } of this.inUse) entries.push(to);
  }

  *evacuate(count: number): Work {
    const at = new RaxIterator().attach(this.rax);
    at.first();
    for (let n = 1; at.valid; n++, at.next()) {
      this.rax.relocatePath(at.key, 0, at.len);
      if (n % count === 0) yield;
    }
  }

  /**
   * The series that pass the most selective filter. They are copied, because new labels could move
   * a series to a term that the caller has already read. Until `release`, each renumbered series is
   * appended to them.
   */
  candidates(filters: readonly LabelFilter[]): Candidates {
    let passed: LabelFilter | undefined;
    let best: (Label | undefined)[] = [undefined];
    let fewest = this.holders(putTerm());
    for (const filter of filters) {
      const { name, values, isWanted } = filter;
      if (!isWanted || values === undefined) continue;
      const labels = [...values].map((value): Label => [name, value]);
      const count = labels.reduce((sum, label) => sum + this.holders(putTerm(label)), 0);
      if (count <= fewest) [best, fewest, passed] = [labels, count, filter];
    }
    const entries: number[] = [];
    const at = new RaxIterator().attach(this.rax);
    for (const label of best) {
      for (let left = at.seek(KEY, 0, putTerm(label)) ? at.value : 0; left > 0; left--) {
        at.next();
        entries.push(at.value);
      }
    }
    const candidates = { entries, others: filters.filter((filter) => filter !== passed) };
    this.inUse.add(candidates);
    return candidates;
  }

  release(candidates: Candidates): void {
    this.inUse.delete(candidates);
  }

  // These take the length of the term in KEY.

  private holders(length: number): number {
    return Math.max(this.rax.find(KEY, 0, length), 0);
  }

  private addHolder(length: number, e: number): void {
    // A series can have the same label twice.
    if (this.rax.add(KEY, 0, KEY.writeInt32BE(e, length), e) === NOT_FOUND)
      this.rax.set(KEY, 0, length, this.holders(length) + 1);
  }

  private removeHolder(length: number, e: number): void {
    if (this.rax.remove(KEY, 0, KEY.writeInt32BE(e, length)) === NOT_FOUND) return;
    const left = this.holders(length) - 1;
    if (left > 0) this.rax.set(KEY, 0, length, left);
    else this.rax.remove(KEY, 0, length);
  }
}

/** Writes the term of a label to KEY, or ANY without one. @returns its length */
function putTerm(label?: Label): number {
  if (label === undefined) return KEY.writeUInt8(ANY);
  const [name, value] = label;
  if (name.length + value.length > PLAIN_MAX_BYTES) {
    const hash = createHash('sha256').update(`${name.length} `);
    KEY[0] = HASHED;
    return 1 + hash.update(name, 'latin1').update(value, 'latin1').digest().copy(KEY, 1);
  }
  KEY[0] = name.length;
  KEY[1] = value.length;
  writeLatin1(KEY, 2, name);
  writeLatin1(KEY, 2 + name.length, value);
  return 2 + name.length + value.length;
}

export function passes(labels: readonly Label[], { name, values, isWanted }: LabelFilter): boolean {
  return labels.some((label) => label[0] === name && (values?.has(label[1]) ?? true)) === isWanted;
}
