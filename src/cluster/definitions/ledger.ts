/**
 * The versions of a node's definitions. entry.ts has the rules for comparing them.
 *
 * The content is in the RDB file and the AOF, in Redis's formats. The versions are in nodes.conf, in lines that
 * Redis ignores. Each has a digest of its content, so a node that has loaded other content, or none, notices.
 *
 *     vars definition <name in base64url>,<version>,<digest, or nothing for a tombstone>
 *         [identity <lineage>,<created>] [shards <shard IDs with commas, or ->]
 */
import type { DefinitionStore } from '../../server/api/cluster/definitions.js';
import type { FanOutParts } from '../fan-out/parts.js';
import { AGREED, type Entry, isNewcomers, UNVERSIONED, wins } from './entry.js';

const UNKNOWN_DIGEST = '?';
const MAX_TOMBSTONES = 1000;
const MAX_REPEATS = 64;
const LINE =
  /^vars definition ([\w-]+),(\d{1,16}),(\S*)(?: identity (\d{1,16}),(\d{1,16}))?(?: shards (\S+))?/gm;

interface VersionRecord extends Omit<Entry, 'name' | 'isOriginal' | 'idleMs' | 'content'> {
  /** The `repeats` that a client has sent to this node. */
  readonly received: Set<string>;
}

/** Why definitions get a new version. */
interface Cause {
  /** The digest of a client's command, which the other masters will accept as a repeat. */
  readonly command?: string | undefined;
  readonly deletesKeys?: boolean;
  /** Whether earlier commands are no longer accepted as repeats. */
  readonly replaces?: boolean;
}

export interface Commit {
  /** The new versions. */
  readonly entries: readonly Entry[];
  /** The digests of those definitions before the change. */
  readonly before: readonly string[];
}

export class Ledger {
  private readonly records = new Map<string, VersionRecord>();
  private lastVersion = AGREED;
  /** Tombstones up to this version have been discarded. */
  private prunedVersion = 0;

  /** @param lines the result of `toString` before a restart */
  constructor(
    private readonly parts: FanOutParts,
    private readonly store: DefinitionStore,
    lines: string,
    private readonly onChange: () => void,
  ) {
    for (const [, name, version, digest, lineage, created, shards] of lines.matchAll(LINE)) {
      this.records.set(Buffer.from(name!, 'base64url').toString('latin1'), {
        version: Number(version),
        digest: digest!,
        identity: lineage ? [Number(lineage), Number(created)] : undefined,
        shards: shards?.split(',').filter((id) => id !== '-'),
        received: new Set(),
      });
      this.lastVersion = Math.max(this.lastVersion, Number(version));
    }
  }

  get isEmpty(): boolean {
    return this.records.size === 0;
  }

  toString(): string {
    let text = '';
    for (const [name, { digest, identity, shards, version }] of this.records) {
      text += `vars definition ${Buffer.from(name, 'latin1').toString('base64url')},${version},${digest}`;
      text += `${identity ? ` identity ${identity}` : ''}${shards ? ` shards ${shards.join() || '-'}` : ''}\n`;
    }
    return text;
  }

