/**
 * Decides which member stands, and which the others follow: rules E1 to E5 of docs/group-design.md. They do no I/O and read no clock.
 * The promise does not depend on them, so a wrong choice costs only time.
 */
import type { MemberReport } from './member-report.js';
import { isAhead } from './position.js';
import { areEnough, hasOutsideKeys } from './quorum.js';

/** `stand`, `stay` in the present role, be an `idle` replica without a master, or follow that server. */
export type Action = 'stand' | 'stay' | 'idle' | MemberReport;

const SIZE = 3;

/** @param heard the reports of the other members that have not lapsed */
export function decide(own: MemberReport, heard: readonly MemberReport[]): Action {
  if (own.seat === 0) return 'idle';
  const others = heard.filter((other) => mayFollow(own, other));
  // The report of a member that has joined this one is outdated.
  const masters = others.filter(({ seat, term }) => term > own.term && !own.joined.includes(seat));
  masters.sort((a, b) => b.term - a.term);
  if (own.term > 0) return masters[0] ?? 'stay';
  // Rule E1. A join would end a term that is below the promise, so such a master is the last choice.
  const master = masters.find((each) => holdsMembers(each) && each.term >= own.promise);
  if (master !== undefined) return master;
  if (own.successor !== 0) return 'stay';

  const all = [own, ...heard];
  const candidate = best(others.filter(stands), all);
  if (own.isMaster) {
    if (candidate !== undefined && best([own, candidate], all) === candidate) return candidate;
    return own.condition === 'ready' || own.condition === 'loading' ? 'stay' : 'idle';
  }
  if (!own.isFree) return 'stay';
  if (candidate !== undefined) return candidate;
  const able = all.filter((member) => isAble(member, all));
  if (able.length > 0) return best(able, all) === own ? 'stand' : 'stay';
  const fallback = masters[0] ?? singleMaster(own, others);
  if (fallback !== undefined) return fallback;
  // A master that is not heard may still be reached by the link.
  return heard.some(({ seat }) => seat === own.follows) ? 'idle' : 'stay';
}

/** Rule E2: whether the members that follow this one are not free. */
export function holdsMembers({ condition, term }: MemberReport): boolean {
  return term > 0 && condition !== 'stuck';
}

function stands({ condition, isMaster, mode, term }: MemberReport): boolean {
  return isMaster && term === 0 && mode !== 'single' && condition !== 'stuck';
}

/** Rule E3. */
function isAble(member: MemberReport, all: readonly MemberReport[]): boolean {
  const mayVote = (each: MemberReport) => each.isFree && !hasOwnKeys(each, all);
  const supporters = all.filter((other) => mayVote(other) && hearEachOther(member, other));
  return member.condition === 'ready' && mayVote(member) && areEnough(member, supporters, SIZE);
}

function hearEachOther(a: MemberReport, b: MemberReport): boolean {
  return a.hears.includes(b.seat) && b.hears.includes(a.seat);
}

/** Rules E4 and E5. Every member must arrive at the same order. */
function best(
  members: readonly MemberReport[],
  all: readonly MemberReport[],
): MemberReport | undefined {
  const isSuccessor = ({ seat }: MemberReport) =>
    Number(all.some(({ successor }) => successor === seat));
  const outside = ({ hasKeys, history, position }: MemberReport) =>
    hasKeys && position?.term === 0 ? 1 + (history?.offset ?? 0) : 0;
  return members.toSorted(
    (a, b) =>
      isSuccessor(b) - isSuccessor(a) ||
      Number(isAhead(b.position, a.position)) - Number(isAhead(a.position, b.position)) ||
      outside(b) - outside(a) ||
      Number(b.isIntact) - Number(a.isIntact) ||
      a.seat - b.seat,
  )[0];
}

/** Rule E5: whether a member has keys from outside the group, and another server has other data. */
export function hasOwnKeys(member: MemberReport, all: readonly MemberReport[]): boolean {
  const hasData = ({ hasKeys, position }: MemberReport) => hasKeys || isAhead(position);
  return all.some((other) => other !== member && hasData(other) && !mayFollow(member, other));
}

/** Rule E5: a sync must not replace keys that exist nowhere else. */
function mayFollow(own: MemberReport, other: MemberReport): boolean {
  return !hasOutsideKeys(own) || own.follows === other.seat || isCopy(own, other);
}

export function isCopy(a: MemberReport, b: MemberReport): boolean {
  return a.history !== undefined && a.history.id === b.history?.id;
}

/** Rule 8: a new member replicates a listed server that is no member yet. */
function singleMaster(
  own: MemberReport,
  others: readonly MemberReport[],
): MemberReport | undefined {
  const singles = others.filter(({ isMaster, mode }) => isMaster && mode === 'single');
  const isNew = own.promise === 0 && own.position?.term === 0;
  return isNew && singles.length === 1 ? singles[0] : undefined;
}
