/** FT.CONFIG GET, SET and HELP, which reach the `search-*` directives by their legacy names. */

import { answerWith } from '../../../commands/answer.js';
import { answerSet } from '../../../commands/config.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { SEARCH_OPTIONS, searchDirectives, searchOptionValue } from '../../../server/api/config.js';
import { globMatchText } from '../../../text/glob.js';
import { flattened, send } from '../execution/reply-tree.js';

/** The options that match the pattern in argument 2. */
function matching({ args, server }: Call) {
  return [...SEARCH_OPTIONS]
    .filter(([name]) => globMatchText(args.text(2), name, true))
    .map(([name, directive]) => ({
      name,
      Description: searchDirectives[directive].about,
      Value: String(server.config.values[directive]),
    }));
}

export function getConfig(call: Call): void {
  const pairs = matching(call).map(({ name, Value }): [string, string] => [name, Value]);
  send(call, call.reply.resp3 ? new Map(pairs) : pairs);
}

export function describeConfig(call: Call): void {
  const options = matching(call);
  send(
    call,
    call.reply.resp3
      ? new Map(options.map(({ name, ...facts }) => [name, facts]))
      : options.map(({ name, ...facts }) => [name, ...flattened(facts)]),
  );
}

export function setConfig(call: Call): void {
  const { args, client, server } = call;
  const directive = SEARCH_OPTIONS.get(args.text(2).toUpperCase());
  if (directive === undefined) throw new ReplyError('Invalid option');
  const value = searchOptionValue(directive, args.text(3));
  const origin = { isLocal: client.isLocal, atOnce: !call.canBlock };
  answerWith(call, server.config.setLatin1([[directive, value]], origin), answerSet);
}
