/**
 * MODULE. LIST reports the Redis modules whose commands respd has built in. No module can be
 * loaded, because modules are native libraries written against Redis's C API.
 */

import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandFlag, CommandSpec } from '../../server/api/command.js';
import { replyModules } from '../reply-modules.js';
import { helpCommand } from './help.js';
import { requireAllowed } from './protected-action.js';

const LOADING_FLAGS: readonly CommandFlag[] = [
  'admin',
  'noscript',
  'no_async_loading',
  'protected',
];
const CANNOT_LOAD = 'respd cannot load native Redis modules.';
const LOADING_FAILED = new ReplyError(
  'ERR Error loading the extension. Please check the server logs.',
);

const list: CommandSpec = {
  name: 'list',
  summary: 'Lists the loaded modules.',
  since: '4.0.0',
  group: 'server',
  complexity: 'O(N) for N modules.',
  arity: 2,
  flags: ['admin', 'noscript'],
  tips: ['nondeterministic_output_order'],
  reply: { arrayOf: 'any' },
  run: replyModules,
};

const load: CommandSpec = {
  name: 'load',
  summary: 'Always fails: respd cannot load native modules.',
  since: '4.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: -3,
  flags: LOADING_FLAGS,
  args: 'path [arg]...',
  reply: 'OK',
  run: refuseToLoad,
};

const loadex: CommandSpec = {
  name: 'loadex',
  summary: 'Like MODULE LOAD, with module configuration. Always fails.',
  since: '7.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: -3,
  flags: LOADING_FLAGS,
  args: 'path [configs: CONFIG name value]... [ARGS args...]',
  reply: 'OK',
  run: refuseToLoad,
};

const unload: CommandSpec = {
  name: 'unload',
  summary: 'Always fails: the built-in modules cannot be unloaded.',
  since: '4.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 3,
  flags: LOADING_FLAGS,
  args: 'name',
  reply: 'OK',
  run(call: Call) {
    requireModuleCommand(call);
    const isBuiltIn = call.server.commands.modules.some(({ name }) => name === call.args.text(2));
    const reason = isBuiltIn ? 'the module is built in' : 'no such module with that name';
    call.server.log.warning(`Error unloading module ${call.args.utf8(2)}: ${reason}`);
    throw new ReplyError(`ERR Error unloading module: ${reason}`);
  },
};

function refuseToLoad(call: Call): void {
  requireModuleCommand(call);
  call.server.log.warning(`Module ${call.args.utf8(2)} failed to load: ${CANNOT_LOAD}`);
  throw LOADING_FAILED;
}

function requireModuleCommand(call: Call): void {
  requireAllowed(call, 'MODULE', 'enable-module-command');
}

export const module: CommandSpec = {
  name: 'module',
  summary: 'Lists the built-in modules. Native modules cannot be loaded.',
  since: '4.0.0',
  group: 'server',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    helpCommand(
      'MODULE',
      '5.0.0',
      [],
      [
        'LIST',
        '    Return the name and version of each built-in module.',
        'LOAD <path> [<arg> ...]',
        '    Always fails: respd cannot load native modules.',
        'LOADEX <path> [[CONFIG NAME VALUE] [CONFIG NAME VALUE]] [ARGS ...]',
        '    Always fails, like LOAD.',
        'UNLOAD <name>',
        '    Always fails: the built-in modules cannot be unloaded.',
      ],
    ),
    list,
    load,
    loadex,
    unload,
  ],
};
