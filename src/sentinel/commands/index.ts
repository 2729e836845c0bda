/**
 * The command table in Sentinel mode: SENTINEL, plus the core commands that have the `sentinel`
 * flag.
 */
import { coreCommands } from '../../commands/index.js';
import { helpCommand } from '../../commands/server/help.js';
import { describeSubcommands } from '../../commands/usage.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { HELLO_CHANNEL } from '../../server/api/replication/replication.js';
import { configSubcommands } from './config.js';
import { masterSubcommands } from './masters.js';
import { questions } from './questions.js';
import { COMMON, sentinelOf } from './subcommand.js';

const ONLY_HELLOS = new ReplyError('ERR Only HELLO messages are accepted by Sentinel instances.');

/** Handlers that replace the normal ones in Sentinel mode. */
const OWN_HANDLERS: Readonly<Record<string, (call: Call) => void>> = {
  publish(call) {
    if (call.args.text(1) !== HELLO_CHANNEL) throw ONLY_HELLOS;
    sentinelOf(call).state.hellos.hear(call.args.text(2));
    call.reply.int(1);
  },
  role(call) {
    call.reply.array(2);
    call.reply.bulkText('sentinel');
    call.reply.bulkTexts([...sentinelOf(call).state.view.groups.keys()]);
  },
};

export function sentinelCommands(): CommandSpec[] {
  const subcommands = [...questions, ...masterSubcommands, ...configSubcommands];
  const help = helpCommand('SENTINEL', '6.2.0', [], () => describeSubcommands(subcommands));
  const sentinel: CommandSpec = {
    ...COMMON,
    name: 'sentinel',
    summary: 'Inspects and controls this Sentinel and the masters that it monitors.',
    arity: -2,
    reply: 'any',
    subcommands: [...subcommands, { ...help, group: 'sentinel' }],
  };
  const shared = coreCommands.filter(isForSentinels).map((spec) => ({
    ...spec,
    run: OWN_HANDLERS[spec.name] ?? spec.run,
    subcommands: spec.subcommands?.filter(isForSentinels),
  }));
  return [...shared, sentinel];
}

function isForSentinels({ flags, name }: CommandSpec): boolean {
  return flags.includes('sentinel') || name === 'help';
}
