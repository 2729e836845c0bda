/** `/api/doctor`: the doctor's report on this server, and in a cluster on all nodes. Every page polls it, so it also has the state of the clock. */
import { examine } from '../../doctor/examine.js';
import { readNode, type Send } from '../../doctor/read-node.js';
import { CommandError } from '../../server/network/link.js';
import type { Connections, Master } from '../connections.js';
import type { ReplyOf } from '../contract/routes.js';
import { askEachNode } from './each-node.js';
import type { ApiRequest } from './endpoint.js';

export async function doctor({
  clockAheadMs,
  connections,
}: ApiRequest<'doctor'>): Promise<ReplyOf<'doctor'>> {
  const nodes = connections.nodes().sort((a, b) => Number(b.isLocal) - Number(a.isLocal));
  const read = (node: Master) =>
    readNode(node.address, permitted(connections, node), nodes.length > 1).catch((error) => {
      if (!(error instanceof CommandError)) throw error;
      return { address: node.address, reason: error.message };
    });
  const results = nodes.map(async (node) => {
    const { answers, problems } = await askEachNode([node], read);
    return answers[0] ?? { address: node.address, reason: problems[0]! };
  });
  return { ...examine(await Promise.all(results)), clockAheadMs };
}

/** Every page polls this route, so a command that is known to be forbidden would fill the ACL log. */
function permitted(connections: Connections, node: Master): Send {
  return async (...args) => {
    const words = args.slice(0, args[0] === 'INFO' ? 1 : 2);
    if (connections.selectorsFor(words.join('|').toLowerCase()).length > 0)
      return node.command(...args);
    throw new CommandError(`NOPERM Your user may not run ${words.join(' ')}.`);
  };
}
