/** The module list in the replies of MODULE LIST and HELLO. */

import type { Call } from '../server/api/call.js';
import { replyFields } from './reply-fields.js';
import { keptReplies } from './server/kept-replies.js';

const replyList = keptReplies((reply, modules: Call['commands']['modules']) => {
  reply.array(modules.length);
  for (const { name, version } of modules)
    replyFields(reply, { name, ver: version, path: '', args: [] });
});

export function replyModules({ commands, reply }: Call): void {
  replyList(reply, commands.modules);
}
