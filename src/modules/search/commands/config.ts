/** FT.CONFIG GET and SET, which reach the `search-*` directives by their legacy names. */

import { answerWith } from '../../../commands/answer.js';
import { answerSet } from '../../../commands/config.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { SEARCH_OPTIONS, searchOptionValue } from '../../../server/api/config.js';
import { globMatchText } from '../../../text/glob.js';
import { send } from './answers.js';

export function getConfig(call: Call): void {
  const pairs = [...SEARCH_OPTIONS]
    .filter(([name]) => globMatchText(call.args.text(2), name, true))
    .map(([name, directive]): [string, string] => [
      name,
      String(call.server.config.values[directive]),
    ]);
  send(call, call.reply.resp3 ? new Map(pairs) : pairs);
}

export function setConfig(call: Call): void {
  const { args, client, server } = call;
  const directive = SEARCH_OPTIONS.get(args.text(2).toUpperCase());
  if (directive === undefined) throw new ReplyError('Invalid option');
  const value = searchOptionValue(directive, args.text(3));
  const origin = { isLocal: client.isLocal, atOnce: !call.canBlock };
  answerWith(call, server.config.setLatin1([[directive, value]], origin), answerSet);
}
