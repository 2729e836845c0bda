/**
 * Finds the databases that a request names, from its command's `databases` declaration. ACL checks,
 * cluster routing and snapshots use this before the command runs.
 *
 * An argument that is not an integer names no database, because the command will reject it. The
 * numbers are not checked against the `databases` directive.
 */
import type { Args } from '../../resp/args.js';
import { parseInteger } from '../../text/int64.js';
import type { Command } from './command-table.js';

export interface NamedDatabase {
  /** The index of the argument. */
  readonly at: number;
  readonly db: number;
}

export function namedDatabases({ spec }: Command, args: Args): NamedDatabase[] {
  return (spec.databases?.positions?.(args) ?? [])
    .map((at) => ({ at, db: parseInteger(args.buf, args.off(at), args.len(at)) }))
    .filter(({ db }) => !Number.isNaN(db));
}

/** The number of the database that a request selects, or writes its result to. */
export function databaseFor(
  use: 'select' | 'destination',
  command: Command,
  args: Args,
): number | undefined {
  return command.spec.databases?.use === use ? namedDatabases(command, args).at(-1)?.db : undefined;
}
