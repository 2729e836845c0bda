/**
 * What one member knows of itself: its promise, its position, and whether it is intact. The rules are
 * those of docs/group-design.md. This file has a member's part in them, and term-rules.ts the master's.
 *
 * A member takes a term into its position only when its data has reached the offset that the master
 * named at admission. Until then it acknowledges nothing.
 */
import { isAhead, type Position, type Report, ZERO } from './position.js';

export interface OwnStateParts {
  /** Makes a promise durable. @returns false if that has failed */
  savePromise(term: number): boolean;
  /** The replication offset of the data. */
  offset(): number;
  hasKeys(): boolean;
}

/** The position that a sync leads to, and whether the member is intact there. */
export interface Goal {
  readonly position: Position;
  readonly isIntact: boolean;
}

export class OwnState implements Report {
  /** False after every start, because the files may lack what was acknowledged. */
  isIntact = false;
  /** The term of the data: 0 if it has been in none, and undefined if that has been lost. */
  term: number | undefined = 0;
  /** Set while the stream of a sync has yet to reach it. */
  goal: Goal | undefined = undefined;

  constructor(
    private readonly parts: OwnStateParts,
    public promise: number,
  ) {}

  get isBlank(): boolean {
    return this.promise === 0;
  }

  get hasKeys(): boolean {
    return this.parts.hasKeys();
  }

  get position(): Position | undefined {
    const { term } = this;
    if (term === undefined) return this.isBlank || !this.hasKeys ? ZERO : undefined;
    return term === 0 ? ZERO : { term, offset: this.parts.offset() };
  }

  /** Rule 8: only a member that has never been in a term may follow a server outside the group. */
  get isNew(): boolean {
    return this.isBlank && this.position === ZERO;
  }

  /** Rule 3: accepts an offer, which may be its own. @returns whether it may say so */
  accept(term: number): boolean {
    return term > this.promise && this.save(term);
  }

  /** Rule 5: its data is the start of the term that it has offered. */
  begin(): void {
    this.goal = undefined;
    this.term = this.promise;
    this.isIntact = true;
  }

  /** Rules 6 and 8: a master at `position` admits this member. @returns undefined if it must refuse */
  admit(position: Position): Goal | undefined {
    if (position.term < this.promise || isAhead(this.position, position)) return undefined;
    return this.save(position.term) ? { position, isIntact: true } : undefined;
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
    this.goal = goal;
    if (goal !== undefined && isFull) this.reach(goal);
    else this.advance();
  }

  /** Called when the offset may have grown. */
  advance(): void {
    const { goal } = this;
    if (goal !== undefined && this.parts.offset() >= goal.position.offset) this.reach(goal);
  }

  /** The offset no longer describes the data, which has diverged or is being replaced. */
  lose(): void {
    this.goal = undefined;
    if (this.term !== 0) this.term = undefined;
    this.isIntact = false;
  }

  private reach({ isIntact, position }: Goal): void {
    this.goal = undefined;
    this.term = position.term;
    this.isIntact = isIntact;
  }

  private save(term: number): boolean {
    if (term !== this.promise && !this.parts.savePromise(term)) return false;
    this.promise = term;
    return true;
  }
}
