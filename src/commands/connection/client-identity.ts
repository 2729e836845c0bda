/** CLIENT ID, INFO, LIST, GETNAME, SETNAME, SETINFO and CAPA: the identity of connections. */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { type ClientApi, ClientFlag, ClientGate } from '../../server/api/client.js';
import { clientInfo, exactClientInfo, type RunningCommand } from '../../server/api/client-info.js';
import type { CommandSpec } from '../../server/api/command.js';
import { untilNul } from '../../text/c-string.js';
import { filterArgs, filteredClients, isFilterWord } from './client-filter.js';
import { checkName, isPrintableWord } from './names.js';

const INVALID_ID = new ReplyError('ERR Invalid client ID');

export const clientId: CommandSpec = {
  name: 'id',
  summary: 'Returns the client ID of this connection.',
  since: '5.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 2,
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  traits: ['UsesConnection'],
  reply: 'integer',
  run(call: Call) {
    call.reply.int(call.client.id);
  },
};

export const clientInfoCommand: CommandSpec = {
  name: 'info',
  summary: 'Describes this connection in the format of CLIENT LIST.',
  since: '6.2.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 2,
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  traits: ['UsesConnection'],
  tips: ['nondeterministic_output'],
  reply: 'verbatim',
  run(call: Call) {
    call.reply.verbatim(lines(call, [call.client], exactClientInfo));
  },
};

export const clientList: CommandSpec = {
  name: 'list',
  summary: 'Lists client connections, one line each.',
  since: '2.4.0',
  group: 'connection',
  complexity: 'O(N) for N connections.',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  tips: ['nondeterministic_output'],
  args:
    '[client-type: TYPE (NORMAL|MASTER|REPLICA|PUBSUB)]@5.0.0 [ID client-id:int...]@6.2.0 ' +
    filterArgs(['ID', 'TYPE']).join(' '),
  history: [
    ['2.8.12', 'Also returns `id`.'],
    ['5.0.0', 'Takes the `TYPE` filter.'],
    ['6.0.0', 'Also returns `user`.'],
    ['6.2.0', 'Also returns `argv-mem`, `tot-mem`, `laddr` and `redir`; takes the `ID` filter.'],
    ['7.0.0', 'Also returns `resp`, `multi-mem`, `rbs` and `rbp`.'],
    ['7.0.3', 'Also returns `ssub`.'],
  ],
  reply: 'verbatim',
  run(call: Call) {
    call.reply.verbatim(lines(call, listed(call), clientInfo));
  },
};

/** The clients that CLIENT LIST's arguments ask for. @throws ReplyError */
function listed(call: Call): Iterable<ClientApi> {
  const { args, server } = call;
  if (args.count < 4 || !args.is(2, 'ID')) return filteredClients(call, { skipsCaller: false });
  // A plain list of IDs accepts any integer, and the reply keeps their order.
  const found: ClientApi[] = [];
  for (let i = 3; i < args.count; i++) {
    if (i > 3 && isFilterWord(args.text(i))) return filteredClients(call, { skipsCaller: false });
    const client = server.clients.byId(args.int(i, INVALID_ID));
    if (client !== undefined) found.push(client);
  }
  return found;
}

function lines(call: Call, clients: Iterable<ClientApi>, format: typeof exactClientInfo): string {
  const { clock, config } = call.server;
  let text = '';
  for (const client of clients) {
    const running = client === call.client ? runningCommand(call) : undefined;
    text += `${format(client, clock.monotonicMs, config.follows, running)}\n`;
  }
  return text;
}

function runningCommand({ args, client, command, reply }: Call): RunningCommand {
  let argumentBytes = 0;
  for (let i = 0; i < args.count; i++) argumentBytes += args.len(i);
  return {
    // Inside a transaction, the current command is reported as EXEC.
    name: (client.flags & ClientFlag.Multi) === 0 ? command.fullName : 'exec',
    argumentBytes,
    replyBytes: reply.size,
  };
}

export const clientGetname: CommandSpec = {
  name: 'getname',
  summary: 'Returns the name of this connection.',
  since: '2.6.9',
  group: 'connection',
  complexity: 'O(1)',
  arity: 2,
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  traits: ['UsesConnection'],
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const { client, reply } = call;
    if (client.name === '') reply.nil();
    else reply.bulkText(client.name);
  },
};

export const clientSetname: CommandSpec = {
  name: 'setname',
  summary: 'Sets the name that CLIENT LIST shows for this connection.',
  since: '2.6.9',
  group: 'connection',
  complexity: 'O(1)',
  arity: 3,
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  traits: ['UsesConnection'],
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  args: 'connection-name',
  reply: 'OK',
  run(call: Call) {
    const name = call.args.text(2);
    checkName(name);
    call.client.name = name;
    call.reply.ok();
  },
};

export const clientSetinfo: CommandSpec = {
  name: 'setinfo',
  summary: 'Records the name or version of the client library for this connection.',
  since: '7.2.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 4,
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  traits: ['UsesConnection'],
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  args: '(attr: LIB-NAME libname|LIB-VER libver)',
  reply: 'OK',
  run(call: Call) {
    const { args, client, reply } = call;
    const isName = args.is(2, 'LIB-NAME');
    if (!isName && !args.is(2, 'LIB-VER')) {
      throw new ReplyError(`ERR Unrecognized option '${untilNul(args.text(2))}'`);
    }
    const value = args.text(3);
    if (!isPrintableWord(value)) {
      throw new ReplyError(
        `ERR ${args.text(2)} cannot contain spaces, newlines or special characters.`,
      );
    }
    if (isName) client.libName = value;
    else client.libVer = value;
    reply.ok();
  },
};

export const clientCapa: CommandSpec = {
  name: 'capa',
  summary: 'Declares capabilities of the client, such as following redirects.',
  since: '8.0.0',
  onlyIn: 'valkey',
  group: 'connection',
  complexity: 'O(1)',
  arity: -3,
  flags: ['noscript', 'loading', 'stale'],
  traits: ['UsesConnection'],
  args: 'capability...',
  reply: 'OK',
  run({ args, client, reply, server }: Call) {
    for (let i = 2; i < args.count; i++) {
      if (!args.is(i, 'REDIRECT')) continue;
      client.flags |= ClientFlag.FollowsRedirect;
      if (server.mode === 'standalone' && server.replication.isReplica)
        client.gate |= ClientGate.Redirected;
    }
    reply.ok();
  },
};
