/** FUNCTION: manages function libraries, which are implemented in server/scripting/libraries.ts. */
import { ArgCursor } from '../../resp/arg-cursor.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { FunctionInfo, LibraryInfo } from '../../server/api/scripting.js';
import { untilNul } from '../../text/c-string.js';
import { globMatchText } from '../../text/glob.js';
import { badSubcommand } from '../bad-subcommand.js';
import { helpCommand } from '../server/help.js';
import { isFlushMode } from './flush-mode.js';
import { killCommand } from './kill-command.js';
import { loadUpstashLibrary } from './upstash-library.js';

const FLUSH_MODES = new ReplyError('ERR FUNCTION FLUSH only supports SYNC|ASYNC option');
const NO_CODE = new ReplyError('ERR Function code is missing');
const NO_LIBRARY = new ReplyError('ERR Library not found');
const NO_PATTERN = new ReplyError('ERR library name argument was not given');
const BAD_POLICY = new ReplyError(
  'ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.',
);

const COMMON = {
  group: 'scripting',
  since: '7.0.0',
  flags: ['noscript'],
} as const satisfies Partial<CommandSpec>;

/** For subcommands that modify the libraries, and so go to all shards of a cluster. */
const CHANGES = {
  ...COMMON,
  flags: ['noscript', 'write'],
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
} as const satisfies Partial<CommandSpec>;

const load: CommandSpec = {
  ...CHANGES,
  name: 'load',
  summary: 'Compiles a library and registers its functions.',
  complexity: 'O(1), not counting the time to compile and run the library code.',
  arity: -3,
  flags: ['noscript', 'write', 'denyoom'],
  args: '[REPLACE] function-code',
  reply: 'bulk',
  run(call: Call) {
    const { args, reply, server } = call;
    let replaces = false;
    let i = 2;
    for (; i < args.count - 1; i++) {
      if (!args.is(i, 'REPLACE'))
        throw new ReplyError(`ERR Unknown option given: ${untilNul(args.text(i))}`);
      replaces = true;
    }
    if (i >= args.count) throw NO_CODE;
    const name = call.takesUpstashFlags
      ? loadUpstashLibrary(call, args.text(i), replaces)
      : server.scripting.functions.load(args.text(i), replaces, !call.isReplayed);
    call.dirty++;
    reply.bulkText(name);
  },
};

const deleteLibrary: CommandSpec = {
  ...CHANGES,
  name: 'delete',
  summary: 'Unregisters a library with all of its functions.',
  complexity: 'O(1)',
  arity: 3,
  args: 'library-name',
  reply: 'OK',
  run(call: Call) {
    if (!call.server.scripting.functions.delete(call.args.text(2))) throw NO_LIBRARY;
    call.dirty++;
    call.reply.ok();
  },
};

const flush: CommandSpec = {
  ...CHANGES,
  name: 'flush',
  summary: 'Deletes all libraries.',
  complexity: 'O(N) for N functions.',
  arity: -2,
  args: '[flush-type: ASYNC|SYNC]',
  reply: 'OK',
  run(call: Call) {
    if (call.args.count > 3) throw badSubcommand(call);
    if (!isFlushMode(call.args)) throw FLUSH_MODES;
    call.server.scripting.functions.flush();
    call.dirty++;
    call.reply.ok();
  },
};

const restore: CommandSpec = {
  ...CHANGES,
  name: 'restore',
  summary: 'Loads the libraries in a FUNCTION DUMP payload.',
  complexity: 'O(N) for N functions.',
  arity: -3,
  flags: ['noscript', 'write', 'denyoom'],
  args: 'serialized-value [policy: FLUSH|APPEND|REPLACE]',
  reply: 'OK',
  run(call: Call) {
    const { args, reply, server } = call;
    if (args.count > 4) throw badSubcommand(call);
    server.scripting.functions.restore(args.view(2), args.count > 3 ? policyAt(call, 3) : 'append');
    call.dirty++;
    reply.ok();
  },
};

function policyAt({ args }: Call, i: number): 'flush' | 'append' | 'replace' {
  if (args.is(i, 'APPEND')) return 'append';
  if (args.is(i, 'REPLACE')) return 'replace';
  if (args.is(i, 'FLUSH')) return 'flush';
  throw BAD_POLICY;
}

const dump: CommandSpec = {
  ...COMMON,
  name: 'dump',
  summary: 'Serializes all libraries into a payload for FUNCTION RESTORE.',
  complexity: 'O(N) for N functions.',
  arity: 2,
  reply: 'bulk',
  run({ reply, server }: Call) {
    const payload = server.scripting.functions.dump();
    reply.bulk(payload, 0, payload.length);
  },
};

