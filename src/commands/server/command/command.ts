/** COMMAND: introspection of the command table, derived from the declarations. */
import type { Call } from '../../../server/api/call.js';
import type { CommandSpec } from '../../../server/api/command.js';
import { helpCommand } from '../help.js';
import { commandDocs } from './docs.js';
import { commandInfo, replyCommandInfo } from './info.js';
import { commandGetKeys, commandGetKeysAndFlags } from './keys.js';
import { commandList } from './list.js';

const count: CommandSpec = {
  name: 'count',
  summary: 'Counts the commands.',
  since: '2.8.13',
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: ['loading', 'stale', 'sentinel'],
  categories: ['connection'],
  reply: 'integer',
  run({ commands, reply }: Call) {
    reply.int(commands.all.length);
  },
};

const help = helpCommand(
  'COMMAND',
  '5.0.0',
  ['connection'],
  [
    '(no subcommand)',
    '    Return COMMAND INFO for all commands.',
    'COUNT',
    '    Count the commands.',
    'LIST',
    '    Return the names of all commands.',
    'INFO [<command-name> ...]',
    '    Return arity, flags, keys and ACL categories of commands (default: all).',
    'DOCS [<command-name> ...]',
    '    Return the documentation of commands (default: all).',
    'GETKEYS <full-command>',
    '    Return the arguments of <full-command> that are keys.',
    'GETKEYSANDFLAGS <full-command>',
    '    Like GETKEYS, with the access flags of each key.',
  ],
);

export const command: CommandSpec = {
  name: 'command',
  summary: 'Returns COMMAND INFO for all commands.',
  since: '2.8.13',
  group: 'server',
  complexity: 'O(N) for N commands in the command table.',
  arity: -1,
  flags: ['loading', 'stale', 'sentinel'],
  traits: ['Handshake'],
  categories: ['connection'],
  tips: ['nondeterministic_output_order'],
  reply: { arrayOf: 'any' },
  subcommands: [
    count,
    commandInfo,
    commandGetKeys,
    commandGetKeysAndFlags,
    commandList,
    commandDocs,
    help,
  ],
  run({ commands, reply }: Call) {
    reply.array(commands.all.length);
    for (const each of commands.all) replyCommandInfo(reply, each);
  },
};
