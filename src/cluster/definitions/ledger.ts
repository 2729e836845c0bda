/**
 * The versions of a node's definitions, and the rule for which of two versions wins.
 *
 * The content is in the RDB file and the AOF, in Redis's formats. The versions are in nodes.conf, in lines that
 * Redis ignores. Each has a digest of its content, so a node that has loaded other content, or none, notices.
 *
 *     vars definition <name in base64url>,<version>,<digest, or nothing for a tombstone>
 *
 * A version is a hybrid logical clock: the time in microseconds, but greater than any version seen before.
 */
import type { DefinitionStore } from '../../server/api/cluster/definitions.js';

/** The version of content that no record describes. */
const UNVERSIONED = 0;
/** The version of such content once two masters have it. */
const AGREED = 1;
const UNKNOWN_DIGEST = '?';
const MAX_TOMBSTONES = 1000;
const MAX_REPEATS = 64;
const LINE = /^vars definition ([\w-]+),(\d{1,16}),(\S*)/gm;

/** What one node tells another about a definition. */
export interface Entry {
  readonly name: string;
  readonly version: number;
  /** '' for a tombstone. */
  readonly digest: string;
  /** Whether the content was created on this node alone, and the node has slots. No other content replaces it. */
  readonly isOriginal?: boolean;
  /** For a tombstone: whether keys were deleted with the definition. It is no request to delete any. */
  readonly deletesKeys?: boolean;
  /** Digests of the commands that led to this version. Each master accepts each of them once. */
  readonly repeats?: readonly string[];
  readonly idleMs?: number | undefined;
  readonly content?: Uint8Array;
}

interface VersionRecord extends Pick<Entry, 'version' | 'digest' | 'deletesKeys' | 'repeats'> {
  /** The `repeats` that a client has sent to this node. */
  readonly received: Set<string>;
}

/** The nodes of one process share the clock, so that the library's synchronous calls keep their order. */
let lastVersion = AGREED;

export function wins(theirs: Entry, mine: Entry | undefined): boolean {
  // No client has created this TEMPORARY index for other shards, where its expiry would delete keys.
  const isLocal = theirs.idleMs !== undefined && theirs.version <= AGREED;
  if (isLocal && theirs.digest !== mine?.digest) return false;
  if (mine === undefined) return true;
  if (theirs.digest === mine.digest) return Math.max(theirs.version, AGREED) > mine.version;
  if (mine.isOriginal && theirs.digest !== '') return false;
  if (theirs.version !== mine.version) return theirs.version > mine.version;
  return theirs.version > AGREED && theirs.digest > mine.digest;
}

export class Ledger {
  private readonly records = new Map<string, VersionRecord>();
  /** Tombstones up to this version have been discarded. */
  private prunedVersion = 0;

  /** @param lines the result of `toString` before a restart */
  constructor(
    private readonly store: DefinitionStore,
    lines: string,
    private readonly hasSlots: () => boolean,
    private readonly onChange: () => void,
  ) {
    for (const [, name, version, digest] of lines.matchAll(LINE)) {
      const record = { version: Number(version), digest: digest!, received: new Set<string>() };
      this.records.set(Buffer.from(name!, 'base64url').toString('latin1'), record);
      lastVersion = Math.max(lastVersion, record.version);
    }
  }

  get isEmpty(): boolean {
    return this.records.size === 0;
  }

  toString(): string {
    let text = '';
    for (const [name, { digest, version }] of this.records)
      text += `vars definition ${Buffer.from(name, 'latin1').toString('base64url')},${version},${digest}\n`;
    return text;
  }

  /** Undefined if this node has nothing to offer, as after a restart without data. */
  entry(name: string): Entry | undefined {
    const record = this.records.get(name);
    const digest = record?.digest === '' ? '' : this.store.digest(name);
    const idleMs = this.store.idleMs(name);
    if (record?.digest === digest) {
      const { deletesKeys = false, repeats = [], version } = record;
      return { name, version, digest, deletesKeys, repeats, idleMs };
    }
    if (digest === '') return undefined;
    return {
      name,
      version: UNVERSIONED,
      digest,
      isOriginal: record === undefined && this.hasSlots(),
      idleMs,
    };
  }

