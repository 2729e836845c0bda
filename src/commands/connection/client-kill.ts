/** CLIENT KILL: closes one connection by address, or all that match the filters. */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { ClientApi } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { filterArgs, filteredClients } from './client-filter.js';

const NO_SUCH_CLIENT = new ReplyError('ERR No such client');

export const clientKill: CommandSpec = {
  name: 'kill',
  summary: 'Closes the client connections that match an address or filters.',
  since: '2.4.0',
  group: 'connection',
  complexity: 'O(N) for N connections.',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  args:
    '(filter: (old-format: ip:port)@deprecated-2.8.12|' +
    '(new-format: [ID client-id:int]@2.8.12|' +
    '[client-type: TYPE (NORMAL|MASTER@3.2.0|SLAVE|REPLICA@5.0.0|PUBSUB)]@2.8.12|' +
    '[USER username]|[addr: ADDR ip:port]|[laddr: LADDR ip:port]@6.2.0|' +
    '[skipme: SKIPME (YES|NO)]|[MAXAGE maxage]@7.4.0@valkey-8.0.0|' +
    `${filterArgs(['ID', 'TYPE', 'USER', 'ADDR', 'LADDR', 'SKIPME', 'MAXAGE']).join('|')})...)`,
  history: [
    ['2.8.12', 'Takes filters.'],
    ['2.8.12', 'Takes the `ID` filter.'],
    ['3.2.0', '`TYPE` takes `master`.'],
    ['5.0.0', '`TYPE` takes `replica`; `slave` remains as an alias.'],
    ['6.2.0', 'Takes the `LADDR` filter.'],
  ],
  reply: { oneOf: ['OK', 'integer'] },
  run(call: Call) {
    const { args, reply } = call;
    if (args.count > 3) {
      reply.int(kill(call, filteredClients(call, { skipsCaller: true })));
      return;
    }
    const found = [...call.server.clients.all()].filter(({ addr }) => addr === args.text(2));
    if (kill(call, found) === 0) throw NO_SUCH_CLIENT;
    reply.ok();
  },
};

/**
 * Closes the clients and returns their number. The caller's own connection closes after the reply.
 */
function kill(call: Call, clients: readonly ClientApi[]): number {
  for (const client of clients) client.close(client === call.client);
  return clients.length;
}
