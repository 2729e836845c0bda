/**
 * CLIENT PAUSE and UNPAUSE suspend and resume all clients; CLIENT UNBLOCK wakes one blocked client.
 */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { ClientApi } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { badSubcommand } from '../bad-subcommand.js';

const TIMEOUT_NOT_AN_INTEGER = new ReplyError('ERR timeout is not an integer or out of range');
const TIMEOUT_NEGATIVE = new ReplyError('ERR timeout is negative');
const TIMEOUT_OUT_OF_RANGE = new ReplyError('ERR timeout is out of range');
const BAD_PAUSE_MODE = new ReplyError('ERR CLIENT PAUSE mode must be WRITE or ALL');
const BAD_UNBLOCK_REASON = new ReplyError('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR');
const UNBLOCKED = new ReplyError('UNBLOCKED client unblocked via CLIENT UNBLOCK');
/** The first time in ms that does not fit in a signed 64-bit integer. */
const LATEST_MS = 2 ** 63;

export const clientPause: CommandSpec = {
  name: 'pause',
  summary: 'Suspends all client commands, or only writes, for a given time.',
  since: '3.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  traits: ['StopsServing'],
  args: 'timeout:int [mode: WRITE|ALL]@6.2.0',
  history: [['6.2.0', 'Takes a mode: `WRITE` or `ALL`.']],
  reply: 'OK',
  run(call: Call) {
    const { args, reply, server } = call;
    const now = server.clock.monotonicMs;
    if (args.count > 4) throw badSubcommand(call);
    const writesOnly = args.count === 4 && args.is(3, 'WRITE');
    if (args.count === 4 && !writesOnly && !args.is(3, 'ALL')) throw BAD_PAUSE_MODE;
    const timeoutMs = args.int(2, TIMEOUT_NOT_AN_INTEGER);
    if (timeoutMs < 0) throw TIMEOUT_NEGATIVE;
    if (now + timeoutMs >= LATEST_MS) throw TIMEOUT_OUT_OF_RANGE;
    server.pauses.set('client', {
      waits: writesOnly ? 'writes' : 'all',
      untilMs: now + timeoutMs,
    });
    reply.ok();
  },
};

export const clientUnpause: CommandSpec = {
  name: 'unpause',
  summary: 'Resumes the clients that CLIENT PAUSE suspended.',
  since: '6.2.0',
  group: 'connection',
  complexity: 'O(N) for N paused clients.',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  reply: 'OK',
  run(call: Call) {
    call.server.pauses.end('client');
    call.reply.ok();
  },
};

export const clientUnblock: CommandSpec = {
  name: 'unblock',
  summary: 'Wakes a client that is waiting in a blocking command, with a timeout or an error.',
  since: '5.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  args: 'client-id:int [unblock-type: TIMEOUT|ERROR]',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const { args, reply, server } = call;
    if (args.count > 4) throw badSubcommand(call);
    const asError = args.count === 4 && args.is(3, 'ERROR');
    if (args.count === 4 && !asError && !args.is(3, 'TIMEOUT')) throw BAD_UNBLOCK_REASON;
    const target = server.clients.byId(args.int(2));
    if (target === undefined || !waitsForKeysOrReplicas(target)) {
      reply.int(0);
      return;
    }
    reply.int(1);
    if (asError) unblockWithError(target);
    else unblockAsTimedOut(target);
  },
};

/** Only blocking commands can be unblocked, not paused clients or asynchronous work. */
function waitsForKeysOrReplicas(client: ClientApi): boolean {
  const kind = client.blockedBy?.kind;
  return kind === 'keys' || kind === 'wait';
}

function unblockAsTimedOut(client: ClientApi): void {
  const reason = client.blockedBy!;
  client.unblock((reply) => reason.onTimeout?.(reply));
}

function unblockWithError(client: ClientApi): void {
  client.unblock((reply) => reply.error(UNBLOCKED));
}