  /** In the order in which they must be applied. */
  entries(): Entry[] {
    const names = new Set([...this.tombstones(), ...this.store.names()]);
    return [...names].flatMap((name) => this.entry(name) ?? []);
  }

  /** The definitions that exist in spite of a tombstone, because older data was loaded. */
  revived(): string[] {
    return this.tombstones().filter((name) => this.store.digest(name) !== '');
  }

  /** Whether a command for the whole cluster has created or changed this definition. */
  isClusterWide(name: string): boolean {
    return (this.entry(name)?.version ?? UNVERSIONED) > AGREED;
  }

  isNews(entry: Entry): boolean {
    const mine = this.entry(entry.name);
    if (mine === undefined && entry.digest === '') return entry.version > this.prunedVersion;
    return wins(entry, mine);
  }

  /** Records another node's version. */
  adopt({ deletesKeys = false, digest, name, repeats = [], version }: Entry): void {
    const old = this.records.get(name);
    const received = new Set(repeats.filter((command) => old?.received.has(command)));
    this.records.set(name, {
      version: Math.max(version, AGREED),
      digest,
      deletesKeys,
      repeats,
      received,
    });
    lastVersion = Math.max(lastVersion, version);
    this.onChange();
  }

  /** For a replica, whose content arrives separately. */
  mirror(entry: Entry): void {
    const old = this.records.get(entry.name);
    if (entry.version === UNVERSIONED) return;
    if (old?.version !== entry.version || old.digest !== entry.digest) this.adopt(entry);
  }

  /**
   * Gives a new version to definitions that this node has changed.
   * @param command the digest of a client's command, which the other masters will accept as a repeat
   */
  stamp(
    names: readonly string[],
    nowUs: number,
    { command, deletesKeys = false, replaces = false }: Stamp,
  ): Entry[] {
    const version = Math.max(lastVersion + 1, Math.floor(nowUs));
    return names.map((name, i) => {
      const digest = this.store.digest(name);
      const old = this.records.get(name);
      const isContinued = !replaces && digest !== '' && old?.digest !== '';
      const repeats = isContinued ? (old?.repeats ?? []).slice(1 - MAX_REPEATS) : [];
      if (command !== undefined && i === 0) repeats.push(command);
      const entry = { name, version, digest, deletesKeys, repeats };
      this.adopt(entry);
      if (command !== undefined) this.records.get(name)!.received.add(command);
      return entry;
    });
  }

  /** Whether this command has had its effect through another master, and arrives here for the first time. */
  acceptsRepeat(command: string): boolean {
    for (const { received, repeats } of this.records.values()) {
      if (!repeats?.includes(command) || received.has(command)) continue;
      received.add(command);
      return true;
    }
    return false;
  }

  /** Whether this command has deleted keys before. A master that has failed meanwhile may still have some. */
  hasDeletedKeys(command: string): boolean {
    return [...this.records.values()].some(
      (each) => each.deletesKeys && each.repeats?.includes(command),
    );
  }

  /** Makes the content of these definitions original. */
  forget(names: Iterable<string> = this.records.keys()): void {
    for (const name of names) if (this.records.delete(name)) this.onChange();
  }

  /** After a promotion, a tombstone may be older than the replicated content. The other masters decide. */
  doubtRevived(): void {
    for (const name of this.revived())
      this.adopt({ name, version: AGREED, digest: UNKNOWN_DIGEST });
  }

  /** Discards the oldest tombstones. Call it only if all nodes have them. */
  prune(): void {
    const versionOf = (name: string) => this.records.get(name)!.version;
    const oldest = this.tombstones()
      .sort((a, b) => versionOf(b) - versionOf(a))
      .slice(MAX_TOMBSTONES);
    if (oldest.length === 0) return;
    this.prunedVersion = versionOf(oldest[0]!);
    this.forget(oldest);
  }

  private tombstones(): string[] {
    return [...this.records].flatMap(([name, { digest }]) => (digest === '' ? [name] : []));
  }
}

export interface Stamp {
  readonly command?: string;
  readonly deletesKeys?: boolean;
  /** Whether earlier commands are no longer accepted as repeats. */
  readonly replaces?: boolean;
}
