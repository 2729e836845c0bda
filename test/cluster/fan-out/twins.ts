/**
 * One server and a cluster with the same data, whose replies must be equal.
 *
 * A server breaks ties by the order of writes, and a cluster by key. So write keys in ascending order.
 */
import { expect } from 'vitest';
import {
  type CreateClusterOptions,
  createCluster,
  type RespdCluster,
  type RespdNode,
  type RespdServer,
} from '../../../src/index.js';
import { keySlot } from '../../../src/keyspace/key-slot.js';
import type { Opened } from '../../support/opened.js';
import { type Arg, type Reply, type RespClient, text } from '../../support/resp-client.js';

/** A command, and the protocol in which to send it. */
export interface Query {
  readonly args: readonly Arg[];
  readonly resp3?: boolean;
  /** Selects the part of the reply that must be equal. The default is all of it. */
  readonly select?: (reply: unknown) => unknown;
}

/** Data with queries for it. */
export interface Workload {
  load(twins: Twins): Promise<void>;
  query(random: (below: number) => number): Query;
}

export class Twins {
  /** Set during a slot migration or failover. */
  isChanging = false;
  private readonly clients = new Map<string, Promise<RespClient>>();
  private turn = 0;

  private constructor(
    private readonly opened: Opened,
    readonly single: RespdServer,
    readonly cluster: RespdCluster,
  ) {}

  static async start(opened: Opened, options: CreateClusterOptions = {}): Promise<Twins> {
    // No failure detection and no query timeout, unless a test asks for them: the machine may be busy.
    const patient = {
      'search-timeout': 0,
      'cluster-node-timeout': 60_000,
      'cluster-query-timeout': 60_000,
    };
    const cluster = opened.keep(await createCluster({ replicas: 0, ...patient, ...options }));
    return new Twins(opened, await opened.server({ 'search-timeout': 0 }), cluster);
  }

  /** Runs a write whose first argument is its key, on both sides. */
  write(command: string, key: string, ...rest: (string | number | Buffer)[]): void {
    this.single.call(command, key, ...rest);
    this.cluster.masterOf(key).server.call(command, key, ...rest);
  }

  /** Runs a command that changes a definition, on both sides. */
  async define(...args: (string | number)[]): Promise<void> {
    this.single.call(...(args as [string]));
    const { masters } = this.cluster;
    const reply = await (await this.client(masters[this.turn++ % masters.length])).send(...args);
    expect(reply, args.join(' ')).not.toMatchObject({ kind: 'error' });
  }

  client({ port }: { readonly port: number }, resp3 = false): Promise<RespClient> {
    const name = `${port} ${resp3}`;
    const connect = async () => {
      const client = await this.opened.client({ port });
      if (resp3) await client.send('HELLO', 3);
      void client.closed().then(() => this.clients.delete(name));
      return client;
    };
    if (!this.clients.has(name)) this.clients.set(name, connect());
    return this.clients.get(name)!;
  }

  /** Sends a query to the server and to the next running node, which may be a replica. @returns the reply */
  async expectEqual({ args, resp3, select = (reply) => reply }: Query): Promise<unknown> {
    const nodes = this.cluster.nodes.filter(({ state }) => state === 'running');
    const node = nodes[++this.turn % nodes.length];
    const send = async (servers: readonly { readonly port: number }[]) => {
      let turn = this.turn;
      const reader = () => this.client(servers[turn++ % servers.length], resp3);
      const reply = plain(await (await reader()).send(...args));
      return select(await completed(args, reply, reader));
    };
    let [expected, actual] = await Promise.all([send([this.single]), send(nodes)]);
    // A migration may end a cursor, but only with this error.
    while (this.isChanging && JSON.stringify(actual).includes('keys have left the shard'))
      actual = await send(nodes);
    expect(actual, `${args.join(' ')} at ${node.name}`).toEqual(expected);
    return actual;
  }

