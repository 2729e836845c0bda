/** Input and output shared by SINTER, SUNION, SDIFF and their STORE variants. */

import type { Database } from '../../keyspace/database.js';
import { DetachedValue } from '../../keyspace/detached-value.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { SET_MEMBERS } from '../../keyspace/hash/field-types.js';
import type { HashTable } from '../../keyspace/hash/hash-table.js';
import { emptyTable } from '../../keyspace/hash/member-table.js';
import { finishTimed } from '../../keyspace/hash/timed-value.js';
import { isTimedSet, Kind, KindSet } from '../../keyspace/kinds.js';
import type { FreeSet } from '../../keyspace/set/free-set.js';
import type { KeySet, StoredSet } from '../../keyspace/set/key-set.js';
import type { Call } from '../../server/api/call.js';
import { deleteDestination } from '../delete-destination.js';
import { expireAll, isWrite, membersNow } from './lazy-expiry.js';
import { view } from './open.js';

/** One of a command's sets. A view is costly to create, so many sets take turns with one. */
export class Source {
  readonly size: number;
  readonly isTimed: boolean;
  /** Members that expired before this time are hidden. */
  private readonly now: number;
  private readonly db: Database;
  private probe: StoredSet;

  constructor(
    call: Call,
    private readonly entry: number,
    private readonly shared: KeySet,
  ) {
    this.db = call.db;
    this.isTimed = isTimedSet(call.db.kind(entry));
    this.now = this.isTimed ? membersNow(call) : 0;
    this.probe = shared.open(call.db, entry, this.now);
    this.size = this.probe.size;
  }

  /** A view for traversal, which is valid until any source is opened again. */
  open(): StoredSet {
    return view(0).open(this.db, this.entry, this.now);
  }

  /** Whether it has the current member of another set. */
  hasCurrent({ buf, off, len, hash }: StoredSet): boolean {
    const { entry } = this;
    if (this.probe.entry !== entry) this.probe = this.shared.open(this.db, entry, this.now);
    return this.probe.has(buf, off, len, hash);
  }
}

export interface Sources {
  /** The existing sets in argument order, without duplicates. */
  readonly sets: Source[];
  /** Whether any key is missing, which counts as an empty set. */
  readonly someMissing: boolean;
  /** Whether the first key exists. */
  readonly hasFirst: boolean;
  /** Whether the first key is given more than once. */
  readonly firstTwice: boolean;
  /** Number of existing keys; `members` is their total size. A repeated key counts each time. */
  readonly named: number;
  readonly members: number;
}

/** Looks up the sets of arguments `from` to `end` - 1. @throws WRONGTYPE */
export function openSources(call: Call, from: number, end: number): Sources {
  const entries: number[] = [];
  // Do all lookups first, because a lookup may delete an expired key.
  for (let i = from; i < end; i++) {
    const e = call.readKind(i, KindSet.Set);
    entries.push(isWrite(call) ? expireAll(call, e) : e);
  }
  const first = entries[0]!;
  const sets: Source[] = [];
  const byEntry = new Map<number, Source>();
  let named = 0;
  let members = 0;
  for (const e of entries) {
    if (e === 0) continue;
    let set = byEntry.get(e);
    if (set === undefined) {
      set = new Source(call, e, view(1 + sets.length));
      byEntry.set(e, set);
      sets.push(set);
    }
    named++;
    members += set.size;
  }
  return {
    sets,
    someMissing: named < entries.length,
    hasFirst: first !== 0,
    firstTwice: first !== 0 && entries.lastIndexOf(first) > 0,
    named,
    members,
  };
}

type PickTime = (aMs: number, bMs: number) => number;

/**
 * Stores the result at argument 1, or deletes that key if the result is empty, and replies with its
 * size.
 * @param pick chooses the expiry time of a member that has one in several of `sets`
 */
export function storeResult(
  call: Call,
  result: FreeSet,
  sets: readonly Source[],
  event: string,
  pick: PickTime = Math.min,
): void {
  const { size } = result;
  if (size === 0) {
    result.dispose();
    storeNothing(call);
    return;
  }
  const { buf, off, len } = result.bytes.range;
  const timed = sets.some((set) => set.isTimed) ? withTtls(call.db, result, sets, pick) : undefined;
  if (timed !== undefined) putTimed(call, result, timed);
  else if (result.kind === Kind.SetDict) call.putObject(1, Kind.SetDict, result.table!);
  else call.putRaw(1, result.kind, buf, off, len);
  call.reply.int(size);
  call.changed(1, EventClass.Set, event);
}

/** A copy of the result with the TTLs of its members; undefined if none has one. */
function withTtls(
  db: Database,
  result: FreeSet,
  sets: readonly Source[],
  pick: PickTime,
): HashTable | undefined {
  const table = emptyTable(SET_MEMBERS, db, result.size);
  for (result.rewind(); result.next();) {
    const { buf, off, len, hash } = result;
    if (table.find(buf, off, len, hash) === 0) table.add(buf, off, len, buf, 0, 0);
  }
  for (const source of sets.filter((set) => set.isTimed)) {
    const set = source.open();
    const smaller = source.size <= result.size ? set : result;
    for (smaller.rewind(); smaller.next();) {
      const { buf, off, len, hash } = smaller;
      if ((smaller !== set && !set.has(buf, off, len, hash)) || set.expiresAt === 0) continue;
      const f = table.find(buf, off, len, hash);
      if (f !== 0)
        table.setFieldExpiry(f, pick(set.expiresAt, table.expiresAt(f) || set.expiresAt));
    }
  }
  if (table.hasFieldTtls) return table;
  db.discarded.add(table.dispose());
  return undefined;
}

/** Stores `table` at argument 1, and frees the result that it is a copy of. */
function putTimed(call: Call, result: FreeSet, table: HashTable): void {
  const value = new DetachedValue();
  finishTimed(call.db, table, value, result.fitsListpack);
  result.dispose();
  const { kind, buf, off, len, object } = value;
  const e =
    object === undefined ? call.putRaw(1, kind, buf, off, len) : call.putObject(1, kind, object);
  call.db.content.setFieldExpiry(e, value.fieldExpiryMs);
}

/** Handles an empty result: deletes the key of argument 1, whatever its type. */
export function storeNothing(call: Call): void {
  deleteDestination(call, 1);
  call.reply.int(0);
}
