/** COMMAND GETKEYS and GETKEYSANDFLAGS: the keys among a command's arguments. */
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { CommandSpec } from '../../../server/api/command.js';
import { type Command, fitsArity } from '../../../server/api/command-table.js';
import { type KeyPosition, keyPositions, takesKeys } from '../../../server/api/keys.js';
import { replyKeyFlags } from './info.js';

const INVALID_COMMAND = new ReplyError('ERR Invalid command specified');
const NO_KEY_ARGUMENTS = new ReplyError('ERR The command has no key arguments');
const WRONG_COUNT = new ReplyError('ERR Invalid number of arguments specified for command');
const INVALID_ARGUMENTS = new ReplyError('ERR Invalid arguments specified for command');

/** Number of arguments before the command being analyzed. */
const BEFORE = 2;

export const commandGetKeys: CommandSpec = {
  name: 'getkeys',
  summary: 'Returns the arguments of a given command that are keys.',
  since: '2.8.13',
  group: 'server',
  complexity: 'O(N) for N arguments.',
  arity: -3,
  flags: ['loading', 'stale', 'sentinel'],
  categories: ['connection'],
  args: 'command [arg]...',
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    const { reply } = call;
    const keys = keysAsked(call);
    reply.array(keys.length);
    for (const { index } of keys) replyArgument(call, index);
  },
};

export const commandGetKeysAndFlags: CommandSpec = {
  name: 'getkeysandflags',
  summary: 'Returns the arguments of a given command that are keys, each with its access flags.',
  since: '7.0.0',
  group: 'server',
  complexity: 'O(N) for N arguments.',
  arity: -3,
  flags: ['loading', 'stale', 'sentinel'],
  categories: ['connection'],
  args: 'command [arg]...',
  reply: { arrayOf: { tuple: ['bulk', { setOf: 'status' }] } },
  run(call: Call) {
    const { reply } = call;
    const keys = keysAsked(call);
    reply.array(keys.length);
    for (const { index, flags } of keys) {
      reply.array(2);
      replyArgument(call, index);
      replyKeyFlags(reply, flags);
    }
  },
};

function replyArgument({ args, reply }: Call, index: number): void {
  reply.bulk(args.buf, args.off(BEFORE + index), args.len(BEFORE + index));
}

/** @throws ReplyError if the given command is unknown, malformed or has no keys */
function keysAsked(call: Call): readonly KeyPosition[] {
  const asked = askedCommand(call);
  if (asked === undefined) throw INVALID_COMMAND;
  const { spec } = asked;
  const request = call.args.tail(BEFORE);
  // EXEC has keys only in its newer syntax.
  if (!takesKeys(spec) || (!spec.keys && spec.exceedsArity?.(request) === false))
    throw NO_KEY_ARGUMENTS;
  if (!fitsArity(asked, request)) throw WRONG_COUNT;
  const keys = keyPositions(asked, request);
  if (keys.length === 0 && !spec.flags.includes('no_mandatory_keys')) throw INVALID_ARGUMENTS;
  return keys;
}

function askedCommand({ args, commands }: Call): Command | undefined {
  const command = commands.byName(args.text(BEFORE));
  // Reject names such as `config|get`: the subcommand must be a separate argument.
  if (command === undefined || command.parent !== undefined) return undefined;
  if (command.subcommands === undefined || args.count === BEFORE + 1) return command;
  return command.subcommands.get(args.text(BEFORE + 1).toLowerCase());
}
