/** Client traffic for a cluster during resharding and failover. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createCluster } from '@redis/client';
import { Cluster } from 'ioredis';
import { keySlot } from '../../../src/keyspace/key-slot.js';
import { RespClient, showReply } from '../../support/resp-client.js';
import type { NodeProcess } from './node-process.js';

/** Keys in the first slots of each of three masters, which are migrated first. */
const KEYS = Array.from({ length: 10_000 }, (_, i) => `k${i}`).filter(
  (key) => keySlot(Buffer.from(key), 0, key.length) % 5461 < 40,
);

export class Workload {
  /** For example `ioredis: CLUSTERDOWN`. */
  readonly errors = new Set<string>();
  /** Successful requests per client. */
  readonly successes = { ioredis: 0, 'node-redis': 0, waited: 0 };
  /** Keys for which WAIT returned 1. */
  private readonly safe: string[] = [];
  private readonly ioredis: Cluster;
  private readonly loops: Promise<unknown>;
  private isOver = false;

  constructor(private readonly nodes: readonly NodeProcess[]) {
    const ioredis = new Cluster(nodes.map(({ port }) => ({ host: '127.0.0.1', port })));
    const nodeRedis = createCluster({
      rootNodes: nodes.map(({ address }) => ({ url: `redis://${address}` })),
    });
    for (const client of [ioredis, nodeRedis]) client.on('error', () => {});
    this.ioredis = ioredis;
    this.loops = Promise.all([
      this.use('ioredis', ioredis),
      nodeRedis
        .connect()
        .then(() => this.use('node-redis', nodeRedis))
        .then(() => nodeRedis.destroy()),
      this.writeAndWait(),
    ]);
  }

  /** Returns the keys confirmed by WAIT that no longer exist. */
  async lost(): Promise<string[]> {
    const keys = [...this.safe];
    const found = await Promise.all(keys.map((key) => this.ioredis.exists(key)));
    return keys.filter((_, i) => found[i] === 0);
  }

  async close(): Promise<void> {
    this.isOver = true;
    await this.loops;
    this.ioredis.disconnect();
  }

  /** Sends requests without waiting for earlier replies, as a web server does. */
  private async use(name: 'ioredis' | 'node-redis', client): Promise<void> {
    for (let i = 0; !this.isOver; i++) {
      const key = KEYS[i % KEYS.length];
      client
        .incr(key)
        .then(() => client.get(key))
        .then(
          () => this.successes[name]++,
          (error: Error) => this.isOver || this.errors.add(`${name}: ${kindOf(error)}`),
        );
      await sleep(10);
    }
  }

  private async writeAndWait(): Promise<void> {
    let port = this.nodes[0].port;
    let asks = false;
    for (let i = 0; !this.isOver; await sleep(5)) {
      const key = `{${KEYS[i % KEYS.length]}}${i}`;
      const [, set = '', waited] = await exchange(port, [
        [asks ? 'ASKING' : 'PING'],
        ['SET', key, 1],
        ['WAIT', 1, 100],
      ]);
      const [, redirect, to] = /^-(MOVED|ASK) .*:(\d+)$/.exec(set) ?? [];
      asks = redirect === 'ASK';
      port = to === undefined ? this.nodes[i++ % this.nodes.length].port : Number(to);
      if (set === '+OK' && waited === ':1') this.successes.waited = this.safe.push(key);
    }
  }
}

/** @returns no replies if the node is down */
async function exchange(port: number, requests: (string | number)[][]): Promise<string[]> {
  const client = await RespClient.connect(port).catch(() => undefined);
  const replies = (await client?.pipeline(requests).catch(() => [])) ?? [];
  client?.close();
  return replies.map(({ reply }) => showReply(reply));
}

/**
 * The error seen during a failover depends on timing, so a dead node, redirections to it and
 * CLUSTERDOWN count as one kind.
 */
function kindOf(error: Error): string {
  const text = `${error.constructor.name} ${error.message}`;
  return /CLUSTERDOWN The cluster is down|redirections.*MOVED|ECONN|EPIPE|closed|Timeout|Disconnects|offline/i.test(
    text,
  )
    ? 'unavailable'
    : text;
}
