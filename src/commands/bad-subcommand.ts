/** The error for a subcommand whose arguments satisfy its arity but match none of its forms. */
import type { Args } from '../resp/args.js';
import { ReplyError } from '../resp/reply-error.js';
import type { Call } from '../server/api/call.js';
import { upperAscii } from '../text/ascii-case.js';
import { untilNul } from '../text/c-string.js';

/** The error quotes at most this many characters of the subcommand name. */
const QUOTED_MAX = 128;

export function badSubcommand({ args, emulation }: Call): ReplyError {
  const isRedis6 = emulation?.is('before redis 7.0');
  return new ReplyError(badSubcommandText(args, isRedis6 ? 'Unknown' : 'unknown'));
}

export function badSubcommandText(args: Args, firstWord: string): string {
  const subcommand = untilNul(args.text(1)).slice(0, QUOTED_MAX);
  const container = upperAscii(untilNul(args.text(0)));
  return `ERR ${firstWord} subcommand or wrong number of arguments for '${subcommand}'. Try ${container} HELP.`;
}
