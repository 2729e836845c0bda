/** `/api/nodes`: every node of this node's cluster view, with figures from its own INFO. */
import { type InfoFields, infoField, infoParts, parseInfo } from '../../text/info-text.js';
import type { ReplyOf } from '../contract/routes.js';
import type { NodeFigures } from '../contract/status.js';
import { numberIn } from '../history.js';
import { HttpError } from '../http.js';
import { askEachNode } from './each-node.js';
import type { ApiRequest } from './endpoint.js';

export async function nodes({ connections, link }: ApiRequest<'nodes'>): Promise<ReplyOf<'nodes'>> {
  // This also fails for a user who may not run INFO, before any other node is asked.
  if (infoField(parseInfo(await link.text('INFO', 'cluster')), 'cluster_enabled') !== '1')
    throw new HttpError(404, 'This server is not a cluster node.');
  const members = connections.members();
  const results = await Promise.all(
    members.map((node) =>
      askEachNode([node], async () => parseInfo(String(await node.command('INFO')))),
    ),
  );
  const infos = new Map(members.map(({ id }, i) => [id, results[i]!.answers[0]]));
  return {
    nodes: members.map(({ address, id, isLocal, isReplica, masterId, slotCount }, i) => {
      const info = infos.get(id);
      const figures = info && figuresOf(info, infos.get(masterId ?? ''));
      const problem = results[i]!.problems[0];
      return { id, address, isLocal, isReplica, masterId, slotCount, figures, problem };
    }),
  };
}

function figuresOf(info: InfoFields, master: InfoFields | undefined): NodeFigures {
  const databases = [...(info.get('keyspace')?.values() ?? [])];
  const isSyncing = infoField(info, 'master_sync_in_progress') === '1';
  const link = isSyncing
    ? 'syncing'
    : (infoField(info, 'master_link_status') as NodeFigures['link']);
  return {
    usedBytes: numberIn(info, 'used_memory'),
    maxBytes: numberIn(info, 'maxmemory'),
    commandsPerSecond: numberIn(info, 'instantaneous_ops_per_sec'),
    cpuSeconds: numberIn(info, 'used_cpu_sys') + numberIn(info, 'used_cpu_user'),
    timeSeconds: numberIn(info, 'server_time_usec') / 1e6,
    clients: numberIn(info, 'connected_clients'),
    keys: databases.reduce((sum, line) => sum + Number(infoParts(line)['keys']), 0),
    link,
    lagBytes: link === 'up' && master !== undefined ? lagOf(info, master) : undefined,
  };
}

/** The two offsets are not read at the same moment, so the replica's can be the higher one. */
function lagOf(replica: InfoFields, master: InfoFields): number | undefined {
  if (infoField(replica, 'master_replid') !== infoField(master, 'master_replid')) return undefined;
  return Math.max(
    0,
    numberIn(master, 'master_repl_offset') - numberIn(replica, 'slave_repl_offset'),
  );
}
