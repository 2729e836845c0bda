/** The flags that a script declares, as bits, and their effect on the command that runs it. */
import { SCRIPT_FLAGS } from '../../lua/host/engine.js';
import { CommandBit } from '../api/command-table.js';

/** The first five bits are in the order of SCRIPT_FLAGS. */
export const ScriptFlag = {
  NoWrites: 1 << 0,
  AllowOom: 1 << 1,
  AllowStale: 1 << 2,
  NoCluster: 1 << 3,
  AllowCrossSlotKeys: 1 << 4,
  /** The script has no shebang (`#!`), so each command that it calls is checked separately. */
  Undeclared: 1 << 5,
  /** The shebang has Upstash's `allow-key-locking` or `script_name`. Neither has an effect here. */
  Upstash: 1 << 6,
} as const;

/** @param names members of SCRIPT_FLAGS */
export function scriptFlagBits(names: readonly string[]): number {
  let bits = 0;
  for (const name of names) bits |= 1 << (SCRIPT_FLAGS as readonly string[]).indexOf(name);
  return bits;
}

/** The names of the flags that are set. */
export function scriptFlagNames(bits: number): readonly string[] {
  return SCRIPT_FLAGS.filter((_, i) => (bits & (1 << i)) !== 0);
}

/**
 * Adjusts the CommandBit flags of EVAL or FCALL to the script's flags: whether it writes, is denied
 * when out of memory, and may run on a stale replica (Redis's scriptFlagsToCmdFlags).
 */
export function commandBitsOf(commandBits: number, flags: number): number {
  if ((flags & ScriptFlag.Undeclared) !== 0) return commandBits;
  let bits =
    commandBits &
    ~(CommandBit.Stale | CommandBit.DenyOom | CommandBit.Write | CommandBit.MayReplicate);
  if ((flags & (ScriptFlag.AllowOom | ScriptFlag.NoWrites)) === 0) bits |= CommandBit.DenyOom;
  bits |= (flags & ScriptFlag.NoWrites) === 0 ? CommandBit.Write : CommandBit.Readonly;
  if ((flags & ScriptFlag.AllowStale) !== 0) bits |= CommandBit.Stale;
  return bits;
}

/** Whether the commands of a script with these flags may use different slots in a cluster. */
export function allowsAnySlot(flags: number): boolean {
  return (flags & (ScriptFlag.Undeclared | ScriptFlag.AllowCrossSlotKeys)) !== 0;
}
