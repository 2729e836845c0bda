/** Input and output shared by SINTER, SUNION, SDIFF and their STORE variants. */

import type { Database } from '../../keyspace/database.js';
import { EventClass } from '../../keyspace/events.js';
import { Kind, KindSet } from '../../keyspace/kinds.js';
import type { FreeSet } from '../../keyspace/set/free-set.js';
import type { KeySet } from '../../keyspace/set/key-set.js';
import type { Call } from '../../server/api/call.js';
import { deleteDestination } from '../delete-destination.js';
import { view } from './open.js';

/** One of a command's sets. A view is costly to create, so many sets take turns with one. */
export class Source {
  readonly size: number;

  constructor(
    private readonly db: Database,
    private readonly entry: number,
    private readonly probe: KeySet,
  ) {
    this.size = probe.attach(db, entry).size;
  }

  /** A view for traversal, which is valid until any source is opened again. */
  open(): KeySet {
    return view(0).attach(this.db, this.entry);
  }

  /** Whether it has the current member of another set. */
  hasCurrent({ buf, off, len, hash }: KeySet): boolean {
    const { entry, probe } = this;
    if (probe.entry !== entry) probe.attach(this.db, entry);
    return probe.has(buf, off, len, hash);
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
  for (let i = from; i < end; i++) entries.push(call.readKind(i, KindSet.Set));
  const first = entries[0]!;
  const sets: Source[] = [];
  const byEntry = new Map<number, Source>();
  let named = 0;
  let members = 0;
  for (const e of entries) {
    if (e === 0) continue;
    let set = byEntry.get(e);
    if (set === undefined) {
      set = new Source(call.db, e, view(1 + sets.length));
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

/**
 * Stores the result at argument 1, or deletes that key if the result is empty, and replies with its
 * size.
 */
export function storeResult(call: Call, result: FreeSet, event: string): void {
  const { size } = result;
  if (size === 0) {
    result.dispose();
    storeNothing(call);
    return;
  }
  const { buf, off, len } = result.bytes.range;
  if (result.kind === Kind.SetDict) call.putObject(1, Kind.SetDict, result.table!);
  else call.putRaw(1, result.kind, buf, off, len);
  call.reply.int(size);
  call.changed(1, EventClass.Set, event);
}

/** Handles an empty result: deletes the key of argument 1, whatever its type. */
export function storeNothing(call: Call): void {
  deleteDestination(call, 1);
  call.reply.int(0);
}
