/** A small cluster with an index, for the tests of the fan-out mechanism itself. */
import { expect } from 'vitest';
import {
  type CreateClusterOptions,
  createCluster,
  type RespdNode,
  type RespdServer,
} from '../../../src/index.js';
import type { Opened } from '../../support/opened.js';
import { ask, run } from '../../support/resp-client.js';

export const COUNT = 'FT.SEARCH idx * LIMIT 0 0';
export const DOCUMENTS = 30;
export const ALL = `[:${DOCUMENTS}]`;

/** The clock is manual, so nothing times out unless a test advances it. */
export async function startIndexed(opened: Opened, options: CreateClusterOptions = {}) {
  const cluster = opened.keep(await createCluster({ clock: 'manual', replicas: 0, ...options }));
  const connect = async (node: RespdNode) => {
    const client = await opened.client(node);
    if (options.requirepass) await run(client, `AUTH ${options.requirepass}`);
    return client;
  };
  const once = async (node: RespdNode, request: string) => ask(await connect(node), request);
  await once(cluster.masters[0], 'FT.CREATE idx PREFIX 1 doc: SCHEMA t TEXT');
  for (let i = 0; i < DOCUMENTS; i++)
    cluster.masterOf(`doc:${i}`).server.call('HSET', `doc:${i}`, 't', 'word');
  return { cluster, connect, masters: cluster.masters, once };
}

export function idOf({ server }: RespdNode): string {
  return server.call('CLUSTER', 'MYID') as string;
}

/** How errors name a node. */
export function shardName(node: RespdNode): string {
  return `Shard 127.0.0.1:${node.port} (${idOf(node)})`;
}

/** A server's own indexes, and its dictionary `words`. @param fields the parts of FT.INFO to include */
export function definitionsOf(server: RespdServer, fields = ['index_definition', 'attributes']) {
  const sorted = (...args: [string, ...string[]]) => (server.call(...args) as string[]).sort();
  const indexes = sorted('FT._LIST').map((name) => {
    const info = ownInfo(server, name);
    return {
      name,
      info: fields.map((field) => info[info.indexOf(field) + 1]),
      aliases: sorted('FT.ALIASLIST', name),
      synonyms: sorted('FT.SYNDUMP', name),
    };
  });
  return { indexes, words: sorted('FT.DICTDUMP', 'words') };
}

function ownInfo(server: RespdServer, name: string): unknown[] {
  const [, scope] = server.call('CONFIG', 'GET', 'cluster-query-scope') as string[];
  server.call('CONFIG', 'SET', 'cluster-query-scope', 'node');
  const info = server.call('FT.INFO', name) as unknown[];
  server.call('CONFIG', 'SET', 'cluster-query-scope', scope);
  return info;
}

/** Waits, without advancing the clock, until the nodes have these definitions. */
export async function untilAll(
  nodes: readonly { readonly server: RespdServer }[],
  expected: ReturnType<typeof definitionsOf>,
): Promise<void> {
  for (const { server } of nodes)
    await expect
      .poll(() => definitionsOf(server), { interval: 10, timeout: 10_000 })
      .toEqual(expected);
}
