/** FT.CONFIG GET and SET, which reach the `search-*` directives by their legacy names. */

import { answerWith } from '../../../commands/answer.js';
import { answerSet } from '../../../commands/config.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { globMatchText } from '../../../text/glob.js';
import { send } from './answers.js';

const DIRECTIVES = new Map(
  Object.entries({
    TIMEOUT: 'search-timeout',
    ON_TIMEOUT: 'search-on-timeout',
    DEFAULT_DIALECT: 'search-default-dialect',
    MINPREFIX: 'search-min-prefix',
    MAXEXPANSIONS: 'search-max-prefix-expansions',
    MAXPREFIXEXPANSIONS: 'search-max-prefix-expansions',
    MAXSEARCHRESULTS: 'search-max-search-results',
    MAXAGGREGATERESULTS: 'search-max-aggregate-results',
  } as const),
);
const UNLIMITED = String(2 ** 31);

export function getConfig(call: Call): void {
  const pairs = [...DIRECTIVES]
    .filter(([name]) => globMatchText(call.args.text(2), name, true))
    .map(([name, directive]): [string, string] => [
      name,
      String(call.server.config.values[directive]),
    ]);
  send(call, call.reply.resp3 ? new Map(pairs) : pairs);
}

export function setConfig(call: Call): void {
  const { args, client, server } = call;
  const directive = DIRECTIVES.get(args.text(2).toUpperCase());
  if (directive === undefined) throw new ReplyError('Invalid option');
  const value = directive.endsWith('-results') && args.text(3) === '-1' ? UNLIMITED : args.text(3);
  const origin = { isLocal: client.isLocal, atOnce: !call.canBlock };
  answerWith(call, server.config.setLatin1([[directive, value]], origin), answerSet);
}
