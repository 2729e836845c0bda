/**
 * ACL checks for the destinations of compaction rules, which a write changes without naming them.
 * Redis silently skips a forbidden destination, while its replicas do not. Here the write is
 * refused before it changes anything.
 */

import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { Series } from '../series.js';
import { liveRules } from './lookup.js';

const NO_PERMISSION = new ReplyError(
  "NOPERM TSDB: current user doesn't have read and write permission to the destination of a compaction rule",
);

function mayChange({ args, client, command, server }: Call, name: string): boolean {
  return server.acl.mayChangeKey(client, command, args, name, false);
}

export function checkDestination(call: Call, name: string): void {
  if (!mayChange(call, name)) throw NO_PERMISSION;
}

export function checkDestinations(call: Call, source: Series): void {
  for (const rule of source.rules) {
    // A rule whose destination was deleted writes nothing.
    if (!mayChange(call, rule.destination) && liveRules(call, source).includes(rule))
      throw NO_PERMISSION;
  }
}
