/**
 * With whom a master may begin a term.
 *
 * Two members had each confirmed write. Any two intact members include one of them, and all members
 * include every surviving copy. A master that is behind none of them therefore has every such write.
 */
import { isAhead, type Report } from './position.js';

/** Rule 3: whether `own` may begin a term with exactly these members. */
export function isQuorum(own: Report, others: readonly Report[], size: number): boolean {
  if (others.some(({ position }) => isAhead(position, own.position))) return false;
  return !wouldEmpty(own, others) && areEnough(own, others, size);
}

/** Rule 3 apart from the positions, which a fetch can change. */
export function areEnough(own: Report, others: readonly Report[], size: number): boolean {
  if (own.isIntact && others.some(({ isIntact }) => isIntact)) return true;
  if (others.length < size - 1) return false;
  const all = [own, ...others];
  return all.every((member) => mayCompare(member, all, size));
}

/**
 * Whether a member's position can be used. An unknown one counts as zero only if all other members are
 * intact. Otherwise that member might have the last copy of a write.
 */
export function mayCompare(member: Report, all: readonly Report[], size: number): boolean {
  return member.position !== undefined || all.filter(({ isIntact }) => isIntact).length >= size - 1;
}

/** Whether a fetch would replace keys that were written outside the group, as while the mode was off. */
export function hasOutsideKeys({ hasKeys, position, promise }: Report): boolean {
  return hasKeys && promise === 0 && position?.term === 0;
}

/** Whether the first term would delete the data that a member had before the group was formed. */
export function wouldEmpty(own: Report, others: readonly Report[]): boolean {
  return own.position?.term === 0 && !own.hasKeys && others.some(({ hasKeys }) => hasKeys);
}