  /** Migrates the slots of these keys to the target, key by key, as `redis-cli --cluster reshard` does. */
  async reshardByKey(keys: readonly string[], target: RespdNode): Promise<void> {
    const to = await this.opened.client(target);
    const targetId = await text(to, 'CLUSTER MYID');
    for (const key of keys) {
      const source = this.cluster.masterOf(key);
      if (source === target) continue;
      const from = await this.opened.client(source);
      const slot = slotOf(key);
      await expectOk(to, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', await text(from, 'CLUSTER MYID'));
      await expectOk(from, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', targetId);
      // MIGRATE can take linked keys along, so list the remaining keys each time.
      const nextKey = () =>
        (source.server.call('CLUSTER', 'GETKEYSINSLOT', slot, 1) as string[])[0];
      for (let each = nextKey(); each !== undefined; each = nextKey())
        await expectOk(from, 'MIGRATE', '127.0.0.1', target.port, each, 0, 60_000);
      for (const client of [to, from])
        await expectOk(client, 'CLUSTER', 'SETSLOT', slot, 'NODE', targetId);
      from.close();
    }
    await this.cluster.settled();
  }

  /** Migrates a range of the source's slots atomically. */
  async reshardAtomically(
    source: RespdNode,
    first: number,
    last: number,
    target: RespdNode,
  ): Promise<void> {
    const targetId = target.server.call('CLUSTER', 'MYID') as string;
    source.server.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', first, last, 'NODE', targetId);
    const state = () => (source.server.call('CLUSTER', 'GETSLOTMIGRATIONS') as string[][])[0];
    await expect.poll(state, { interval: 5 }).toContain('success');
    await this.cluster.settled();
  }
}

/**
 * Replaces what differs between any two runs: a cursor by its batches, and FT.HYBRID's time by nothing.
 * @param reader gives the connection for each FT.CURSOR READ
 */
async function completed(
  args: readonly Arg[],
  reply: unknown,
  reader: () => Promise<RespClient>,
): Promise<unknown> {
  const hasCursor = args.includes('WITHCURSOR');
  const batchesFrom = async (first: unknown) => {
    const batches: unknown[] = [];
    for (let id = first; id !== 0;) {
      const next = plain(await (await reader()).send('FT.CURSOR', 'READ', args[1], String(id)));
      if (!Array.isArray(next)) return [...batches, next];
      batches.push(next[0]);
      id = next[1];
    }
    return batches;
  };
  if (Object.hasOwn(Object(reply), 'error')) return reply;
  const parts = () => (reply instanceof Map ? [...reply].flat() : (reply as unknown[]));
  if (args[0] === 'FT.HYBRID')
    return hasCursor
      ? [await batchesFrom(parts()[1]), await batchesFrom(parts()[3])]
      : parts().slice(0, -1);
  return hasCursor ? [parts()[0], ...(await batchesFrom(parts()[1]))] : reply;
}

export function slotOf(key: string): number {
  return keySlot(Buffer.from(key), 0, key.length);
}

async function expectOk(client: RespClient, ...args: Arg[]): Promise<void> {
  expect(plain(await client.send(...args)), args.join(' ')).toBe('OK');
}

/** A reply as plain values. Numbers have ten digits, because a sum depends on the order of its terms. */
export function plain(reply: Reply): unknown {
  if ('items' in reply) return reply.items.map(plain);
  if ('entries' in reply)
    return new Map(reply.entries.map(([name, value]) => [plain(name), plain(value)]));
  if ('value' in reply) return Number(reply.value);
  if (reply.kind === 'error') return { error: reply.text };
  const value =
    'text' in reply ? reply.text : 'bytes' in reply ? reply.bytes.toString('latin1') : null;
  return value !== null && /^-?\d+\.\d+(e.*)?$/.test(value)
    ? String(Number(Number(value).toPrecision(10)))
    : value;
}
