/**
 * A member that has been made the master: rules 2 to 7 and 9 of docs/group-design.md. It does no I/O and reads
 * no clock. `join`, `leave` and `acknowledge` only record what has happened, and `step` acts on it.
 *
 *     no term ──a quorum waits──> offer ──a quorum has accepted──> term ──a later promise──> no term
 *        └──a waiting member is ahead──> fetch ──> no term
 */

import { idsDiffer } from '../../../formats/group-record.js';
import type { GroupSeat } from '../../../formats/group-seat.js';
import { invariant } from '../../../platform/invariant.js';
import type { Answer, JoinRequest } from './messages.js';
import type { OwnState } from './own-state.js';
import { isAhead, latestTerm } from './position.js';
import { hasOutsideKeys, isQuorum, mayCompare } from './quorum.js';

/** The connection of another member. */
export interface Link {
  /** Its address, for messages. */
  readonly name: string;
  /** Whether the member has lately been heard. No safety rule depends on this. */
  readonly isAlive: boolean;
  /** Whether it awaits the answer to a join. */
  readonly isAsking: boolean;
  answer(answer: Answer): void;
  close(): void;
}

export interface Seat<L extends Link> {
  readonly link: L;
  /** Its latest request. Its data does not change until it is admitted. */
  report: JoinRequest;
  /** The master's promise, which is its latest offer, when this connection joined. */
  readonly joinedAfter: number;
  /** The last term offered on this connection. */
  offered: number;
  /** Rule 7: the offset that must be confirmed before a blank member is admitted. */
  proof: number | undefined;
  /** The offset named at its admission, and the greatest that it has acknowledged since. */
  admittedAt: number | undefined;
  acknowledged: number | undefined;
}

export interface TermEffects<L extends Link> {
  /** The server may now append to the replication stream. */
  beginTerm(): void;
  /** It may no longer append, nor release any output that is unconfirmed. */
  endTerm(why: string): void;
  /** Starts to replicate from a member, or stops. */
  fetch(source: Seat<L> | undefined): void;
  /** Appends a PING. @returns the offset after it */
  ping(): number;
  /** A random ID for the group. */
  makeId(): string;
}

const OWN_SEAT = 'Each member needs a seat of its own, and a replaced server must stay off.';

export class TermRules<L extends Link = Link> {
  /** 0 while it has none. */
  term = 0;
  /** The greatest offset that another member has acknowledged in this term; -1 if none has. */
  confirmed = -1;
  /** The term on offer; 0 if none is. */
  offer = 0;
  /** The member from which it fetches. */
  source: Seat<L> | undefined = undefined;
  /** The other members that have joined. */
  seats: readonly Seat<L>[] = [];

  constructor(
    readonly group: GroupSeat,
    readonly own: OwnState,
    private readonly effects: TermEffects<L>,
  ) {}

  /** Rule 2. A waiting member repeats its request after each answer. @returns why it is refused */
  join(link: L, report: JoinRequest): string | undefined {
    const { name, seat, size } = this.group;
    if (report.name !== name || report.size !== size)
      return `The master is in group ${name} of size ${size}, not ${report.name} of size ${report.size}.`;
    if (idsDiffer(this.own.id, report.id)) return otherGroupText(name, this.own.id!, report.id!);
    if (report.seat < 1 || report.seat > size) return `The group has no seat ${report.seat}.`;
    if (report.seat === seat) return `Seat ${seat} is the master's own. ${OWN_SEAT}`;
    const holder = this.seats.find((each) => each.report.seat === report.seat);
    if (holder?.link === link && holder.admittedAt === undefined) {
      holder.report = report;
      return undefined;
    }
    if (this.seatOf(link) !== undefined) return 'This connection has already joined.';
    if (holder?.link.isAlive && holder.report.runId !== report.runId)
      return `Seat ${report.seat} is taken by ${holder.link.name}. ${OWN_SEAT}`;
    if (holder !== undefined) this.remove(holder);
    const unadmitted = { proof: undefined, admittedAt: undefined, acknowledged: undefined };
    this.seats = [
      ...this.seats,
      { link, report, joinedAfter: this.own.promise, offered: 0, ...unadmitted },
    ];
    return undefined;
  }

