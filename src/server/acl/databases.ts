/**
 * Database permissions (`db=1,2`, as in Valkey 9.1): checks the databases that a request accesses.
 */
import type { Args } from '../../resp/args.js';
import { type Command, CommandBit } from '../api/command-table.js';
import { namedDatabases } from '../api/databases.js';
import { takesKeys } from '../api/keys.js';

/**
 * @param selected the client's selected database
 * @returns the index of the argument that names a forbidden database, 0 if the command accesses one
 *   implicitly, or undefined if all are allowed
 */
export function deniedDatabase(
  allowed: readonly number[],
  command: Command,
  args: Args,
  selected: number,
): number | undefined {
  if (command.spec.databases?.use === 'all') return 0;
  if (!allowed.includes(selected) && usesSelected(command, args)) return 0;
  return namedDatabases(command, args).find(({ db }) => !allowed.includes(db))?.at;
}

function usesSelected({ bits, spec }: Command, args: Args): boolean {
  if (spec.databases?.use === 'swap') return false;
  return (
    (bits & (CommandBit.Write | CommandBit.Readonly)) !== 0 ||
    (args.count > 1 && takesKeys(spec)) ||
    spec.module !== undefined
  );
}
