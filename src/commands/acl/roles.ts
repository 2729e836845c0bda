/** ACL SETROLE, GETROLE, DELROLE and ROLES, as in Valkey 9.2. */
import type { SelectorDescription } from '../../server/api/acl.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { argumentsFrom } from '../redacted-args.js';
import { ADMIN, ON_ALL_NODES, textsFrom } from './specs.js';
import { replyRules } from './users.js';

const COMMON = {
  ...ADMIN,
  since: '9.2.0',
  onlyIn: 'valkey',
  complexity: 'O(N) for N rules and users.',
  redactedArgs: (args) => argumentsFrom(args, 2),
} satisfies Partial<CommandSpec>;

export const setRole: CommandSpec = {
  ...COMMON,
  name: 'setrole',
  summary: 'Creates or modifies a role. Either all rules are applied or none.',
  arity: -3,
  traits: ['GrowsHeap', 'KeepsArguments'],
  args: 'rolename [rule]...',
  tips: ON_ALL_NODES,
  reply: 'OK',
  run({ args, client, reply, server }: Call) {
    server.acl.setRole(args.text(2), textsFrom(args, 3), client);
    reply.ok();
  },
};

export const delRole: CommandSpec = {
  ...COMMON,
  name: 'delrole',
  summary: 'Deletes roles, unless a user has one of them.',
  arity: -3,
  args: 'rolename...',
  tips: ON_ALL_NODES,
  reply: 'integer',
  run({ args, reply, server }: Call) {
    reply.int(server.acl.deleteRoles(textsFrom(args, 2)));
  },
};

export const getRole: CommandSpec = {
  ...COMMON,
  name: 'getrole',
  summary: "Returns a role's permissions and users.",
  arity: 3,
  args: 'rolename',
  reply: { oneOf: [{ mapOf: 'any' }, 'null'] },
  run({ args, reply, server }: Call) {
    const role = server.acl.describeRole(args.text(2));
    if (role === undefined) {
      reply.nil();
      return;
    }
    reply.map(6);
    replyRules(reply, { root: inFull(role.root), selectors: role.selectors.map(inFull) });
    reply.bulkText('users');
    reply.bulkTexts(role.users);
  },
};

function inFull(selector: SelectorDescription): SelectorDescription {
  return { ...selector, databases: selector.databases ?? 'alldbs' };
}

export const roles: CommandSpec = {
  ...COMMON,
  name: 'roles',
  summary: 'Returns the names of all roles.',
  complexity: 'O(N) for N roles.',
  arity: 2,
  reply: { arrayOf: 'bulk' },
  run({ reply, server }: Call) {
    reply.bulkTexts(server.acl.roleNames());
  },
};
