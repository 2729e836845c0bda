/**
 * Merges the matches of a path into a tree of locations, so that a write visits each container on
 * the way to them once, front to back.
 */
import type { Json } from './value/json.js';
import type { Budget } from './value/limits.js';

/** A value that is a match, or contains matches. Its children are a list in document order. */
export class Place {
  /** The index of the first match at this value, or -1. */
  match = -1;
  /** The indexes of further matches at this value. */
  repeats: number[] | undefined = undefined;
  first: Place | undefined = undefined;
  /**
   * The child that was looked up last. A path visits a container in ascending passes, so a search
   * that starts here takes constant time on average.
   */
  private recent: Place | undefined = undefined;

  constructor(
    readonly value: Json,
    public next: Place | undefined,
  ) {}

  /** Finds or inserts the place of a child. */
  childFor(value: Json, budget: Budget): Place {
    let before = this.recent && this.recent.value.index <= value.index ? this.recent : undefined;
    let after = before === undefined ? this.first : before.next;
    let passed = 0;
    for (; after !== undefined && after.value.index <= value.index; passed++) {
      before = after;
      after = after.next;
    }
    budget.spend(2 + (passed >> 4));
    if (before?.value.index === value.index) this.recent = before;
    else {
      this.recent = new Place(value, after);
      if (before === undefined) this.first = this.recent;
      else before.next = this.recent;
    }
    return this.recent;
  }
}

/** @returns the place of the root */
export function placesOf(root: Json, matches: readonly Json[], budget: Budget): Place {
  const top = new Place(root, undefined);
  for (let i = 0; i < matches.length; i++) {
    const place = placeOf(top, matches[i]!, budget);
    if (place.match < 0) place.match = i;
    else if (place.repeats === undefined) place.repeats = [i];
    else place.repeats.push(i);
  }
  return top;
}

function placeOf(top: Place, value: Json, budget: Budget): Place {
  return value.parent ? placeOf(top, value.parent, budget).childFor(value, budget) : top;
}
