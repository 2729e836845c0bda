/** CONFIG: reads, changes and rewrites the configuration at run time. */
import type { Args } from '../resp/args.js';
import { NO_CONFIG_FILE, SYNTAX_ERROR } from '../resp/errors.js';
import { ReplyError } from '../resp/reply-error.js';
import type { ReplyWriter } from '../resp/reply-writer.js';
import type { Call } from '../server/api/call.js';
import type { CommandFlag, CommandSpec } from '../server/api/command.js';
import { type Config, describeDirectives, isSensitive } from '../server/api/config.js';
import { textsFrom } from './acl/specs.js';
import { answerWith } from './answer.js';

const ADMIN_FLAGS: readonly CommandFlag[] = ['admin', 'noscript', 'loading', 'stale'];
const ON_ALL_NODES = ['request_policy:all_nodes', 'response_policy:all_succeeded'];

const HELP_LINES = [
  'CONFIG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'GET <pattern>',
  '    Return each directive whose name matches <pattern>, with its current value.',
  'INFO <pattern> [<pattern> ...]',
  '    Return the type, flags and valid values of each matching directive.',
  'SET <directive> <value>',
  '    Change a directive at run time. Several pairs are applied together or not at all.',
  'RESETSTAT',
  '    Zero the counters that INFO reports.',
  'REWRITE',
  '    Update the config file to match the running configuration.',
  'HELP',
  '    Print this help.',
];

const get: CommandSpec = {
  name: 'get',
  summary: 'Returns the directives that match glob patterns, with their current values.',
  since: '2.0.0',
  group: 'server',
  complexity: 'O(N) for N directives.',
  arity: -3,
  flags: ADMIN_FLAGS,
  args: 'parameter...',
  history: [['7.0.0', 'Takes several patterns.']],
  reply: { mapOf: 'bulk' },
  run({ args, server, reply }: Call) {
    const found = server.config.getLatin1(textsFrom(args, 2));
    reply.map(found.length);
    for (const [name, text] of found) {
      reply.bulkText(name);
      reply.bulkText(text);
    }
  },
};

const info: CommandSpec = {
  name: 'info',
  summary: 'Returns the type, flags and valid values of the directives that match glob patterns.',
  since: '9.2.0',
  onlyIn: 'valkey',
  group: 'server',
  complexity: 'O(N) for N directives.',
  arity: -3,
  flags: ADMIN_FLAGS,
  args: 'parameter...',
  reply: { arrayOf: { mapOf: 'any' } },
  run({ args, server, reply }: Call) {
    const found = describeDirectives(server.config, textsFrom(args, 2));
    reply.array(found.length);
    for (const fields of found) {
      reply.map(Object.keys(fields).length);
      for (const [name, value] of Object.entries(fields)) {
        reply.bulkText(name);
        if (typeof value === 'string') reply.bulkText(value);
        else reply.bulkTexts(value);
      }
    }
  },
};

const set: CommandSpec = {
  name: 'set',
  summary: 'Changes directives at run time. Either all changes are applied or none.',
  since: '2.0.0',
  group: 'server',
  complexity: 'O(N) for N directives.',
  arity: -4,
  flags: ADMIN_FLAGS,
  args: '(data: parameter value)...',
  history: [['7.0.0', 'Takes several directives with their values.']],
  tips: ON_ALL_NODES,
  reply: 'OK',
  redactedArgs: sensitiveValues,
  run(call: Call) {
    const { args, client, server } = call;
    if (args.count % 2 !== 0) throw SYNTAX_ERROR;
    const pairs: [string, string][] = [];
    for (let i = 2; i < args.count; i += 2) pairs.push([args.text(i), args.text(i + 1)]);
    const origin = { isLocal: client.isLocal, atOnce: !call.canBlock };
    answerWith(call, server.config.setLatin1(pairs, origin), answerSet);
  },
};

/** Indexes of the arguments that are values of secret directives. */
function sensitiveValues(args: Args): readonly number[] {
  const found: number[] = [];
  for (let i = 3; i < args.count; i += 2) if (isSensitive(args.text(i - 1))) found.push(i);
  return found;
}

type SetResult = Awaited<ReturnType<Config['setLatin1']>>;

export function answerSet(reply: ReplyWriter, { error }: SetResult): void {
  if (error === undefined) reply.ok();
  else reply.error(error);
}

const resetstat: CommandSpec = {
  name: 'resetstat',
  summary: 'Zeroes the counters that INFO reports.',
  since: '2.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: ADMIN_FLAGS,
  tips: ON_ALL_NODES,
  reply: 'OK',
  run({ server, reply }: Call) {
    server.stats.reset();
    server.commands.resetStats();
    reply.ok();
  },
};

const rewrite: CommandSpec = {
  name: 'rewrite',
  summary: 'Updates the config file to match the running configuration.',
  since: '2.8.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: ADMIN_FLAGS,
  tips: ON_ALL_NODES,
  reply: 'OK',
  run({ server, reply }: Call) {
    const { config, log } = server;
    if (config.rewriter === undefined) {
      throw NO_CONFIG_FILE;
    }
    const failure = config.rewriter(false);
    if (failure !== undefined) {
      log.warning(`CONFIG REWRITE failed: ${failure.reason}`);
      throw new ReplyError(`ERR Rewriting config file: ${failure.reason}`);
    }
    server.persistence.configRewritten();
    server.replication.configRewritten();
    log.notice('CONFIG REWRITE executed with success.');
    reply.ok();
  },
};

const help: CommandSpec = {
  name: 'help',
  summary: 'Lists the subcommands with their syntax.',
  since: '5.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: ['loading', 'stale'],
  reply: { arrayOf: 'status' },
  run({ reply }: Call) {
    reply.statuses(HELP_LINES);
  },
};

export const config: CommandSpec = {
  name: 'config',
  summary: 'Reads, changes and saves the configuration.',
  since: '2.0.0',
  group: 'server',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [get, help, info, resetstat, rewrite, set],
};
