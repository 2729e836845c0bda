/**
 * Database permissions (`db=1,2`, as in Valkey 9.1): checks the databases that a request accesses.
 */
import type { Args } from '../../resp/args.js';
import { type Command, CommandBit } from '../api/command-table.js';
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
  if (command.fullName === 'flushall') return 0;
  if (!allowed.includes(selected) && usesSelected(command)) return 0;
  return databaseArguments(command, args).find((i) => {
    const index = Number(args.text(i));
    // The command itself rejects an argument that is not a number.
    return !Number.isNaN(index) && !allowed.includes(index);
  });
}

function usesSelected({ bits, fullName, spec }: Command): boolean {
  if (fullName === 'swapdb') return false;
  return (
    (bits & (CommandBit.Write | CommandBit.Readonly)) !== 0 ||
    takesKeys(spec) ||
    spec.module !== undefined
  );
}

function databaseArguments({ fullName }: Command, args: Args): number[] {
  if (fullName === 'select') return [1];
  if (fullName === 'swapdb') return [1, 2];
  if (fullName === 'move') return [2];
  const found: number[] = [];
  if (fullName !== 'copy') return found;
  for (let i = 4; i < args.count; i++) if (args.is(i - 1, 'DB')) found.push(i);
  return found;
}
