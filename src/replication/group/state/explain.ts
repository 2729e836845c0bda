/** Says whom a group that does not serve waits for, and why: for the server log, INFO and the waiting members. */

import { hasOwnKeys } from './election-rules.js';
import type { MemberReport } from './member-report.js';
import { isAhead } from './position.js';
import { hasOutsideKeys, mayCompare, wouldEmpty } from './quorum.js';
import type { Link, Seat, TermRules } from './term-rules.js';

export const LAST_RESORT =
  'If a member is lost for good, start an empty server in its seat, which may lose writes.';

/** @param notes what else the server knows, such as an error */
export function explain(rules: TermRules, notes: readonly (string | undefined)[] = []): string {
  const { group, seats } = rules;
  const { seat: ownSeat, size } = group;
  const sentences = [need(rules)];
  for (let number = 1; number <= size; number++) {
    if (number === ownSeat) continue;
    const seat = seats.find(({ report }) => report.seat === number);
    sentences.push(
      seat === undefined
        ? `Seat ${number} has not joined.`
        : `Seat ${number} (${seat.link.name}) ${stateOf(rules, seat)}.`,
    );
  }
  return [...sentences, ...notes].filter(Boolean).join(' ');
}

/** Whether only a member that has not joined can end the wait. */
export function needsAbsent({ group, offer, seats, source, term }: TermRules): boolean {
  return term === 0 && offer === 0 && source === undefined && seats.length < group.size - 1;
}

function need({ group, offer, offeredIds, own, seats, source, term }: TermRules): string {
  if (offeredIds.length > 1) {
    const ids = seats.map(({ report }) => `seat ${report.seat} has ${report.id}`).join(', and ');
    return `The members are of two groups with different IDs: ${ids}. Point the one that does not belong here at its own master.`;
  }
  if (term !== 0) return 'The master needs an acknowledgment from another member.';
  if (offer !== 0) return `The master waits for term ${offer} to be accepted.`;
  if (source !== undefined) return `The master fetches newer data from seat ${source.report.seat}.`;
  const others = seats.map(({ report }) => report);
  if (hasOutsideKeys(own) && others.some(({ position }) => isAhead(position))) {
    return (
      "The master has keys from outside the group, which a member's data would replace. To keep them, " +
      'give the group a new name on all members. Otherwise make that member the master.'
    );
  }
  const all = [own, ...others];
  if (all.length === group.size) {
    const unknown = all.findIndex((member) => !mayCompare(member, all, group.size));
    if (unknown >= 0) {
      return (
        `Seat ${(others[unknown - 1] ?? group).seat} has keys, but cannot tell how recent they are. ` +
        'Restart it without its data, or give the group a new name to keep the data of this master.'
      );
    }
    if (wouldEmpty(own, others)) {
      return (
        'The master has no keys, and would delete those of a member. Make that member the master, ' +
        'or restart it without its data.'
      );
    }
  }
  const quorum = own.isIntact
    ? 'one intact member to follow it, or else all members'
    : 'all members to follow it, because it cannot be sure that it has every write that it has confirmed';
  return `The master needs ${quorum}.`;
}

function stateOf(rules: TermRules, seat: Seat<Link>): string {
  const { acknowledged, admittedAt, report } = seat;
  if (acknowledged !== undefined) return 'is connected, but its acknowledgments are late';
  if (admittedAt !== undefined) return 'is syncing';
  if (rules.term !== 0 && rules.needsProof(seat))
    return 'has no group.conf, so the third member must first confirm this master';
  if (rules.offer !== 0 && rules.hasAccepted(seat, rules.offer)) return 'has accepted';
  if (rules.term === 0 && isAhead(report.position, rules.own.position)) return 'has newer data';
  return report.isIntact ? 'waits, and is intact' : 'waits, but is not intact';
}

/** Why nobody stands, as far as one member can tell. */
export function explainElection(own: MemberReport, heard: readonly MemberReport[]): string {
  const all = [own, ...heard].sort((a, b) => a.seat - b.seat);
  const owners = all.filter((member) => member.mode === 'elects' && hasOwnKeys(member, all));
  if (owners.length > 0) return explainOwnKeys(owners, all);
  const single = heard.find(({ mode, seat }) => mode === 'single' && seat === own.follows);
  if (single !== undefined)
    return `Seat ${single.seat} is no member yet, and this server replicates it. Set synchronous-members there too.`;
  const unknown = all.length === 3 ? all.find((member) => !mayCompare(member, all, 3)) : undefined;
  if (unknown !== undefined)
    return `Seat ${unknown.seat} has keys, but cannot tell how recent they are. Restart it with an empty dir.`;
  const need = all.some(({ promise }) => promise > 0)
    ? 'The group needs two intact members that hear each other, or else all three.'
    : 'A new group needs all three members.';
  return [need, ...all.map((member) => `Seat ${member.seat} ${conditionOf(member, own)}.`)].join(
    ' ',
  );
}

function conditionOf(member: MemberReport, own: MemberReport): string {
  const { condition, follows, hears, isFree, isIntact, mode, promise } = member;
  if (mode !== 'elects') return 'has no synchronous-members';
  if (condition === 'stuck') return 'cannot write, or is busy with a script';
  if (condition !== 'ready' && condition !== 'resting') return `is ${condition}`;
  if (member !== own && !hears.includes(own.seat)) return 'does not hear this server';
  if (!isFree && follows !== 0) return `follows seat ${follows}`;
  return promise === 0 ? 'is new' : isIntact ? 'is intact' : 'is not intact';
}

/** The cure must never empty a member that has the group's data. */
function explainOwnKeys(owners: readonly MemberReport[], all: readonly MemberReport[]): string {
  const seats = owners.map(({ seat }) => `seat ${seat}`).join(' and ');
  const merge = '`respd restore --merge` can then add the keys of those files.';
  if (all.every((member) => owners.includes(member) || !(member.hasKeys || member.promise > 0)))
    return `There are different keys on ${seats}, but only one server may bring data. Choose it, and restart each other one after moving its files out of its dir. ${merge}`;
  return `There are keys from outside the group on ${seats}, which a sync would replace. Move the files of only ${seats} out of its dir, and restart it. ${merge}`;
}
