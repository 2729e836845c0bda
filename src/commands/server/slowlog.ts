/** SLOWLOG and COMMANDLOG: the logs of slow commands, large requests and large replies. */

import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { SlowLogApi, SlowLogEntry } from '../../server/api/slowlog.js';
import { badSubcommand } from '../bad-subcommand.js';
import { describeSubcommands } from '../usage.js';
import { helpCommand } from './help.js';

const DEFAULT_COUNT = 10;
/** Asks for all entries. */
const ALL = -1;
const BAD_COUNT = new ReplyError('ERR count should be greater than or equal to -1');
const BAD_TYPE = new ReplyError(
  'ERR type should be one of the following: slow, large-request, large-reply',
);

const COMMON = {
  since: '2.2.12',
  group: 'server',
  arity: 2,
  flags: ['admin', 'loading', 'stale'],
} as const satisfies Partial<CommandSpec>;

const get: CommandSpec = {
  ...COMMON,
  name: 'get',
  summary: 'Returns the newest entries of the slow log.',
  complexity: 'O(N) for N entries returned.',
  arity: -2,
  args: '[count:int]',
  history: [['4.0.0', "Also returns the client's address and name."]],
  tips: ['request_policy:all_nodes', 'nondeterministic_output'],
  reply: {
    arrayOf: {
      tuple: ['integer', 'integer', 'integer', { arrayOf: 'bulk' }, 'bulk', 'bulk'],
    },
  },
  run(call: Call) {
    const { args, reply, server } = call;
    if (args.count > 3) throw badSubcommand(call);
    replyNewest(reply, server.slowLog, args.count === 3 ? countArg(call) : DEFAULT_COUNT);
  },
};

function countArg({ args }: Call): number {
  return args.intWithin(2, ALL, Number.POSITIVE_INFINITY, BAD_COUNT, BAD_COUNT);
}

function replyNewest(reply: ReplyWriter, log: SlowLogApi, count: number): void {
  const entries = log.newest(count === ALL ? log.length : count);
  reply.array(entries.length);
  for (const entry of entries) replyEntry(reply, entry);
}

function replyEntry(reply: ReplyWriter, entry: SlowLogEntry): void {
  reply.array(6);
  reply.int(entry.id);
  reply.int(entry.timeSec);
  reply.int(entry.cost);
  reply.array(entry.args.length);
  for (const arg of entry.args) reply.bulk(arg, 0, arg.length);
  reply.bulkText(entry.addr);
  reply.bulkText(entry.clientName);
}

const len: CommandSpec = {
  ...COMMON,
  name: 'len',
  summary: 'Counts the entries in the slow log.',
  complexity: 'O(1)',
  tips: ['request_policy:all_nodes', 'response_policy:agg_sum', 'nondeterministic_output'],
  reply: 'integer',
  run({ reply, server }: Call) {
    reply.int(server.slowLog.length);
  },
};

const reset: CommandSpec = {
  ...COMMON,
  name: 'reset',
  summary: 'Empties the slow log.',
  complexity: 'O(N) for N entries.',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  reply: 'OK',
  run({ reply, server }: Call) {
    server.slowLog.reset();
    reply.ok();
  },
};

export const slowlog: CommandSpec = {
  name: 'slowlog',
  summary: 'Reads and resets the slow log.',
  since: '2.2.12',
  group: 'server',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    get,
    len,
    reset,
    helpCommand(
      'SLOWLOG',
      '6.2.0',
      [],
      [
        'GET [<count>]',
        '    Return the newest <count> entries (10 if not given, all if -1), newest first:',
        '    id, Unix time, microseconds taken, arguments, client address, client name.',
        'LEN',
        '    Return the number of entries.',
        'RESET',
        '    Remove all entries.',
      ],
    ),
  ],
};

const TYPE = '(type: SLOW|LARGE-REQUEST|LARGE-REPLY)';
const BY_TYPE = { since: '8.1.0', arity: 3, args: TYPE, history: undefined };

/** The command log that the last argument names. */
function namedLog({ args, server }: Call): SlowLogApi {
  const i = args.count - 1;
  if (args.is(i, 'SLOW')) return server.slowLog;
  if (args.is(i, 'LARGE-REQUEST')) return server.traffic.largeRequests;
  if (args.is(i, 'LARGE-REPLY')) return server.traffic.largeReplies;
  throw BAD_TYPE;
}

const OF_COMMANDLOG: readonly CommandSpec[] = [
  {
    ...get,
    ...BY_TYPE,
    summary: 'Returns the newest entries of a command log; a count of -1 returns all.',
    arity: 4,
    args: `count:int ${TYPE}`,
    run(call: Call) {
      const count = countArg(call);
      replyNewest(call.reply, namedLog(call), count);
    },
  },
  {
    ...len,
    ...BY_TYPE,
    summary: 'Counts the entries in a command log.',
    run: (call: Call) => call.reply.int(namedLog(call).length),
  },
  {
    ...reset,
    ...BY_TYPE,
    summary: 'Empties a command log.',
    run(call: Call) {
      namedLog(call).reset();
      call.reply.ok();
    },
  },
];

export const commandlog: CommandSpec = {
  ...slowlog,
  name: 'commandlog',
  summary: 'Reads and resets the logs of slow commands, large requests and large replies.',
  since: '8.1.0',
  onlyIn: 'valkey',
  subcommands: [
    ...OF_COMMANDLOG,
    helpCommand('COMMANDLOG', '8.1.0', [], () => describeSubcommands(OF_COMMANDLOG)),
  ],
};
