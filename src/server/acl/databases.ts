/** Which databases a request uses, for users that may not use all (`db=1,2`, as in Valkey 9.1). */
import type { Args } from '../../resp/args.js';
import { type Command, CommandBit } from '../api/command-table.js';
import { takesKeys } from '../api/keys.js';

/**
 * @param selected the client's database
 * @returns the argument that names a forbidden one; 0: the command itself uses one; undefined: all are allowed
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
    // What is no number is refused by the command.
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
