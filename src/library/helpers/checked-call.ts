/**
 * Implements `call` and `callWith`: validates the arguments, rejects the commands that cannot run without a
 * connection or that belong to another cluster node, and converts the reply without losing bytes or digits.
 */
import { Args } from '../../resp/args.js';
import { CommandBit } from '../../server/api/command-table.js';
import { slotArguments } from '../../server/api/keys.js';
import { NEEDS_PERSISTENT_CONNECTION, Trait } from '../../server/api/traits.js';
import { CommandError } from '../../server/network/link.js';
import type { CallOptions, ExactReply } from '../server-types.js';
import { converted, readCallOptions, wordBytes } from './call-values.js';
import type { DirectCommands } from './direct-commands.js';

/** @throws TypeError for an invalid option or argument, or CommandError */
export function checkedCall(
  direct: DirectCommands,
  options: CallOptions,
  words: readonly unknown[],
): ExactReply {
  const { bigints, buffers, db } = readCallOptions(options);
  const args = Args.from(words.map(wordBytes));
  const command = direct.find(args);
  if (command.has(NEEDS_PERSISTENT_CONNECTION | Trait.UsesConnection))
    throw new CommandError(`ERR '${command.fullName}' needs a connection: send it with a client`);
  if ((command.bits & CommandBit.Write) !== 0)
    for (const i of slotArguments(command, args)) direct.expectOwnKey(args.view(i));
  return converted(direct.runRaw(args, db), buffers, bigints);
}