  /** Undefined if this node has nothing to offer, as after a restart without data. */
  entry(name: string): Entry | undefined {
    const record = this.records.get(name);
    const digest = record?.digest === '' ? '' : this.store.digest(name);
    const idleMs = this.store.idleMs(name);
    if (record?.digest === digest) {
      const { deletesKeys = false, identity, repeats = [], shards, version } = record;
      const isOriginal = isNewcomers(record) && this.parts.view.myself.isVoter;
      return { name, version, digest, identity, shards, isOriginal, deletesKeys, repeats, idleMs };
    }
    if (digest === '') return undefined;
    return {
      name,
      version: UNVERSIONED,
      digest,
      isOriginal: record === undefined && this.parts.view.myself.isVoter,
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

  /** Whether a client has created this definition for this shard. A shard that joins later only has a copy. */
  wasCreatedHere(name: string): boolean {
    return this.records.get(name)?.shards?.includes(this.parts.view.myself.shardId) ?? true;
  }

  isNews(entry: Entry): boolean {
    const mine = this.entry(entry.name);
    if (mine === undefined && entry.digest === '') return entry.version > this.prunedVersion;
    return wins(entry, mine);
  }

  /** Records another node's version. */
  adopt({
    deletesKeys = false,
    digest,
    identity,
    name,
    repeats = [],
    shards,
    version,
  }: Entry): void {
    const old = this.records.get(name);
    const received = new Set(repeats.filter((command) => old?.received.has(command)));
    this.records.set(name, {
      version: Math.max(version, AGREED),
      digest,
      identity,
      shards,
      deletesKeys,
      repeats,
      received,
    });
    this.lastVersion = Math.max(this.lastVersion, version);
    this.onChange();
  }

  /** For a replica, whose content arrives separately. */
  mirror(entry: Entry): void {
    const old = this.records.get(entry.name);
    if (entry.version === UNVERSIONED) return;
    if (
      old?.version !== entry.version ||
      old.digest !== entry.digest ||
      isNewcomers(old) !== isNewcomers(entry)
    )
      this.adopt(entry);
  }

  /** Gives a new version to whatever `change` changes. */
  record(change: () => void, { command, ...cause }: Cause): Commit {
    const changed = this.changedBy(change);
    const version = this.nextVersion();
    const entries = [...changed].map(([name, before], i) =>
      this.stamp(name, before, version, i === 0 ? { ...cause, command } : cause),
    );
    return { entries, before: [...changed.values()] };
  }

  /** Leaves whatever `change` changes without a version. */
  bypass(change: () => void): void {
    this.forget(this.changedBy(change).keys());
  }

  /** Records that a command has deleted its keys on all shards. Only then may a repeat of it reply OK. */
  confirm({ name, version }: Entry, command: string): void {
    if (this.records.get(name)?.version === version)
      this.stamp(name, '', version + 1, { command, deletesKeys: true });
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

  /** For a node that knows no others. Nothing that remains can replace or drop a definition of a cluster. */
  detach(): void {
    const { isVoter } = this.parts.view.myself;
    this.forget(this.tombstones());
    for (const name of new Set([...this.records.keys(), ...this.store.names()])) {
      const old = this.records.get(name);
      if (old?.version === AGREED && isNewcomers(old) !== isVoter) continue;
      const own = old?.shards?.length ? old.shards : undefined;
      const digest = old?.digest ?? this.store.digest(name);
      this.adopt({ name, version: AGREED, digest, shards: isVoter ? own : [] });
    }
    this.lastVersion = AGREED;
  }

  /** Makes the content of these definitions original. */
  forget(names: Iterable<string> = this.records.keys()): void {
    for (const name of names) if (this.records.delete(name)) this.onChange();
  }

  /** After a promotion, a tombstone may be older than the replicated content. The other masters decide. */
  invalidateTombstones(): void {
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

  /** Nodes that know of no slots only count, so that their versions lose in the cluster that they join. */
  private nextVersion(): number {
    const { clock, layout } = this.parts;
    const nowUs = layout.holders.length === 0 ? 0 : Math.floor(clock.unixMicros());
    return Math.max(this.lastVersion + 1, nowUs);
  }

  /** @param before the digest before the change */
  private stamp(name: string, before: string, version: number, cause: Cause): Entry {
    const { command, deletesKeys = false, replaces = false } = cause;
    const digest = this.store.digest(name);
    const old = this.records.get(name);
    const isCreated = before === '' && digest !== '';
    const isContinued = !replaces && digest !== '' && old?.digest !== '';
    const repeats = isContinued ? (old?.repeats ?? []).slice(1 - MAX_REPEATS) : [];
    if (command !== undefined) repeats.push(command);
    const identity = isCreated
      ? ([old?.identity?.[0] ?? version, version] as const)
      : old?.identity;
    const shards =
      this.store.idleMs(name) === undefined ? undefined : this.shardsFor(isCreated, old);
    const entry = { name, version, digest, identity, shards, deletesKeys, repeats };
    this.adopt(entry);
    if (command !== undefined) this.records.get(name)!.received.add(command);
    return entry;
  }

  private shardsFor(isCreated: boolean, old: VersionRecord | undefined): Entry['shards'] {
    const { all, myself } = this.parts.view;
    if (this.parts.layout.holders.length === 0) return [];
    if (isCreated) return all.filter((node) => node.isMaster).map((node) => node.shardId);
    // Altering an index that was created on this node alone does not extend its reach.
    return old?.shards ?? (old?.digest && old.version > AGREED ? undefined : [myself.shardId]);
  }

  /** @returns the names of the changed definitions, with their earlier digests */
  private changedBy(change: () => void): Map<string, string> {
    const { store } = this;
    const before = new Map(store.names().map((name) => [name, store.digest(name)]));
    change();
    for (const name of store.names()) if (!before.has(name)) before.set(name, '');
    return new Map([...before].filter(([name, digest]) => store.digest(name) !== digest));
  }
}
