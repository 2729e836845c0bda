/** The errors for unknown and forbidden commands, which each server words in its own way. */

import { badSubcommandText } from '../../commands/bad-subcommand.js';
import type { Args } from '../../resp/args.js';
import { unknownSubcommand } from '../../server/command-table/command-table.js';
import { isAmong } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { unknownCommand } from '../../server/execution/gate.js';
import { SCRIPT_ERRORS } from '../../server/scripting/script-calls.js';

export interface ErrorTexts {
  command(args: Args): string;
  subcommand(args: Args): string;
  /** For arguments after the fields of HEXPIRE and similar commands. */
  readonly fieldCount: string;
  readonly inScript: typeof SCRIPT_ERRORS;
  /** Whether scripts get `subcommand` too, instead of `inScript.unknown`. */
  readonly namesSubcommandInScript?: boolean;
}

const REDIS_7: ErrorTexts = {
  command: (args) => unknownCommand(args),
  subcommand: (args) => unknownSubcommand(args).text,
  fieldCount: 'ERR The `numfields` parameter must match the number of arguments',
  inScript: SCRIPT_ERRORS,
};

const REDIS_6: ErrorTexts = {
  ...REDIS_7,
  namesSubcommandInScript: true,
  command: (args) => unknownCommand(args, '`', ', '),
  subcommand: (args) => badSubcommandText(args, 'Unknown'),
  inScript: {
    unknown: 'Unknown Redis command called from Lua script',
    arity: 'Wrong number of args calling Redis command From Lua script',
    forbidden: 'This Redis command is not allowed from scripts',
  },
};

const REDIS_8_6: ErrorTexts = {
  ...REDIS_7,
  command: (args) => unknownCommand(args).replace(/, with args beginning with: $/, ''),
};

const VALKEY: ErrorTexts = {
  ...REDIS_7,
  fieldCount: 'ERR numfields should be greater than 0 and match the provided number of fields',
  inScript: {
    unknown: 'Unknown command called from script',
    arity: 'Wrong number of args calling command from script',
    forbidden: 'This Valkey command is not allowed from script',
  },
};

export function errorTextsOf(server: EmulatedServer): ErrorTexts {
  if (server.product === 'valkey')
    return { ...VALKEY, namesSubcommandInScript: isAmong(server, 'valkey 9.1') };
  if (isAmong(server, 'redis 8.6')) return REDIS_8_6;
  return isAmong(server, 'redis 7.0') ? REDIS_7 : REDIS_6;
}
