/**
 * The keys and indexes of the scenario. An index's first field is its mark, which tells the checks
 * which FT.CREATE it comes from.
 */
import type { Definition } from '../../../../src/modules/search/schema.js';

/** A hash tag for each shard. */
export const TAGS = ['{b}', '{c}', '{a}'];
/** The name, mark and prefix of an index that the cluster's clients alter but never drop. */
export const STABLE = 'stable';
/** The names and prefixes of the indexes that come and go. */
export const NAMES = ['x', 'y'];
export const PREFIXES = ['p', 'q'];
export const ALIAS = 'alias';
export const KEYS = [STABLE, ...PREFIXES].flatMap((prefix) => TAGS.map((tag) => prefix + tag));
/** The mark of an index that was created outside the cluster. */
export const FOREIGN = 'foreign';

export function createCommand(
  name: string,
  prefix: string,
  mark: string,
  isTemporary: boolean,
): string {
  return `FT.CREATE ${name} PREFIX 1 ${prefix}${isTemporary ? ' TEMPORARY 1' : ''} SCHEMA ${mark} TAG t TAG`;
}

export function markOf({ fields }: Definition): string {
  return fields[0]!.name;
}

export function covers({ prefixes }: Definition, key: string): boolean {
  return prefixes.some((prefix) => key.startsWith(prefix));
}
