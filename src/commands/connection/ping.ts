/** PING and ECHO. */
import { wrongArity } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';

export const ping: CommandSpec = {
  name: 'ping',
  summary: 'Replies with PONG, or with the given message.',
  since: '1.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: -1,
  flags: ['fast', 'sentinel'],
  traits: ['WhileSubscribed', 'HealthCheck'],
  args: '[message]',
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  reply: { oneOf: [{ const: 'PONG' }, 'bulk'] },
  run(call: Call) {
    const { args, client, reply } = call;
    if (args.count > 2) throw wrongArity('ping');
    if ((client.flags & ClientFlag.Pubsub) !== 0 && client.resp === 2) {
      // A subscribed RESP2 client expects only messages, so the reply has the form of one.
      reply.array(2);
      reply.bulkText('pong');
      if (args.count === 1) reply.bulkText('');
      else reply.bulk(args.buf, args.off(1), args.len(1));
    } else if (args.count === 1) {
      reply.status('PONG');
    } else {
      reply.bulk(args.buf, args.off(1), args.len(1));
    }
  },
};

export const echo: CommandSpec = {
  name: 'echo',
  summary: 'Replies with the given message.',
  since: '1.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 2,
  flags: ['loading', 'stale', 'fast'],
  args: 'message',
  reply: 'bulk',
  run(call: Call) {
    const { args, reply } = call;
    reply.bulk(args.buf, args.off(1), args.len(1));
  },
};
