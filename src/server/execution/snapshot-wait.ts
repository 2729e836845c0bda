/**
 * Keeps the first write to a large value during a snapshot from stalling the server.
 *
 * The snapshot needs the old value before it changes, so a command that writes such a key is
 * delayed. Each retry serializes one slice of the value, and other clients are served in between.
 *
 * The keys are predicted from the command's declaration, and the prediction only affects latency. A
 * missed key (one that a script does not declare) is serialized in one step when the handler looks
 * it up for writing.
 */
import type { Database } from '../../keyspace/database.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { isObject, Kind } from '../../keyspace/kinds.js';
import type { ModuleValue } from '../../keyspace/module/module-value.js';
import type { Args } from '../../resp/args.js';
import type { KeyFlag } from '../api/command.js';
import { type Command, MAY_CHANGE } from '../api/command-table.js';
import { databaseFor } from '../api/databases.js';
import { keyPositions, keyRanges, lastIndex } from '../api/keys.js';

/** Flags of keys that are only read, or are replaced or removed as a whole. */
const NOT_IN_PLACE: readonly KeyFlag[] = ['RO', 'OW', 'RM'];

export interface Request {
  readonly command: Command;
  readonly args: Args;
}

/**
 * Whether the command must be retried later. If so, one slice of a pending value has been
 * serialized.
 */
export function waitsForSnapshot(db: Database, command: Command, args: Args): boolean {
  const { cut } = db;
  if (cut === undefined || (command.bits & MAY_CHANGE) === 0) return false;
  if (!namesObject(db, command, args)) return false;
  return entriesChangedInPlace(db, command, args).some((e) => !cut.encodeAhead(e));
}

/**
 * Like `waitsForSnapshot`, for a transaction's requests. @param db the database of the first one
 */
export function anyWaitsForSnapshot(
  { databases }: Keyspace,
  db: Database,
  requests: Iterable<Request>,
  waits: typeof waitsForSnapshot = waitsForSnapshot,
): boolean {
  for (const { command, args } of requests) {
    const selected = databaseFor('select', command, args);
    if (selected !== undefined) db = databases[selected] ?? db;
    else if (waits(db, command, args)) return true;
  }
  return false;
}

/** The entries that a command is expected to change in place. */
export function entriesChangedInPlace(db: Database, command: Command, args: Args): number[] {
  const { spec } = command;
  const entries: number[] = [];
  for (const { flags, index } of keyPositions(command, args)) {
    if (!spec.changesReadOnlyKeys && flags.some((flag) => NOT_IN_PLACE.includes(flag))) continue;
    const e = find(db, args, index);
    if (e === 0) continue;
    entries.push(e);
    if (db.kind(e) !== Kind.Module) continue;
    for (const name of (db.peekObject(e) as ModuleValue).linkedKeys(db)) {
      const linked = db.find(Buffer.from(name, 'latin1'), 0, name.length, 0);
      if (linked !== 0) entries.push(linked);
    }
  }
  return entries;
}

/** Whether one of the keys has a value that may be large. */
function namesObject(db: Database, command: Command, args: Args): boolean {
  for (const range of keyRanges(command, args)) {
    for (let i = range.first; i <= lastIndex(range, args); i += range.step) {
      const e = find(db, args, i);
      if (e !== 0 && isObject(db.kind(e))) return true;
    }
  }
  return false;
}

function find(db: Database, args: Args, i: number): number {
  const at = args.base + i;
  return db.find(args.buf, args.offs[at]!, args.lens[at]!, args.hashes[at]!);
}