  seatOf(link: L): Seat<L> | undefined {
    return this.seats.find((seat) => seat.link === link);
  }

  leave(link: L): void {
    this.seats = this.seats.filter((seat) => seat.link !== link);
  }

  /** It counts only in the term of its connection, which ends with that term. */
  acknowledge(link: L, offset: number): void {
    const seat = this.seatOf(link);
    if (seat?.admittedAt === undefined || offset < seat.admittedAt) return;
    seat.acknowledged = offset;
    this.confirmed = Math.max(this.confirmed, offset);
  }

  /** The members that have joined and are not admitted. */
  get waiting(): readonly Seat<L>[] {
    return this.seats.filter(({ admittedAt }) => admittedAt === undefined);
  }

  /** Call it only while the data is whole, and no input of an earlier link is left to apply. */
  step(): void {
    if (!this.adoptId()) {
      this.offer = 0;
      this.fetchFrom(undefined);
      return;
    }
    if (this.term !== 0) this.admitWaiting();
    if (this.term === 0) this.seekTerm();
  }

  /** The server is no longer the master. */
  stop(): void {
    this.fetchFrom(undefined);
    for (const seat of this.seats) this.remove(seat);
  }

  // ---- the group's ID

  /** The different IDs of the members that have joined. */
  get offeredIds(): readonly string[] {
    return [...new Set(this.seats.flatMap(({ report }) => report.id ?? []))];
  }

  private get hasAll(): boolean {
    return this.seats.length === this.group.size - 1;
  }

  /**
   * Rule 9: a master without an ID adopts that of its members. One that needs all of them for a term waits until
   * they have joined, so that it fetches nothing from another group.
   * @returns whether it may compare their positions with its own
   */
  private adoptId(): boolean {
    if (this.own.id !== undefined) return true;
    const [id, other] = this.offeredIds;
    if (id === undefined) return true;
    return other === undefined && (this.own.isIntact || this.hasAll) && this.own.adopt(id);
  }

  /** Rule 9: only all members together are certain that the group has no ID yet. */
  private makeId(): void {
    const { effects, own, seats } = this;
    if (own.id !== undefined || !this.hasAll) return;
    if (!seats.every(({ report }) => report.knowsIds) || !own.adopt(effects.makeId())) return;
    // They learn it when they are admitted again.
    for (const seat of seats) if (seat.admittedAt !== undefined) this.remove(seat);
  }

  // ---- without a term

  private seekTerm(): void {
    const { position } = this.own;
    const eligible = this.seats.filter(({ report }) => !isAhead(report.position, position));
    if (!this.isQuorum(eligible)) {
      this.offer = 0;
      this.fetchFrom(this.chooseSource());
    } else if (this.source !== undefined) {
      // Rule 4: the fetch ends before any offer. What it has received may still move the position.
      this.fetchFrom(undefined);
    } else if (this.makeOffer(eligible)) this.beginIfAccepted(eligible);
  }

  private isQuorum(seats: readonly Seat<L>[]): boolean {
    const others = seats.map(({ report }) => report);
    return isQuorum(this.own, others, this.group.size);
  }

  /** Rule 4: a member that is ahead. A fetch that is under way is finished first. */
  private chooseSource(): Seat<L> | undefined {
    const { own, seats } = this;
    const all = [own, ...seats.map(({ report }) => report)];
    if (!mayCompare(own, all, this.group.size)) return undefined;
    const ahead = seats.filter(({ report }) => isAhead(report.position, own.position));
    if (ahead.includes(this.source!)) return this.source;
    if (hasOutsideKeys(own)) return undefined;
    return ahead.find((a) => !ahead.some((b) => isAhead(b.report.position, a.report.position)));
  }

