/** The module list in the replies of MODULE LIST and HELLO. */
import type { Call } from '../server/api/call.js';
import { replyFields } from './reply-fields.js';

export function replyModules({ commands, reply }: Call): void {
  const { modules } = commands;
  reply.array(modules.length);
  for (const { name, version } of modules)
    replyFields(reply, { name, ver: version, path: '', args: [] });
}
