/** A cluster node, and a record of the keys and indexes that it has had. It knows nothing of versions or exchanges. */
import { slotOfName } from '../../../../src/keyspace/key-slot.js';
import { searchOf } from '../../../../src/modules/search/engine/part.js';
import type { Definition } from '../../../../src/modules/search/schema.js';
import { ClusterServer } from '../servers/cluster-server.js';
import { KEYS } from './data.js';

const PLACES = KEYS.map((key) => [key, Buffer.from(key), slotOfName(key)] as const);

export class SearchNode extends ClusterServer {
  /** Whether it is out of the clients' use, because the operator has yet to add it. */
  isOutside = false;
  /** Whether it is being reset, or used on its own or in another cluster. */
  isDetached = false;
  /** Its keys, each with the time from which it has been there. */
  readonly keys = new Map<string, number>();
  /** Its indexes at the last `observe`. */
  indexes: readonly Definition[] = [];
  /** For each key whose slot it has owned: until when. */
  readonly ownedUntilUs = new Map<string, number>();
  /** Whether it is a master with slots of the cluster. */
  isServing = false;
  /** When its process became ready. */
  readyUs = 0;
  /** When it first knew another node of the cluster. */
  joinedUs = Infinity;
  private readonly removedUs = new Map<Definition, number>();

  override owns(slot: number): boolean {
    return !this.isDetached && super.owns(slot);
  }

  /** Updates the record. @returns the keys that have disappeared from slots that it owns */
  observe(): string[] {
    const {
      host: { world },
      keys,
      ownedUntilUs,
      server,
    } = this;
    const indexes = [...searchOf(this).indexes.values()].map(({ definition }) => definition);
    for (const old of this.indexes)
      if (!indexes.includes(old)) this.removedUs.set(old, world.nowUs);
    this.indexes = indexes;
    this.isServing = !this.isDetached && this.view.myself.isVoter;
    if (!this.isDetached && this.view.all.length > 1)
      this.joinedUs = Math.min(this.joinedUs, world.nowUs);
    const db = server.keyspace.databases[0]!;
    const lost: string[] = [];
    for (const [key, bytes, slot] of PLACES) {
      const wasOwner = ownedUntilUs.get(key) === Infinity;
      const isOwner = this.owns(slot);
      if (isOwner !== wasOwner) ownedUntilUs.set(key, isOwner ? Infinity : world.nowUs);
      if (db.find(bytes, 0, bytes.length, 0) !== 0) keys.set(key, keys.get(key) ?? world.nowUs);
      else if (keys.delete(key) && wasOwner && isOwner) lost.push(key);
    }
    return lost;
  }

  /** The indexes that it has had at any time since then. */
  indexesSince(atUs: number): Definition[] {
    const removed = [...this.removedUs].flatMap(([index, us]) => (us >= atUs ? [index] : []));
    return [...this.indexes, ...removed];
  }

  /** Its indexes and aliases as a text, for comparing nodes. */
  get summary(): string {
    const describe = ({ aliases, fields, name, prefixes, temporaryMs }: Definition) =>
      [name, ...prefixes, temporaryMs, ...fields.map((field) => field.name), ...aliases].join(' ');
    return `[${this.indexes.map(describe).sort().join(', ')}]`;
  }
}
