/**
 * The versions of a node's definitions. entry.ts has the rules for comparing them.
 *
 * The content is in the RDB file and the AOF, in Redis's formats. The versions are in nodes.conf, in lines that
 * Redis ignores. Each has a digest of its content, so a node that has loaded other content, or none, notices.
 *
 *     vars definition cluster:<the ID of the cluster that the versions belong to>
 *     vars definition <name in base64url>,<version>,<digest, or nothing for a tombstone>
 *         [created <version>] [shards <shard IDs with commas, or ->]
 */

import type { DefinitionStore } from '../../server/api/cluster/definitions.js';
import { ownString } from '../../text/own-string.js';
import type { FanOutParts } from '../fan-out/parts.js';
import { AGREED, type Entry, isVersioned, UNVERSIONED, wins } from './entry.js';
import { deriveClusterId } from './membership.js';

const MAX_TOMBSTONES = 1000;
const MAX_REPEATS = 64;
const CLUSTER_LINE = /^vars definition cluster:([\w+/=-]+)/m;
const LINE =
  /^vars definition ([\w-]+),(\d{1,16}),(\S*)(?: created (\d{1,16}))?(?: shards (\S+))?/gm;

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
  readonly clusterId: string;
  /** The new versions. */
  readonly entries: readonly Entry[];
  /** The digests of those definitions before the change. */
  readonly before: readonly string[];
}

export class Ledger {
  private readonly records = new Map<string, VersionRecord>();
  /** Undefined until there has been a record. */
  private fixedId: string | undefined;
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
    for (const [, name, version, digest, created, shards] of lines.matchAll(LINE)) {
      this.records.set(Buffer.from(name!, 'base64url').toString('latin1'), {
        version: Number(version),
        digest: digest!,
        created: created ? Number(created) : undefined,
        shards: shards?.split(',').filter((id) => id !== '-'),
        received: new Set(),
      });
      this.lastVersion = Math.max(this.lastVersion, Number(version));
    }
    this.fixedId = this.isEmpty
      ? undefined
      : (CLUSTER_LINE.exec(lines)?.[1] ?? deriveClusterId(parts));
  }

  get isEmpty(): boolean {
    return this.records.size === 0;
  }

  get clusterId(): string {
    return this.fixedId ?? deriveClusterId(this.parts);
  }

  toString(): string {
    let text = this.isEmpty ? '' : `vars definition cluster:${this.clusterId}\n`;
    for (const [name, { created, digest, shards, version }] of this.records) {
      text += `vars definition ${Buffer.from(name, 'latin1').toString('base64url')},${version},${digest}`;
      text += `${created ? ` created ${created}` : ''}${shards ? ` shards ${shards.join() || '-'}` : ''}\n`;
    }
    return text;
  }

  /**
   * Undefined if this node has nothing to offer, as after a restart without data. A record counts only while it
   * describes the content: after a restore from a backup, the content has no version, even if it was dropped since.
   */
  entry(name: string): Entry | undefined {
    const record = this.records.get(name);
    const digest = this.store.digest(name);
    const idleMs = this.store.idleMs(name);
    if (record?.digest === digest) {
      const { created, deletesKeys = false, repeats = [], shards, version } = record;
      return { name, version, digest, created, shards, deletesKeys, repeats, idleMs };
    }
    if (digest === '') return undefined;
    const isOriginal = record === undefined && this.parts.view.myself.isVoter;
    return { name, version: UNVERSIONED, digest, isOriginal, idleMs };
  }

  /** In the order in which they must be applied. */
  entries(): Entry[] {
    const names = new Set([...this.tombstones(), ...this.store.names()]);
    return [...names].flatMap((name) => this.entry(name) ?? []);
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
    created,
    deletesKeys = false,
    digest,
    name,
    repeats = [],
    shards,
    version,
  }: Entry): void {
    const old = this.records.get(name);
    // The entry's strings are cut from a message that may list every definition.
    const commands = repeats.map(ownString);
    const received = new Set(commands.filter((command) => old?.received.has(command)));
    this.fixedId = this.clusterId;
    this.records.set(ownString(name), {
      version: Math.max(version, AGREED),
      digest: ownString(digest),
      created,
      shards: shards?.map(ownString),
      deletesKeys,
      repeats: commands,
      received,
    });
    this.lastVersion = Math.max(this.lastVersion, version);
    this.onChange();
  }

  /** For a replica, whose content arrives separately. */
  mirror(entry: Entry): void {
    const old = this.records.get(entry.name);
    if (entry.version === UNVERSIONED) return;
    if (old?.version !== entry.version || old.digest !== entry.digest) this.adopt(entry);
  }

  /** Gives a new version to whatever `change` changes. */
  record(change: () => void, { command, ...cause }: Cause): Commit {
    const { clock, view } = this.parts;
    // A node that has forgotten all others is a cluster of its own, even without CLUSTER RESET.
    if (view.nodes.size === 1) this.fixedId = view.facts.newId();
    const changed = this.changedBy(change);
    const version = Math.max(this.lastVersion + 1, Math.floor(clock.unixMicros()));
    const entries = [...changed].map(([name, before], i) =>
      this.stamp(name, before, version, i === 0 ? { ...cause, command } : cause),
    );
    return { clusterId: this.clusterId, entries, before: [...changed.values()] };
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

  /** Moves to another cluster. What remains of this node's past replaces and drops nothing there, and deletes no keys. */
  join(clusterId: string): void {
    this.forget(this.tombstones());
    for (const [name, { digest }] of this.records) {
      const shards = this.store.idleMs(name) === undefined ? undefined : [];
      this.adopt({ name, version: AGREED, digest, shards });
    }
    this.fixedId = clusterId;
    this.lastVersion = AGREED;
    this.prunedVersion = 0;
  }

  /** Makes the content of these definitions original. */
  forget(names: Iterable<string>): void {
    for (const name of names) if (this.records.delete(name)) this.onChange();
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

  /** @param before the digest before the change */
  private stamp(name: string, before: string, version: number, cause: Cause): Entry {
    const { command, deletesKeys = false, replaces = false } = cause;
    const digest = this.store.digest(name);
    const old = this.records.get(name);
    const isCreated = before === '' && digest !== '';
    const isContinued = !replaces && digest !== '' && old?.digest !== '';
    const repeats = isContinued ? (old?.repeats ?? []).slice(1 - MAX_REPEATS) : [];
    if (command !== undefined) repeats.push(command);
    const created = isCreated ? version : old?.created;
    const shards =
      this.store.idleMs(name) === undefined ? undefined : this.shardsFor(isCreated, old);
    const entry = { name, version, digest, created, shards, deletesKeys, repeats };
    this.adopt(entry);
    if (command !== undefined) this.records.get(name)!.received.add(command);
    return entry;
  }

  private shardsFor(isCreated: boolean, old: VersionRecord | undefined): Entry['shards'] {
    const { all, myself } = this.parts.view;
    if (isCreated) return all.filter((node) => node.isMaster).map((node) => node.shardId);
    // Altering an index that was created on this node alone does not extend its reach.
    return old?.shards ?? (old?.digest && isVersioned(old) ? undefined : [myself.shardId]);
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
