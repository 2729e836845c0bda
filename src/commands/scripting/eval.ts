/**
 * Declarations of EVAL, EVALSHA, FCALL and their read-only variants, implemented in
 * server/scripting.
 */
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { countedKeys } from '../key-specs.js';

const BODY = 'script numkeys:int [key]... [arg]...';
const DIGEST = 'sha1 numkeys:int [key]... [arg]...';
const FUNCTION = 'function numkeys:int [key]... [arg]...';

const COMMON = {
  group: 'scripting',
  arity: -3,
  reply: 'any',
} as const satisfies Partial<CommandSpec>;

/** Without flags of its own, a script may both read and write. */
const READS_AND_WRITES = {
  ...COMMON,
  flags: ['noscript', 'skip_monitor', 'may_replicate', 'no_mandatory_keys', 'stale'],
} as const satisfies Partial<CommandSpec>;

const READS = {
  ...COMMON,
  flags: ['noscript', 'skip_monitor', 'no_mandatory_keys', 'stale', 'readonly'],
} as const satisfies Partial<CommandSpec>;

const OF_SCRIPT = "Whatever the script's code and commands cost.";
const OF_FUNCTION = "Whatever the function's code and commands cost.";
const KEYS_RW = countedKeys(['RW', 'access', 'update'], 2);
const KEYS_RO = countedKeys(['RO', 'access'], 2);
const WORST_RW = {
  ...KEYS_RW,
  notes: 'RW and UPDATE because the script may read or write any of its keys',
};
const WORST_RO = { ...KEYS_RO, notes: 'RO and ACCESS because the script may read any of its keys' };

const evalBody: CommandSpec = {
  ...READS_AND_WRITES,
  name: 'eval',
  summary: 'Runs a Lua script.',
  since: '2.6.0',
  traits: ['RunsSource', 'GrowsHeap'],
  complexity: OF_SCRIPT,
  keys: [WORST_RW],
  args: BODY,
  run: ({ server }: Call) => server.scripting.runSource(false),
};

const evalBodyRo: CommandSpec = {
  ...READS,
  name: 'eval_ro',
  summary: 'Runs a Lua script, rejecting any write.',
  since: '7.0.0',
  traits: ['RunsSource', 'GrowsHeap'],
  complexity: OF_SCRIPT,
  keys: [WORST_RO],
  args: BODY,
  run: ({ server }: Call) => server.scripting.runSource(true),
};

const evalSha: CommandSpec = {
  ...READS_AND_WRITES,
  name: 'evalsha',
  summary: 'Runs a cached script, identified by its SHA-1.',
  since: '2.6.0',
  traits: ['RunsCached'],
  complexity: OF_SCRIPT,
  keys: [KEYS_RW],
  args: DIGEST,
  run: ({ server }: Call) => server.scripting.runCached(false),
};

const evalShaRo: CommandSpec = {
  ...READS,
  name: 'evalsha_ro',
  summary: 'Runs a cached script, identified by its SHA-1, rejecting any write.',
  since: '7.0.0',
  traits: ['RunsCached'],
  complexity: OF_SCRIPT,
  keys: [KEYS_RO],
  args: DIGEST,
  run: ({ server }: Call) => server.scripting.runCached(true),
};

const fcall: CommandSpec = {
  ...READS_AND_WRITES,
  name: 'fcall',
  summary: 'Calls a function loaded with FUNCTION LOAD.',
  since: '7.0.0',
  traits: ['RunsFunction', 'GrowsHeap'],
  complexity: OF_FUNCTION,
  keys: [WORST_RW],
  args: FUNCTION,
  run: ({ server }: Call) => server.scripting.runFunction(false),
};

const fcallRo: CommandSpec = {
  ...READS,
  name: 'fcall_ro',
  summary: 'Calls a function that has the no-writes flag.',
  since: '7.0.0',
  traits: ['RunsFunction', 'GrowsHeap'],
  complexity: OF_FUNCTION,
  keys: [WORST_RO],
  args: FUNCTION,
  run: ({ server }: Call) => server.scripting.runFunction(true),
};

export const evalCommands: readonly CommandSpec[] = [
  evalBody,
  evalSha,
  evalShaRo,
  evalBodyRo,
  fcall,
  fcallRo,
];
