/**
 * Finds the strings that are not in use, with the CLOCK algorithm. A hand goes round all entries and marks them
 * UNUSED. A lookup clears the mark, in the store that updates the access clock anyway. A string that is still marked
 * in the next round is compressed. So this works under every eviction policy, and adds nothing to a lookup.
 */

import type { Database } from '../database.js';
import type { Keyspace } from '../keyspace.js';
import { KIND_MASK, Kind, UNUSED } from '../kinds.js';
import { expandString } from '../string-forms.js';
import { DICTIONARY_AT, READS_AT } from './compressed-strings.js';
import type { Converter } from './converter.js';
import { PlainStrings } from './plain-strings.js';

const ENTRIES_AT_ONCE = 512;

export interface SweepRules {
  /** What becomes of a plain string. */
  readonly compresses: 'none' | 'unused' | 'any' | 'forced';
  /** Whether a compressed string may keep its dictionary. */
  readonly allowsDictionary: boolean;
  /** Whether to decompress a string of this length. */
  expands?(bytes: number): boolean;
  /** See `Converter.compress`. */
  onLater?(finish: () => void): void;
}

export class Sweep {
  rounds = 0;
  /** The last round that found an unused string. */
  private foundInRound = 0;
  private index = 0;
  private entry = 1;

  constructor(
    private readonly keyspace: Keyspace,
    private readonly converter: Converter,
  ) {}

  /** Whether a whole round has found all plain strings in use. */
  get areAllInUse(): boolean {
    return this.rounds > this.foundInRound + 2;
  }

  /** The length of the strings left to try. It is infinite until `step` has counted them all. */
  plainBytes(): number {
    let bytes = 0;
    for (const db of this.keyspace.withSpares) {
      if (db.size === 0) continue;
      db.content.plain ??= new PlainStrings(db);
      bytes += db.content.plain.isComplete ? db.content.plain.bytes : Number.POSITIVE_INFINITY;
    }
    return bytes;
  }

  /** Moves the hand over some entries, and stops after the first conversion. */
  step(rules: SweepRules): void {
    const { databases, spares } = this.keyspace;
    const db = databases[this.index] ?? spares[this.index - databases.length];
    if (db === undefined) {
      this.endRound();
      return;
    }
    if (db.content.plain?.isComplete === false) {
      db.content.plain.countMore();
      return;
    }
    const { dict } = db;
    const end = Math.min(dict.entryTop, this.entry + ENTRIES_AT_ONCE);
    while (this.entry < end) {
      const e = this.entry++;
      const meta = dict.meta(e);
      const kind = meta & KIND_MASK;
      if (kind < Kind.StringRaw || kind > Kind.StringCompressed || !dict.isUsed(e)) continue;
      const isUnused = (meta & UNUSED) !== 0;
      if (!isUnused) dict.setMeta(e, meta | UNUSED);
      const hasConverted =
        kind === Kind.StringCompressed
          ? this.visitCompressed(db, e, isUnused, rules)
          : this.visitPlain(db, e, isUnused, rules);
      if (hasConverted) return;
    }
    if (this.entry < dict.entryTop) return;
    do this.index++;
    while (databases[this.index]?.size === 0);
    this.entry = 1;
  }

  private endRound(): void {
    this.index = 0;
    this.entry = 1;
    this.rounds++;
  }

  private visitPlain(
    db: Database,
    e: number,
    isUnused: boolean,
    { compresses, onLater }: SweepRules,
  ): boolean {
    if (compresses === 'none') return false;
    if (compresses === 'forced') {
      this.converter.force(db, e);
      return true;
    }
    if (!this.converter.isCandidate(db, e) || !(isUnused || compresses === 'any')) return false;
    this.converter.compress(db, e, onLater);
    if (isUnused) this.foundInRound = this.rounds;
    return true;
  }

  private visitCompressed(db: Database, e: number, isUnused: boolean, rules: SweepRules): boolean {
    // The usual case does not touch the block.
    if (isUnused && rules.allowsDictionary && rules.expands === undefined) return false;
    db.openStored(e);
    db.buf[db.off + READS_AT] = 0;
    const isStale = !rules.allowsDictionary && db.buf[db.off + DICTIONARY_AT] !== 0;
    const expands = rules.expands?.(db.stringLength(e)) ?? false;
    if (!expands && !isStale) return false;
    expandString(db, e);
    if (!expands) this.converter.force(db, e);
    return true;
  }
}
