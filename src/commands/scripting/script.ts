/** SCRIPT: manages the script cache, kills scripts and enables the debugger. */
import { LAZY_FREE_FROM } from '../../keyspace/free-effort.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { helpCommand } from '../server/help.js';
import { flushesLazily, isFlushMode } from './flush-mode.js';
import { killCommand } from './kill-command.js';

const FLUSH_MODES = new ReplyError('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
const DEBUG_MODES = new ReplyError('ERR Use SCRIPT DEBUG YES/SYNC/NO');
const NO_SCRIPT = new ReplyError('NOSCRIPT No matching script.');

const COMMON = {
  group: 'scripting',
  flags: ['noscript'],
} as const satisfies Partial<CommandSpec>;

const load: CommandSpec = {
  ...COMMON,
  name: 'load',
  summary: 'Compiles and caches a script, and returns its SHA-1 for EVALSHA.',
  since: '2.6.0',
  complexity: 'O(N) for N bytes of source.',
  arity: 3,
  flags: ['noscript', 'stale'],
  traits: ['GrowsHeap'],
  args: 'script',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  reply: 'bulk',
  run({ args, reply, server, takesUpstashFlags }: Call) {
    reply.bulkText(server.scripting.load(args.text(2), takesUpstashFlags));
  },
};

const show: CommandSpec = {
  ...COMMON,
  name: 'show',
  summary: 'Returns the source of a cached script.',
  since: '8.0.0',
  onlyIn: 'valkey',
  complexity: 'O(1)',
  arity: 3,
  flags: ['noscript', 'stale'],
  args: 'sha1',
  reply: 'bulk',
  run({ args, reply, server }: Call) {
    const source = server.scripting.sourceOf(args.text(2));
    if (source === undefined) throw NO_SCRIPT;
    reply.bulkText(source);
  },
};

const exists: CommandSpec = {
  ...COMMON,
  name: 'exists',
  summary: 'Checks which of the given SHA-1 digests are in the script cache.',
  since: '2.6.0',
  complexity: 'O(N) for N digests.',
  arity: -3,
  args: 'sha1...',
  tips: ['request_policy:all_shards', 'response_policy:agg_logical_and'],
  reply: { arrayOf: 'integer' },
  run({ args, reply, server }: Call) {
    reply.array(args.count - 2);
    for (let i = 2; i < args.count; i++)
      reply.int(server.scripting.sourceOf(args.text(i)) !== undefined ? 1 : 0);
  },
};

const flush: CommandSpec = {
  ...COMMON,
  name: 'flush',
  summary: 'Empties the script cache.',
  since: '2.6.0',
  complexity: 'O(N) for N cached scripts.',
  arity: -2,
  args: '[flush-type: ASYNC|SYNC]@6.2.0',
  history: [['6.2.0', 'Added `ASYNC` and `SYNC`.']],
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  reply: 'OK',
  run(call: Call) {
    const { args, keyspace, reply, server } = call;
    if (!isFlushMode(args)) throw FLUSH_MODES;
    const scripts = server.scripting.flush();
    if (flushesLazily(call) && scripts > LAZY_FREE_FROM) keyspace.lazyFreed += scripts;
    reply.ok();
  },
};

const kill = killCommand('script', '2.6.0');

const debug: CommandSpec = {
  ...COMMON,
  name: 'debug',
  summary: 'Turns the Lua debugger on or off for this connection.',
  since: '3.2.0',
  complexity: 'O(1)',
  arity: 3,
  traits: ['BreaksRequestReply'],
  args: '(mode: YES|SYNC|NO)',
  reply: 'OK',
  run({ args, reply, server }: Call) {
    if (args.is(2, 'YES')) server.scripting.debug('yes');
    else if (args.is(2, 'SYNC')) server.scripting.debug('sync');
    else if (args.is(2, 'NO')) server.scripting.debug('no');
    else throw DEBUG_MODES;
    reply.ok();
  },
};

const help: CommandSpec = {
  ...helpCommand(
    'SCRIPT',
    '5.0.0',
    [],
    [
      'DEBUG (YES|SYNC|NO)',
      "    Run this connection's next script in the Lua debugger. YES discards the script's",
      '    writes afterwards; SYNC keeps them; NO turns debugging off.',
      'EXISTS <sha1> [<sha1> ...]',
      '    Return 1 for each digest that is in the script cache, otherwise 0.',
      'FLUSH [ASYNC|SYNC]',
      '    Empty the script cache. In either mode the garbage collector frees the memory later.',
      'KILL',
      '    Abort the running script, provided it has not written anything.',
      'LOAD <script>',
      '    Compile and cache <script>, and return its SHA-1 for EVALSHA.',
      'SHOW <sha1>',
      '    Return the source of a cached script.',
    ],
  ),
  group: 'scripting',
};

export const script: CommandSpec = {
  name: 'script',
  summary: 'Manages the script cache and running scripts.',
  since: '2.6.0',
  group: 'scripting',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [debug, exists, flush, help, kill, load, show],
};
