/**
 * What one node tells another about a definition, and the rules for two entries with the same name.
 *
 * A version is a hybrid logical clock: the time in microseconds, but greater than any version seen before. The
 * higher version wins. A drop is a version without content, a tombstone. Versions are compared only within one
 * cluster (membership.ts).
 */

/** The version of content that no record describes. */
export const UNVERSIONED = 0;
/** The version of such content once two masters have it, and of content that comes from another cluster. */
export const AGREED = 1;

export interface Entry {
  readonly name: string;
  readonly version: number;
  /** '' for a tombstone. */
  readonly digest: string;
  /** The version that created it, which tells apart definitions with the same name. An old nodes.conf lacks it. */
  readonly created?: number | undefined;
  /** If it expires: the IDs of the shards for which a client has created it. */
  readonly shards?: readonly string[] | undefined;
  /** Whether the node has slots, and the content was created on it alone. No other content replaces it. */
  readonly isOriginal?: boolean;
  /** For a tombstone: whether keys were deleted with the definition. It is no request to delete any. */
  readonly deletesKeys?: boolean;
  /** Digests of the commands that led to this version. Each master accepts each of them once. */
  readonly repeats?: readonly string[];
  readonly idleMs?: number | undefined;
  readonly content?: Uint8Array;
}

export function wins(theirs: Entry, mine: Entry | undefined): boolean {
  if (theirs.digest === mine?.digest) return Math.max(theirs.version, AGREED) > mine.version;
  if (isLocal(theirs)) return false;
  if (mine === undefined) return true;
  if (mine.isOriginal && theirs.digest !== '') return false;
  if (theirs.version !== mine.version) return theirs.version > mine.version;
  return isVersioned(theirs) && theirs.digest > mine.digest;
}

/** Whether the version is that of a client's change in this cluster. */
export function isVersioned({ version }: Pick<Entry, 'version'>): boolean {
  return version > AGREED;
}

/** Whether it expires, and was not created for this cluster. It is never copied. */
export function isLocal(entry: Entry): boolean {
  return entry.idleMs !== undefined && !isVersioned(entry);
}

/** Whether `theirs` is the tombstone of an earlier definition with the same name. */
export function dropsAnother(theirs: Entry, mine: Entry | undefined): boolean {
  if (theirs.digest !== '' || !theirs.created || !mine?.digest || !mine.created) return false;
  return mine.created > theirs.created;
}

export function byName(entries: readonly Entry[]): Map<string, Entry> {
  return new Map(entries.map((entry) => [entry.name, entry]));
}

/** Validates another node's entries. Their fields must also fit into a line of nodes.conf. */
export function areEntries(entries: unknown): entries is Entry[] {
  return isListOf(entries, (entry: Entry | undefined) => {
    if (typeof entry?.name !== 'string') return false;
    const { content, created = 0, digest, idleMs = 0, repeats = [], shards = [] } = entry;
    return (
      isVersion(entry.version) &&
      isToken(digest) &&
      isVersion(created) &&
      isListOf(shards, isToken) &&
      Number.isFinite(idleMs) &&
      isListOf(repeats, isToken) &&
      (content === undefined || ArrayBuffer.isView(content))
    );
  });
}

function isListOf<Item>(list: unknown, isValid: (item: Item) => boolean): boolean {
  return Array.isArray(list) && list.findIndex((item) => !isValid(item)) < 0;
}

function isVersion(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

export function isToken(value: unknown): boolean {
  return typeof value === 'string' && /^[\w+/=-]*$/.test(value);
}
