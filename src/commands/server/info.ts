/** INFO. Its sections are defined in server/info. */
import { onDemand } from '../../platform/on-demand.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { replyWithKeySizes } from './key-sizes.js';

export const info: CommandSpec = {
  name: 'info',
  summary: 'Returns the state and statistics of the server.',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: -1,
  flags: ['loading', 'stale', 'sentinel'],
  traits: ['Handshake'],
  categories: ['dangerous'],
  args: '[section]...',
  history: [['7.0.0', 'Several sections can be named.']],
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  reply: 'verbatim',
  run(call: Call) {
    const { args, reply, server } = call;
    const sections: string[] = [];
    for (let i = 1; i < args.count; i++) sections.push(args.text(i).toLowerCase());
    const text = server.info.render(sections);
    if (!sections.includes('keysizes')) reply.verbatim(text);
    else server.longReads.run(onDemand(replyWithKeySizes)(call, text));
  },
};