const list: CommandSpec = {
  ...COMMON,
  name: 'list',
  summary: 'Lists the libraries and their functions.',
  complexity: 'O(N) for N functions.',
  arity: -2,
  args: '[LIBRARYNAME library-name-pattern] [WITHCODE]',
  tips: ['nondeterministic_output_order'],
  reply: { arrayOf: 'any' },
  run(call: Call) {
    const { pattern, withCode } = listOptions(call);
    const { reply, server } = call;
    const libraries = [...server.scripting.functions.libraries()].filter(
      ({ name }) => pattern === undefined || globMatchText(pattern, name, true),
    );
    reply.array(libraries.length);
    for (const library of libraries) describe(call, library, withCode);
  },
};

function listOptions({ args }: Call): { pattern: string | undefined; withCode: boolean } {
  let pattern: string | undefined;
  let withCode = false;
  const cursor = new ArgCursor(args, 2, NO_PATTERN);
  while (cursor.hasNext) {
    if (!withCode && cursor.take('WITHCODE')) withCode = true;
    else if (pattern === undefined && cursor.take('LIBRARYNAME')) pattern = cursor.text();
    else {
      // Unlike in other errors, Redis does not trim trailing newlines from this argument.
      const argument = untilNul(cursor.text()).replace(/[\r\n]/g, ' ');
      throw new ReplyError(`ERR Unknown argument ${argument}`);
    }
  }
  return { pattern, withCode };
}

function describe({ reply }: Call, library: LibraryInfo, withCode: boolean): void {
  reply.map(withCode ? 4 : 3);
  reply.bulkText('library_name');
  reply.bulkText(library.name);
  reply.bulkText('engine');
  reply.bulkText(library.engine);
  reply.bulkText('functions');
  reply.array(library.functions.length);
  for (const entry of library.functions) describeFunction(reply, entry);
  if (!withCode) return;
  reply.bulkText('library_code');
  reply.bulkText(library.source);
}

function describeFunction(reply: Call['reply'], entry: FunctionInfo): void {
  reply.map(3);
  reply.bulkText('name');
  reply.bulkText(entry.name);
  reply.bulkText('description');
  if (entry.description === undefined) reply.nil();
  else reply.bulkText(entry.description);
  reply.bulkText('flags');
  reply.set(entry.flagNames.length);
  for (const flag of entry.flagNames) reply.status(flag);
}

const stats: CommandSpec = {
  ...COMMON,
  name: 'stats',
  summary: "Reports the running function, if any, and each engine's library and function counts.",
  complexity: 'O(1)',
  arity: 2,
  flags: ['noscript', 'allow_busy'],
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  reply: { mapOf: 'any' },
  run({ reply, server }: Call) {
    const { functions, suspended, busyError } = server.scripting;
    if (suspended?.kind === 'script') throw new ReplyError(busyError!);
    reply.map(2);
    reply.bulkText('running_script');
    if (suspended === undefined) reply.nil();
    else {
      reply.map(3);
      reply.bulkText('name');
      reply.bulkText(suspended.name);
      reply.bulkText('command');
      reply.array(suspended.request.length);
      for (const arg of suspended.request) reply.bulk(arg, 0, arg.length);
      reply.bulkText('duration_ms');
      reply.int(suspended.elapsedMs);
    }
    reply.bulkText('engines');
    const engines = functions.engines();
    reply.map(engines.length);
    for (const engine of engines) {
      reply.bulkText(engine.name);
      reply.map(2);
      reply.bulkText('libraries_count');
      reply.int(engine.libraries);
      reply.bulkText('functions_count');
      reply.int(engine.functions);
    }
  },
};

const kill = killCommand('function', '7.0.0');

const help: CommandSpec = {
  ...helpCommand(
    'FUNCTION',
    '7.0.0',
    [],
    [
      'LOAD [REPLACE] <FUNCTION CODE>',
      '    Compile a library, register its functions and return its name. The first line of',
      '    the code names it: #!lua name=<name>. REPLACE overwrites a library of that name.',
      'DELETE <LIBRARY NAME>',
      '    Unregister a library with all of its functions.',
      'LIST [LIBRARYNAME PATTERN] [WITHCODE]',
      "    Return each library's name, engine and functions. LIBRARYNAME selects libraries by",
      '    a glob pattern; WITHCODE adds their source.',
      'STATS',
      '    Return the running function (name, command, elapsed milliseconds) or nil, and each',
      "    engine's library and function counts.",
      'KILL',
      '    Abort the running function, provided it has not written anything.',
      'FLUSH [ASYNC|SYNC]',
      '    Unregister every library. In either mode the garbage collector frees the memory later.',
      'DUMP',
      '    Serialize all libraries into a payload for FUNCTION RESTORE.',
      'RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]',
      '    Load the libraries in a FUNCTION DUMP payload. Libraries that are already loaded are:',
      '    * APPEND (default): kept; the command fails if a library name is taken.',
      '    * REPLACE: overwritten if the payload has a library of the same name.',
      '    * FLUSH: all removed.',
      '    The command also fails if two libraries would define the same function name.',
    ],
  ),
  group: 'scripting',
};

export const functionCommand: CommandSpec = {
  name: 'function',
  summary: 'Manages function libraries.',
  since: '7.0.0',
  group: 'scripting',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [deleteLibrary, dump, flush, help, kill, list, load, restore, stats],
};
