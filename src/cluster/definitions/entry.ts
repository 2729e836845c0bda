/**
 * What one node tells another about a definition, and the rules for two entries with the same name.
 *
 * A version is a hybrid logical clock: the time in microseconds, but greater than any version seen before. The
 * higher version wins. A drop is a version without content, a tombstone.
 */

/** The version of content that no record describes. */
export const UNVERSIONED = 0;
/** The version of such content once two masters have it, and of the content of a cluster with one node. */
export const AGREED = 1;

/**
 * Tells apart definitions with the same name. `created` is the version that created this one. `lineage` is the
 * `created` of the first in a chain, each of which was created by a master that knew of the previous one's drop.
 */
export type Identity = readonly [lineage: number, created: number];

export interface Entry {
  readonly name: string;
  readonly version: number;
  /** '' for a tombstone. */
  readonly digest: string;
  /** Missing unless a client has created the definition in a cluster. respd before 0.5.0 sends none. */
  readonly identity?: Identity | undefined;
  /** The IDs of the shards for which a client has created it, if it expires. Empty for a newcomer's definition. */
  readonly shards?: readonly string[] | undefined;
  /** Whether the node has slots, and the content was created on it alone or came from a newcomer. */
  readonly isOriginal?: boolean;
  /** For a tombstone: whether keys were deleted with the definition. It is no request to delete any. */
  readonly deletesKeys?: boolean;
  /** Digests of the commands that led to this version. Each master accepts each of them once. */
  readonly repeats?: readonly string[];
  readonly idleMs?: number | undefined;
  readonly content?: Uint8Array;
}

export function wins(theirs: Entry, mine: Entry | undefined): boolean {
  if (isLocal(theirs) && theirs.digest !== mine?.digest) return false;
  if (mine === undefined) return true;
  // It is never copied, so it cannot win against another newcomer's.
  if (isNewcomers(mine) && isLocal(mine) && theirs.digest !== mine.digest) return true;
  if (isNewcomers(theirs) !== isNewcomers(mine)) return isNewcomers(mine);
  if (isNewcomers(mine) && theirs.digest !== mine.digest)
    return theirs.isOriginal === mine.isOriginal ? theirs.digest > mine.digest : !mine.isOriginal;
  if (theirs.digest === mine.digest) return Math.max(theirs.version, AGREED) > mine.version;
  if (mine.isOriginal && theirs.digest !== '') return false;
  if (theirs.version !== mine.version) return theirs.version > mine.version;
  if (theirs.isOriginal) return true;
  return theirs.version > AGREED && theirs.digest > mine.digest;
}

/** Whether a node had it before it had slots or knew other nodes. It loses to any other entry. */
export function isNewcomers({ shards, version }: Pick<Entry, 'shards' | 'version'>): boolean {
  return version === AGREED && shards?.length === 0;
}

/** Whether it expires, and was not created for a cluster. It is never copied. */
export function isLocal({ idleMs, shards, version }: Entry): boolean {
  return idleMs !== undefined && !shards?.length && version <= AGREED;
}

/** Whether `theirs` is the tombstone of another definition with the same name. */
export function dropsAnother(theirs: Entry, mine: Entry | undefined): boolean {
  if (theirs.digest !== '' || !theirs.identity || !mine?.digest || !mine.identity) return false;
  const [lineage, created] = theirs.identity;
  return mine.identity[0] !== lineage || mine.identity[1] > created;
}

/** Validates another node's entries. Their fields must also fit into a line of nodes.conf. */
export function areEntries(entries: unknown): entries is Entry[] {
  return isListOf(entries, (entry: Entry | undefined) => {
    if (typeof entry?.name !== 'string') return false;
    const { content, digest, identity = [0, 0], idleMs = 0, repeats = [], shards = [] } = entry;
    return (
      isVersion(entry.version) &&
      isToken(digest) &&
      isListOf(identity, isVersion) &&
      identity.length === 2 &&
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

function isToken(value: unknown): boolean {
  return typeof value === 'string' && /^[\w+/=-]*$/.test(value);
}
