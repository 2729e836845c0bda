/** ACL LOAD and SAVE: the ACL file. */
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { ADMIN, ON_ALL_NODES } from './specs.js';

export const load: CommandSpec = {
  ...ADMIN,
  name: 'load',
  summary: 'Reloads all users from the ACL file. Nothing changes if the file has an error.',
  complexity: 'O(N) for N users.',
  arity: 2,
  reply: 'OK',
  run({ client, reply, server }: Call) {
    server.acl.load(client);
    reply.ok();
  },
};

export const save: CommandSpec = {
  ...ADMIN,
  name: 'save',
  summary: 'Writes all users to the ACL file.',
  complexity: 'O(N) for N users.',
  arity: 2,
  tips: ON_ALL_NODES,
  reply: 'OK',
  run({ reply, server }: Call) {
    server.acl.save();
    reply.ok();
  },
};
