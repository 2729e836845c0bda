/** How the server treats a connection: CLIENT REPLY, NO-EVICT, NO-TOUCH, IMPORT-SOURCE. */
import { NOT_IN_TRANSACTION, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag, ClientGate } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';

const NOT_IMPORTING = new ReplyError('ERR Server is not in import mode');

export const clientNoEvict: CommandSpec = {
  name: 'no-evict',
  summary: 'Exempts this connection from client eviction (maxmemory-clients).',
  since: '7.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 3,
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  traits: ['UsesConnection'],
  args: '(enabled: ON|OFF)',
  reply: 'OK',
  run(call: Call) {
    switchFlag(call, ClientFlag.NoEvict);
  },
};

export const clientNoTouch: CommandSpec = {
  name: 'no-touch',
  summary: "Stops this connection's commands from updating the LRU/LFU data of keys.",
  since: '7.2.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 3,
  flags: ['noscript', 'loading', 'stale'],
  traits: ['UsesConnection'],
  args: '(enabled: ON|OFF)',
  reply: 'OK',
  run(call: Call) {
    switchFlag(call, ClientFlag.NoTouch);
  },
};

export const clientImportSource: CommandSpec = {
  name: 'import-source',
  summary: 'Lets this connection read and write expired keys while the server is in import mode.',
  since: '8.1.0',
  onlyIn: 'valkey',
  group: 'connection',
  complexity: 'O(1)',
  arity: 3,
  flags: ['noscript', 'loading', 'stale'],
  traits: ['UsesConnection'],
  args: '(enabled: ON|OFF)',
  reply: 'OK',
  run(call: Call) {
    if (!call.server.config.values['import-mode'] && !call.args.is(2, 'OFF')) throw NOT_IMPORTING;
    switchFlag(call, ClientFlag.ImportSource);
  },
};

/** Sets (ON) or clears (OFF) a client flag and replies OK. */
function switchFlag(call: Call, flag: number): void {
  const { args, client, reply } = call;
  if (args.is(2, 'ON')) client.flags |= flag;
  else if (args.is(2, 'OFF')) client.flags &= ~flag;
  else throw SYNTAX_ERROR;
  reply.ok();
}

export const clientReply: CommandSpec = {
  name: 'reply',
  summary: 'Turns replies on or off for this connection, or skips the next one.',
  since: '3.2.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 3,
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  traits: ['BreaksRequestReply'],
  args: '(action: ON|OFF|SKIP)',
  reply: { oneOf: ['OK', 'none'] },
  run(call: Call) {
    const { args, client, reply } = call;
    if (args.is(2, 'ON')) {
      client.flags &= ~(ClientFlag.ReplyOff | ClientFlag.ReplySkip);
      reply.ok();
    } else if (client.transaction !== undefined) {
      // EXEC has announced one reply for each command.
      throw NOT_IN_TRANSACTION;
    } else if (args.is(2, 'OFF')) {
      client.flags |= ClientFlag.ReplyOff;
      client.gate |= ClientGate.Reply;
    } else if (args.is(2, 'SKIP')) {
      if ((client.flags & ClientFlag.ReplyOff) !== 0) return;
      client.flags |= ClientFlag.ReplySkipNext;
      client.gate |= ClientGate.Reply;
    } else {
      throw SYNTAX_ERROR;
    }
  },
};
