/**
 * ACL SETUSER, GETUSER, DELUSER, LIST, USERS and WHOAMI. The rules are defined in
 * server/acl/rules.ts.
 */
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { RulesDescription, SelectorDescription } from '../../server/api/acl.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { argumentsFrom } from '../redacted-args.js';
import { ADMIN, ON_ALL_NODES, OPEN, textsFrom } from './specs.js';

const PER_USER = 'O(N) for N users.';

export const setUser: CommandSpec = {
  ...ADMIN,
  name: 'setuser',
  summary: 'Creates or modifies a user. Either all rules are applied or none.',
  complexity: 'O(N) for N rules.',
  arity: -3,
  traits: ['GrowsHeap', 'KeepsArguments'],
  args: 'username [rule]...',
  history: [
    ['6.2.0', 'Takes Pub/Sub channel patterns.'],
    ['7.0.0', 'Takes selectors, and separate read and write key patterns.'],
  ],
  tips: ON_ALL_NODES,
  reply: 'OK',
  redactedArgs: (args) => argumentsFrom(args, 2),
  run({ args, client, reply, server }: Call) {
    server.acl.setUser(args.text(2), textsFrom(args, 3), client);
    reply.ok();
  },
};

export const delUser: CommandSpec = {
  ...ADMIN,
  name: 'deluser',
  summary: 'Deletes users and closes their connections.',
  complexity: 'O(1) per user and connection.',
  arity: -3,
  args: 'username...',
  tips: ON_ALL_NODES,
  reply: 'integer',
  redactedArgs: (args) => argumentsFrom(args, 2),
  run({ args, client, reply, server }: Call) {
    reply.int(server.acl.deleteUsers(textsFrom(args, 2), client));
  },
};

export const getUser: CommandSpec = {
  ...ADMIN,
  name: 'getuser',
  summary: "Returns a user's flags, password hashes and permissions.",
  complexity: 'O(N) for a user with N passwords and rules.',
  arity: 3,
  args: 'username',
  history: [
    ['6.2.0', 'Also returns Pub/Sub channel patterns.'],
    ['7.0.0', 'Also returns selectors; keys and channels are rule strings instead of lists.'],
  ],
  reply: { oneOf: [{ mapOf: 'any' }, 'null'] },
  redactedArgs: (args) => argumentsFrom(args, 2),
  run({ args, reply, server }: Call) {
    const user = server.acl.describe(args.text(2));
    if (user === undefined) {
      reply.nil();
      return;
    }
    const hasRoles = user.roles.length > 0;
    reply.map(3 + Number(hasRoles) + fieldsOf(user.root).length);
    reply.bulkText('flags');
    reply.set(user.flags.length);
    for (const flag of user.flags) reply.bulkText(flag);
    reply.bulkText('passwords');
    reply.bulkTexts(user.passwords);
    replyRules(reply, user);
    if (!hasRoles) return;
    reply.bulkText('roles');
    reply.bulkTexts(user.roles);
  },
};

/** Writes the fields of the root selector, and the field `selectors`. */
export function replyRules(reply: ReplyWriter, { root, selectors }: RulesDescription): void {
  replySelector(reply, root);
  reply.bulkText('selectors');
  reply.array(selectors.length);
  for (const selector of selectors) {
    reply.map(fieldsOf(selector).length);
    replySelector(reply, selector);
  }
}

function fieldsOf(selector: SelectorDescription) {
  const fields = ['commands', 'keys', 'channels', 'databases'] as const;
  return fields.filter((field) => selector[field] !== undefined);
}

function replySelector(reply: ReplyWriter, selector: SelectorDescription): void {
  for (const field of fieldsOf(selector)) {
    reply.bulkText(field);
    reply.bulkText(selector[field]!);
  }
}

export const list: CommandSpec = {
  ...ADMIN,
  name: 'list',
  summary: 'Lists all roles and users with their rules, in ACL file syntax.',
  complexity: PER_USER,
  arity: 2,
  reply: { arrayOf: 'bulk' },
  run({ reply, server }: Call) {
    reply.bulkTexts(server.acl.lines());
  },
};

export const users: CommandSpec = {
  ...ADMIN,
  name: 'users',
  summary: 'Returns the names of all users.',
  complexity: PER_USER,
  arity: 2,
  reply: { arrayOf: 'bulk' },
  run({ reply, server }: Call) {
    reply.bulkTexts(server.acl.userNames());
  },
};

export const whoAmI: CommandSpec = {
  ...OPEN,
  name: 'whoami',
  summary: "Returns the name of the connection's user.",
  complexity: 'O(1)',
  arity: 2,
  reply: 'bulk',
  run({ client, reply }: Call) {
    reply.bulkText(client.user.name);
  },
};
