/** What a member says about itself, and how the data of two members is compared. */
import type { Position } from '../../../formats/group-record.js';

export type { Position };

/** The position of data that has been in no term of this group, whatever its offset. */
export const ZERO: Position = { term: 0, offset: 0 };

export interface Report {
  /** The group's ID, once it has learned that. */
  readonly id: string | undefined;
  /** The greatest term that it has accepted. With 0 it is *blank*, and may have forgotten one. */
  readonly promise: number;
  /** Undefined if it has keys, but cannot tell how far they go. */
  readonly position: Position | undefined;
  /** Whether it is certain to have every confirmed write that it ever acknowledged. */
  readonly isIntact: boolean;
  readonly hasKeys: boolean;
}

/** An unknown position counts as zero. */
export function isAhead(a: Position = ZERO, b: Position = ZERO): boolean {
  return a.term === b.term ? a.offset > b.offset : a.term > b.term;
}

/** The greatest term of which a member knows. A fetch can take its data beyond its promise. */
export function latestTerm({ position = ZERO, promise }: Report): number {
  return Math.max(promise, position.term);
}