  private fetchFrom(source: Seat<L> | undefined): void {
    if (source === this.source) return;
    invariant(this.term === 0, 'only a master without a term fetches');
    this.source = source;
    this.effects.fetch(source);
  }

  /**
   * Rule 3: offers a term above all that it knows of. A member that joins later voids the offer: since the
   * other member accepted, the two may have been in a later term, which a blank one has forgotten.
   * @returns false if it cannot save that term
   */
  private makeOffer(eligible: readonly Seat<L>[]): boolean {
    if (this.offer === 0 || eligible.some(({ joinedAfter }) => joinedAfter >= this.offer)) {
      const reports = [this.own, ...this.seats.map(({ report }) => report)];
      const term = 1 + Math.max(...reports.map(latestTerm));
      if (!this.own.accept(term)) return false;
      this.offer = term;
    }
    for (const seat of eligible) {
      if (seat.offered === this.offer || !seat.link.isAsking) continue;
      seat.offered = this.offer;
      seat.link.answer({ kind: 'offer', term: this.offer });
    }
    return true;
  }

  /** Rule 5. A member that has disconnected is no longer among the seats, so its answer is void. */
  private beginIfAccepted(eligible: readonly Seat<L>[]): void {
    const { offer } = this;
    if (!this.isQuorum(eligible.filter((seat) => this.hasAccepted(seat, offer)))) return;
    invariant(offer === this.own.promise, 'a master begins only the latest term that it knows of');
    invariant(this.source === undefined, 'a fetch ends before a term begins');
    this.own.begin();
    this.term = offer;
    this.offer = 0;
    this.effects.beginTerm();
    this.admitWaiting();
  }

  hasAccepted({ offered, report }: Seat<L>, term: number): boolean {
    return offered === term && report.accepted === term;
  }

  // ---- with a term

  /** Rules 6 and 7. */
  private admitWaiting(): void {
    const { term, waiting } = this;
    const later = waiting.find(({ report }) => latestTerm(report) > term);
    if (later !== undefined) {
      this.endTerm(`Seat ${later.report.seat} knows of term ${latestTerm(later.report)}.`);
    } else if (waiting.filter((seat) => this.needsProof(seat)).length === this.group.size - 1) {
      // Rule 7: no member is left that could confirm this master.
      this.endTerm('All other members have lost their promise.');
    } else {
      this.makeId();
      for (const seat of waiting) this.admit(seat);
    }
  }

  /** Rule 7: a blank member may have promised a later term. */
  needsProof({ report }: Seat<L>): boolean {
    return report.promise === 0;
  }

  private admit(seat: Seat<L>): void {
    if (this.needsProof(seat)) {
      seat.proof ??= this.effects.ping();
      if (this.confirmed < seat.proof) return;
    }
    if (!seat.link.isAsking) return;
    const { own } = this;
    const { report } = seat;
    const position = own.position!;
    invariant(position.term === this.term, "a master's data is in its term");
    invariant(latestTerm(report) <= this.term, 'an admitted member knows of no later term');
    invariant(!idsDiffer(own.id, report.id), 'an admitted member is of the same group');
    seat.admittedAt = position.offset;
    seat.link.answer({ kind: 'admit', position, id: report.knowsIds ? own.id : undefined });
  }

  endTerm(why: string): void {
    this.effects.endTerm(why);
    this.term = 0;
    this.confirmed = -1;
    for (const seat of this.seats) {
      seat.proof = undefined;
      if (seat.admittedAt !== undefined) this.remove(seat);
    }
  }

  private remove({ link }: Seat<L>): void {
    this.leave(link);
    link.close();
  }
}

function otherGroupText(name: string, own: string, other: string): string {
  return `The master is in another group of the name ${name}: its ID is ${own}, not ${other}.`;
}
