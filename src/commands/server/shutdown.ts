/** SHUTDOWN: stops the server. */
import { ArgCursor } from '../../resp/arg-cursor.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { ShutdownOptions } from '../../server/api/server.js';

const MUST_NOT_WAIT = new ReplyError(
  "ERR SHUTDOWN without NOW or ABORT isn't allowed for DENY BLOCKING client",
);
const NEEDS_CLUSTER = new ReplyError('ERR SHUTDOWN FAILOVER is only supported in cluster mode.');

export const shutdown: CommandSpec = {
  name: 'shutdown',
  summary: 'Saves the dataset, if so configured, and stops the server.',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(N), with N the number of keys saved; O(1) without a save.',
  arity: -1,
  flags: ['admin', 'noscript', 'loading', 'stale', 'no_multi', 'sentinel', 'allow_busy'],
  traits: ['UsesConnection', 'StopsServing'],
  args:
    '[save-selector: NOSAVE|SAVE] [NOW]@7.0.0 [FORCE]@7.0.0 [SAFE]@valkey-9.0.0 [FAILOVER]@valkey-9.0.0 ' +
    '[ABORT]@7.0.0',
  history: [['7.0.0', 'Added `NOW`, `FORCE` and `ABORT`.']],
  reply: { oneOf: ['OK', 'none'] },
  run({ args, canBlock, client, server }: Call) {
    const options = parseOptions(new ArgCursor(args, 1));
    if (options === 'abort') {
      server.lifecycle.abortShutdown(client);
      return;
    }
    if (options.failover && server.cluster === undefined) throw NEEDS_CLUSTER;
    if (!options.now && !canBlock) throw MUST_NOT_WAIT;
    const { busyError } = server.scripting;
    if (options.save !== false && busyError !== undefined) throw new ReplyError(busyError);
    server.lifecycle.shutdown(options, client);
  },
};

/** @throws SYNTAX_ERROR for unknown or conflicting options */
function parseOptions(cursor: ArgCursor): ShutdownOptions | 'abort' {
  const options: ShutdownOptions = { now: false, force: false };
  let abort = false;
  while (cursor.hasNext) {
    if (options.save !== false && cursor.take('SAVE')) options.save = true;
    else if (options.save !== true && cursor.take('NOSAVE')) options.save = false;
    else if (cursor.take('NOW')) options.now = true;
    else if (cursor.take('FORCE')) options.force = true;
    else if (cursor.take('SAFE')) options.safe = true;
    else if (cursor.take('FAILOVER')) options.failover = true;
    else if (cursor.take('ABORT')) abort = true;
    else throw SYNTAX_ERROR;
  }
  if (!abort) return options;
  const { failover, force, now, safe, save } = options;
  if (save !== undefined || now || force || safe || failover) throw SYNTAX_ERROR;
  return 'abort';
}
