/** FAILOVER: a coordinated failover from this master to one of its replicas. */
import { ArgCursor } from '../../resp/arg-cursor.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { FailoverOptions } from '../../server/api/replication/failover.js';
import type { MasterAddress } from '../../server/api/replication/replication.js';

const NOT_IN_CLUSTER = new ReplyError(
  'ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.',
);
const BAD_TIMEOUT = new ReplyError('ERR FAILOVER timeout must be greater than 0');

export const failover: CommandSpec = {
  name: 'failover',
  summary: 'Starts a coordinated failover from this master to one of its replicas.',
  since: '6.2.0',
  group: 'server',
  complexity: 'O(1)',
  arity: -1,
  flags: ['admin', 'noscript', 'stale'],
  args: '[target: TO host port:int [FORCE]] [ABORT] [TIMEOUT milliseconds:int]',
  reply: 'OK',
  run({ args, reply, server }: Call) {
    const { config, replication } = server;
    if (config.values['cluster-enabled']) throw NOT_IN_CLUSTER;
    if (args.count === 2 && args.is(1, 'ABORT')) replication.failover.abort();
    else replication.failover.begin(parseOptions(new ArgCursor(args, 1)));
    reply.ok();
  },
};

/** @throws ReplyError for an unknown or repeated option */
function parseOptions(cursor: ArgCursor): FailoverOptions {
  let target: MasterAddress | undefined;
  let timeoutMs: number | undefined;
  let isForced = false;
  while (cursor.hasNext) {
    if (timeoutMs === undefined && cursor.take('TIMEOUT')) {
      timeoutMs = cursor.int();
      if (timeoutMs <= 0) throw BAD_TIMEOUT;
    } else if (target === undefined && cursor.take('TO', 2)) {
      target = { host: cursor.text(), port: cursor.int() };
    } else if (!isForced && cursor.take('FORCE')) isForced = true;
    else throw SYNTAX_ERROR;
  }
  return { target, timeoutMs, isForced };
}
