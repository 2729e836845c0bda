/** The endpoints for statistics, slow logs and clients. */
import { type Link, optional } from '../../server/network/link.js';
import { infoField, infoParts, parseInfo } from '../../text/info-text.js';
import type { Commands } from '../connections.js';
import type { ReplyOf } from '../contract/routes.js';
import type { ClusterFacts, Info, SlowLogEntry } from '../contract/status.js';
import { shown } from '../shown.js';
import { askEachNode } from './each-node.js';
import type { ApiRequest } from './endpoint.js';

const SLOW_ENTRIES_PER_NODE = 50;
const SLOW_ENTRIES = 500;

type SlowLogReply = [
  id: number,
  time: number,
  usec: number,
  args: Buffer[],
  address: Buffer,
  name: Buffer,
];

export async function overview({
  link,
  query,
  history,
  ownClients,
}: ApiRequest<'overview'>): Promise<ReplyOf<'overview'>> {
  const info = parseInfo(await link.text('INFO', 'default', 'commandstats'));
  const sections: Info = {};
  for (const [name, fields] of info) sections[name] = Object.fromEntries(fields);
  const nodes = infoField(info, 'cluster_enabled') === '1' ? await clusterNodes(link) : null;
  return {
    info: sections,
    nodes,
    ownClients,
    history: history.since(Number(query.get('since') ?? 0)),
  };
}

async function clusterNodes(link: Link): Promise<ClusterFacts | null> {
  const nodes = await optional(link.command('CLUSTER', 'NODES'));
  const sentences = (await optional(link.command('CLUSTER', 'EXPLAIN'))) as Buffer[] | null;
  return nodes === null
    ? null
    : { nodes: String(nodes), explanation: (sentences ?? []).map(String) };
}

/** The databases that hold keys, summed over all masters. */
export async function databases({
  connections,
}: Pick<ApiRequest<'databases'>, 'connections'>): Promise<ReplyOf<'databases'>> {
  const { answers, problems } = await askEachNode(connections.masters(), (master) =>
    master.command('INFO', 'keyspace'),
  );
  const counts: Record<string, number> = {};
  for (const text of answers) {
    for (const [name, line] of parseInfo(String(text)).get('keyspace') ?? []) {
      const db = name.slice('db'.length);
      counts[db] = (counts[db] ?? 0) + Number(infoParts(line)['keys']);
    }
  }
  return { counts, problems };
}

/** The number of keys in all databases of all masters, or null if a master is missing. */
export async function clusterKeys(
  request: ApiRequest<'cluster-keys'>,
): Promise<ReplyOf<'cluster-keys'>> {
  const { counts, problems } = await databases(request);
  const keys = Object.values(counts).reduce((sum, count) => sum + count, 0);
  return { keys: problems.length > 0 ? null : keys, problems };
}

/** The slow logs of all nodes. This server's refusal is thrown, which ends the polling. */
export async function clusterSlowlog({
  connections,
  link,
}: ApiRequest<'cluster-slowlog'>): Promise<ReplyOf<'cluster-slowlog'>> {
  const own = await slowLogOf(link);
  const { answers, problems } = await askEachNode(connections.members(), async (node) =>
    (node.isLocal ? own : await slowLogOf(node)).map((entry) => ({ ...entry, node: node.address })),
  );
  const entries = answers.flat().sort((a, b) => b.time - a.time);
  return { entries: entries.slice(0, SLOW_ENTRIES), problems };
}

async function slowLogOf(node: Commands): Promise<SlowLogEntry[]> {
  const entries = (await node.command('SLOWLOG', 'GET', SLOW_ENTRIES_PER_NODE)) as SlowLogReply[];
  return entries.map(([id, time, usec, args, address, name]) => ({
    id,
    time,
    usec,
    command: args.map((arg) => shown(arg)),
    address: String(address),
    name: String(name),
  }));
}

export async function clients({ link }: ApiRequest<'clients'>): Promise<ReplyOf<'clients'>> {
  const text = await link.text('CLIENT', 'LIST');
  return text
    .trimEnd()
    .split('\n')
    .map((line) => Object.fromEntries(line.split(' ').map(splitField)));
}

function splitField(field: string): [string, string] {
  const equals = field.indexOf('=');
  return [field.slice(0, equals), field.slice(equals + 1)];
}
