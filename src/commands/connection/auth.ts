/** AUTH and HELLO: authentication and protocol negotiation. */

import { ArgCursor } from '../../resp/arg-cursor.js';
import type { Args } from '../../resp/args.js';
import { FOREIGN_MIGRATION, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { untilNul } from '../../text/c-string.js';
import { argumentsFrom } from '../redacted-args.js';
import { replyModules } from '../reply-modules.js';
import { checkName } from './names.js';

const DEFAULT_USER = 'default';
/** The user as which a Redis 8 node logs in to import slots. No ACL user has a space in its name. */
const REDIS_NODE_USER = 'internal connection';

const WRONG_PASSWORD = new ReplyError(
  'WRONGPASS invalid username-password pair or user is disabled.',
);
const NO_PASSWORD_SET = new ReplyError(
  'ERR AUTH <password> called without any password configured for the default user. ' +
    'Are you sure your configuration is correct?',
);
const NOT_A_VERSION = new ReplyError('ERR Protocol version is not an integer or out of range');
const UNKNOWN_VERSION = new ReplyError('NOPROTO unsupported protocol version');
const HELLO_NEEDS_AUTH = new ReplyError(
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO ' +
    '<proto> AUTH <user> <pass> option can be used to authenticate the client and select the ' +
    'RESP protocol version at the same time',
);

export const auth: CommandSpec = {
  name: 'auth',
  summary: 'Logs the connection in with a password, as the default user or a named one.',
  since: '1.0.0',
  group: 'connection',
  complexity: 'O(N) for a user with N passwords.',
  arity: -2,
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'sentinel', 'allow_busy'],
  traits: ['Handshake', 'ChangesSession'],
  args: '[username]@6.0.0 password',
  history: [['6.0.0', 'Takes a username, for ACL.']],
  reply: 'OK',
  redactedArgs: (args) => argumentsFrom(args, 1),
  run(call: Call) {
    const { args, reply, server } = call;
    if (args.count > 3) throw SYNTAX_ERROR;
    if (args.count === 3) {
      if (server.cluster !== undefined && args.text(1) === REDIS_NODE_USER) throw FOREIGN_MIGRATION;
      authenticate(call, args.text(1), args.view(2));
    } else {
      if (server.acl.defaultNeedsNoPassword) throw NO_PASSWORD_SET;
      authenticate(call, DEFAULT_USER, args.view(1));
    }
    reply.ok();
  },
};

export const hello: CommandSpec = {
  name: 'hello',
  summary:
    'Selects the protocol version and returns server details; can also log in and name the connection.',
  since: '6.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: -1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'sentinel', 'allow_busy'],
  traits: ['Handshake', 'ChangesSession'],
  args: '[arguments: protover:int [AUTH username password] [SETNAME clientname]]',
  history: [
    ['6.2.0', 'The protocol version is optional; without it, the current settings are returned.'],
  ],
  reply: { mapOf: 'any' },
  redactedArgs: credentialsOfHello,
  run(call: Call) {
    const { args, client, reply } = call;
    const version = args.count > 1 ? args.int(1, NOT_A_VERSION) : client.resp;
    if (version !== 2 && version !== 3) throw UNKNOWN_VERSION;
    const options = parseHello(new ArgCursor(call.args, 2));
    if (options.auth > 0) authenticate(call, args.text(options.auth), args.view(options.auth + 1));
    if (!client.authenticated) throw HELLO_NEEDS_AUTH;
    if (options.name !== undefined) client.name = options.name;
    client.resp = version;
    reply.resp3 = version === 3;
    replyWithServer(call);
  },
};

/** Indexes of the username and password after each AUTH, even if the command is malformed. */
function credentialsOfHello(args: Args): readonly number[] {
  const found: number[] = [];
  for (let i = 2; i < args.count; i++) {
    if (!args.is(i, 'AUTH')) continue;
    for (const secret of [i + 1, i + 2]) if (secret < args.count) found.push(secret);
    i += 2;
  }
  return found;
}

interface HelloOptions {
  /** Argument index of AUTH's username, or 0 without AUTH. */
  auth: number;
  name: string | undefined;
}

function parseHello(cursor: ArgCursor): HelloOptions {
  const options: HelloOptions = { auth: 0, name: undefined };
  while (cursor.hasNext) {
    if (cursor.take('AUTH', 2)) options.auth = cursor.next(2);
    else if (cursor.take('SETNAME', 1)) {
      options.name = cursor.text();
      checkName(options.name);
    } else throw new ReplyError(`ERR Syntax error in HELLO option '${untilNul(cursor.text())}'`);
  }
  return options;
}

function replyWithServer(call: Call): void {
  const { client, reply, server } = call;
  const hasRole = server.mode !== 'sentinel';
  const { 'availability-zone': zone, emulate } = server.config.values;
  reply.map(6 + Number(hasRole) + Number(zone !== ''));
  reply.bulkText('server');
  reply.bulkText(emulate?.product ?? 'redis');
  reply.bulkText('version');
  reply.bulkText(emulate?.version ?? server.config.redisVersion);
  reply.bulkText('proto');
  reply.int(client.resp);
  reply.bulkText('id');
  reply.int(client.id);
  reply.bulkText('mode');
  reply.bulkText(server.mode);
  if (hasRole) {
    reply.bulkText('role');
    reply.bulkText(server.replication.isReplica ? 'replica' : 'master');
  }
  reply.bulkText('modules');
  replyModules(call);
  if (zone === '') return;
  reply.bulkText('availability_zone');
  reply.bulkText(zone);
}

/** Logs the client in. @throws ReplyError if the username or password is wrong */
function authenticate(call: Call, name: string, password: Uint8Array): void {
  const { args, canBlock, client, command, server } = call;
  const context = canBlock ? 'toplevel' : 'multi';
  const attempt = { name, password, command, object: args.text(0), context } as const;
  if (!server.acl.authenticate(client, attempt)) throw WRONG_PASSWORD;
}
