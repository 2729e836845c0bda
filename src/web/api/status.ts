/** The endpoints for this server's statistics, slow log and clients. */
import { type Link, optional, type Reply } from '../../server/network/link.js';
import { infoField, infoParts, parseInfo } from '../info-text.js';
import { askEachNode } from './each-node.js';
import type { ApiRequest } from './endpoint.js';
import { shown } from './shown.js';

export async function overview({ link, query, history, ownClients }: ApiRequest): Promise<unknown> {
  const info = parseInfo(await link.text('INFO', 'default', 'commandstats'));
  const sections: Record<string, Record<string, string>> = {};
  for (const [name, fields] of info) sections[name] = Object.fromEntries(fields);
  const nodes = infoField(info, 'cluster_enabled') === '1' ? await clusterNodes(link) : null;
  return {
    info: sections,
    nodes,
    ownClients,
    history: history.since(Number(query.get('since') ?? 0)),
  };
}

async function clusterNodes(link: Link): Promise<unknown> {
  const nodes = await optional(link.command('CLUSTER', 'NODES'));
  const sentences = (await optional(link.command('CLUSTER', 'EXPLAIN'))) as Buffer[] | null;
  return nodes && { nodes: String(nodes), explanation: (sentences ?? []).map(String) };
}

/** The number of keys in all databases of all masters, or null if a master is missing. */
export async function clusterKeys({ connections }: ApiRequest): Promise<unknown> {
  const { answers, problems } = await askEachNode(connections.masters(), (master) =>
    master.command('INFO', 'keyspace'),
  );
  const databases = answers.flatMap((text) => [
    ...(parseInfo(String(text)).get('keyspace')?.values() ?? []),
  ]);
  const keys = databases.reduce((sum, line) => sum + Number(infoParts(line)['keys']), 0);
  return { keys: problems.length > 0 ? null : keys, problems };
}

export async function slowlog({ link }: ApiRequest): Promise<unknown> {
  const entries = (await link.command('SLOWLOG', 'GET', 50)) as Reply[][];
  return entries.map(([id, time, usec, args, address, name]) => ({
    id,
    time,
    usec,
    command: (args as Buffer[]).map((arg) => shown(arg)),
    address: String(address),
    name: String(name),
  }));
}

export async function clients({ link }: ApiRequest): Promise<unknown> {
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
