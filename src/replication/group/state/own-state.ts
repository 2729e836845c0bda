/**
 * What one member knows of itself: its promise, its position, and whether it is intact. The rules are
 * those of docs/group-design.md. This file has a member's part in them, and term-rules.ts the master's.
 *
 * A member takes a term into its position only when its data has reached the offset that the master
 * named at admission. Until then it acknowledges nothing.
 */
import type { Mark, Saved } from '../../../formats/group-file.js';
import { type GroupRecord, idsDiffer } from '../../../formats/group-record.js';
import { invariant } from '../../../platform/invariant.js';
import { isAhead, type Position, type Report, ZERO } from './position.js';

/** Where the data comes from. */
export type Lineage =
  /** It has been in no term of this group. Its record from another group is kept, in case the name is a typing error. */
  | { readonly kind: 'outside'; readonly record?: GroupRecord | undefined }
  /** It has diverged, or is being replaced. */
  | { readonly kind: 'unknown' }
  | { readonly kind: 'term'; readonly term: number };

export interface OwnStateParts {
  /** Makes the state durable. @returns false if that has failed, which may leave either state */
  save(state: Saved): boolean;
  /** The replication offset of the data. */
  offset(): number;
  hasKeys(): boolean;
}

/** The position that a sync leads to, and whether the member is intact there. */
export interface Goal {
  readonly position: Position;
  readonly isIntact: boolean;
}

export class OwnState implements Report, Saved {
  promise: number;
  id: string | undefined;
  mark: Mark | undefined;
  isIntact = false;
  lineage: Lineage = { kind: 'outside' };
  /** Set while the stream of a sync has yet to reach it. */
  goal: Goal | undefined = undefined;
  /** False while group.conf may have another mark than `mark`. */
  private isMarkSaved = true;

  constructor(
    private readonly parts: OwnStateParts,
    saved: Saved | undefined,
  ) {
    this.promise = saved?.promise ?? 0;
    this.id = saved?.id;
    this.mark = saved?.mark;
  }

  get isBlank(): boolean {
    return this.promise === 0;
  }

  get hasKeys(): boolean {
    return this.parts.hasKeys();
  }

  get position(): Position | undefined {
    const { lineage } = this;
    if (lineage.kind === 'term') return { term: lineage.term, offset: this.parts.offset() };
    return lineage.kind === 'outside' || this.isBlank || !this.hasKeys ? ZERO : undefined;
  }

  /** Rule 8: only a member that has never been in a term may follow a server outside the group. */
  get isNew(): boolean {
    return this.isBlank && this.position === ZERO;
  }

  /** Its data has been loaded, or has come from before a CONFIG SET. @param position undefined if it has diverged */
  place(position: Position | undefined, id: string | undefined): void {
    invariant(!idsDiffer(this.id, id), "a position is taken only from this group's records");
    this.id ??= id;
    this.lineage = position ? { kind: 'term', term: position.term } : { kind: 'unknown' };
  }

  /** Rule 10, at the start: the mark makes it intact, or is void. @param file which one has been loaded */
  trustMark(file: Mark['file']): void {
    const { lineage, mark } = this;
    this.isIntact =
      mark?.file === file && lineage.kind === 'term' && !isAhead(mark.position, this.position);
    if (!this.isIntact) this.setMark(undefined);
  }

  /** @returns whether group.conf now has this mark, or none */
  setMark(mark: Mark | undefined): boolean {
    invariant(mark === undefined || this.isIntact, 'only an intact member writes the mark');
    this.isMarkSaved &&= mark === this.mark;
    this.mark = mark;
    return this.saveMark();
  }

  /** Retries a failed change of the mark. Until it succeeds, the member must neither acknowledge nor sync. */
  saveMark(): boolean {
    return this.isMarkSaved || this.save(this.promise, this.id);
  }

  /** Rule 9: the master takes the group's ID. @returns false if it cannot save that */
  adopt(id: string): boolean {
    invariant(this.id === undefined, "a member keeps its group's ID");
    return this.save(this.promise, id);
  }

  /** Rule 3: accepts an offer, which may be its own. @returns whether it may say so */
  accept(term: number): boolean {
    return term > this.promise && this.save(term, this.id);
  }

  /** Rule 5: its data is the start of the term that it has offered. */
  begin(): void {
    this.reach({ position: { term: this.promise, offset: this.parts.offset() }, isIntact: true });
  }

  /** Rules 6, 8 and 9: a master at `position` admits this member. @returns undefined if it must refuse */
  admit(position: Position, id: string | undefined): Goal | undefined {
    if (idsDiffer(this.id, id)) return undefined;
    if (position.term < this.promise || isAhead(this.position, position)) return undefined;
    return this.save(position.term, id ?? this.id) ? { position, isIntact: true } : undefined;
  }

  /** Rule 4: the data of a member that is ahead replaces nothing that was confirmed. */
  fetch(position: Position): Goal {
    return { position, isIntact: this.isIntact };
  }

  /** Rule 8: whether a snapshot that was taken at `offset` reaches the goal. */
  takesSnapshot({ position }: Goal, offset: number): boolean {
    return offset >= position.offset;
  }

  /** A sync has succeeded, and the stream begins. A snapshot has reached the goal already. */
  follow(goal: Goal | undefined, isFull: boolean): void {
    if (this.lineage.kind === 'outside') this.lineage = { kind: 'outside' };
    this.goal = goal;
    if (goal !== undefined && isFull) this.reach(goal);
    else this.advance();
  }

  /** Called when the offset may have grown. */
  advance(): void {
    const { goal } = this;
    if (goal !== undefined && this.parts.offset() >= goal.position.offset) this.reach(goal);
  }

  /**
   * The offset no longer describes the data.
   * @param isReplaced whether a sync replaces it. The files of an intact member then keep their mark, because they
   *   change atomically, and to a later position.
   */
  lose(isReplaced: boolean): void {
    if (!isReplaced || !this.isIntact) this.setMark(undefined);
    this.goal = undefined;
    this.lineage = { kind: this.lineage.kind === 'outside' ? 'outside' : 'unknown' };
    this.isIntact = false;
  }

  private reach({ isIntact, position }: Goal): void {
    this.goal = undefined;
    this.lineage = { kind: 'term', term: position.term };
    this.isIntact = isIntact;
  }

  private save(promise: number, id: string | undefined): boolean {
    invariant(promise >= this.promise, 'a promise only grows');
    if (promise === this.promise && id === this.id && this.isMarkSaved) return true;
    if (!this.parts.save({ promise, id, mark: this.mark })) return false;
    this.promise = promise;
    this.id = id;
    this.isMarkSaved = true;
    return true;
  }
}
