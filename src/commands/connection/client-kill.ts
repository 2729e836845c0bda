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
  args: [
    {
      name: 'filter',
      type: 'oneof',
      args: [
        { name: 'old-format', type: 'string', display: 'ip:port', deprecatedSince: '2.8.12' },
        {
          name: 'new-format',
          type: 'oneof',
          multiple: true,
          args: [
            { name: 'client-id', type: 'integer', token: 'ID', optional: true, since: '2.8.12' },
            {
              name: 'client-type',
              type: 'oneof',
              token: 'TYPE',
              optional: true,
              since: '2.8.12',
              args: [
                { name: 'normal', type: 'pure-token', token: 'NORMAL' },
                { name: 'master', type: 'pure-token', token: 'MASTER', since: '3.2.0' },
                { name: 'slave', type: 'pure-token', token: 'SLAVE' },
                { name: 'replica', type: 'pure-token', token: 'REPLICA', since: '5.0.0' },
                { name: 'pubsub', type: 'pure-token', token: 'PUBSUB' },
              ],
            },
            { name: 'username', type: 'string', token: 'USER', optional: true },
            { name: 'addr', type: 'string', display: 'ip:port', token: 'ADDR', optional: true },
            {
              name: 'laddr',
              type: 'string',
              display: 'ip:port',
              token: 'LADDR',
              optional: true,
              since: '6.2.0',
            },
            {
              name: 'skipme',
              type: 'oneof',
              token: 'SKIPME',
              optional: true,
              args: [
                { name: 'yes', type: 'pure-token', token: 'YES' },
                { name: 'no', type: 'pure-token', token: 'NO' },
              ],
            },
            ...filterArgs(['ID', 'TYPE', 'USER', 'ADDR', 'LADDR', 'SKIPME']),
          ],
        },
      ],
    },
  ],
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
