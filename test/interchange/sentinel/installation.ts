/** A master, its replicas and their Sentinels, as processes of either kind. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis, type RedisOptions } from 'ioredis';
import { expect } from 'vitest';
import type { Opened } from '../../support/opened.js';
import { type Kind, TcpProcess } from '../../support/tcp-process.js';
import { Wire } from '../../support/wire.js';

export interface Plan {
  /** The master first. */
  readonly servers: readonly Kind[];
  readonly sentinels: readonly Kind[];
  readonly serverLines?: readonly string[];
  readonly sentinelLines?: readonly string[];
  /** Whether the first master is reached through a proxy (`Wire`) that can drop the link. */
  readonly hasWire?: boolean;
}

const QUICK = [
  'sentinel down-after-milliseconds mymaster 2000',
  'sentinel failover-timeout mymaster 5000',
];

export class Installation {
  readonly servers: TcpProcess[] = [];
  readonly sentinels: TcpProcess[] = [];
  wire: Wire | undefined;

  private constructor(private readonly opened: Opened) {}

  static async start(opened: Opened, plan: Plan): Promise<Installation> {
    const all = new Installation(opened);
    const lines = ['repl-diskless-sync-delay 0', ...(plan.serverLines ?? [])];
    const master = await TcpProcess.start(opened, plan.servers[0], lines);
    all.servers.push(master);
    if (plan.hasWire) all.wire = opened.keep(await Wire.to(master.port));
    const port = all.portOf(master);
    await master.text(`CONFIG SET replica-announce-port ${port}`);
    for (const kind of plan.servers.slice(1)) {
      const replica = await TcpProcess.start(opened, kind, [
        ...lines,
        `replicaof 127.0.0.1 ${port}`,
      ]);
      await replica.until('ROLE', ' connected ');
      all.servers.push(replica);
    }
    const watching = [
      `sentinel monitor mymaster 127.0.0.1 ${port} 2`,
      ...QUICK,
      ...(plan.sentinelLines ?? []),
    ];
    for (const kind of plan.sentinels)
      all.sentinels.push(await TcpProcess.start(opened, kind, watching));
    await all.settled();
    return all;
  }

  portOf(server: TcpProcess): number {
    return (server === this.servers[0] && this.wire?.port) || server.port;
  }

  /**
   * Waits until every Sentinel has discovered all instances and agrees on the master, and the other
   * servers replicate it. @returns that master
   */
  async settled(): Promise<TcpProcess> {
    const { sentinels, servers } = this;
    let master!: TcpProcess;
    const look = async () => {
      const port = Number(
        (await sentinels[0].text('SENTINEL GET-MASTER-ADDR-BY-NAME mymaster')).split(' ')[1],
      );
      master = servers.find((server) => this.portOf(server) === port)!;
      for (const sentinel of sentinels) {
        expect(await sentinel.text('SENTINEL MASTER mymaster')).toMatch(
          new RegExp(`port ${port} .* flags master `),
        );
        expect(
          (await sentinel.text('SENTINEL REPLICAS mymaster')).match(/flags slave /g),
        ).toHaveLength(servers.length - 1);
        expect(
          (await sentinel.text('SENTINEL SENTINELS mymaster')).match(
            /flags sentinel(,master_down)? /g,
          ),
        ).toHaveLength(sentinels.length - 1);
      }
      for (const server of servers) {
        expect(await server.text('ROLE')).toMatch(
          server === master ? 'master' : `:${port} connected`,
        );
      }
      return true;
    };
    await expect.poll(look, { timeout: 90_000, interval: 200 }).toBe(true);
    return master;
  }

  /** An ioredis client that discovers the master through the Sentinels. */
  client(options: RedisOptions = {}): Redis {
    const redis = new Redis({
      name: 'mymaster',
      sentinels: this.sentinels.map(({ port }) => ({ host: '127.0.0.1', port })),
      retryStrategy: () => 50,
      sentinelRetryStrategy: () => 50,
      maxRetriesPerRequest: null,
      ...options,
    });
    redis.on('error', () => {});
    // ioredis gives up if +switch-master comes while it is connecting.
    redis.on('end', () => redis.connect().catch(() => {}));
    this.opened.keep({ close: () => redis.removeAllListeners('end').disconnect() });
    return redis;
  }

  /**
   * Kills the master `count` times. @returns the ms from each kill to the first successful write
   */
  async timeFailovers(count: number): Promise<number[]> {
    const redis = this.client();
    const times: number[] = [];
    for (let i = 0; i < count; i++) {
      const master = await this.settled();
      await redis.incr('n');
      // Spread the kills evenly over the interval between two PINGs.
      await sleep((i * 1000) / count);
      const began = performance.now();
      await master.close();
      await redis.incr('n');
      times.push(performance.now() - began);
      await master.run();
      await master.until(`REPLICAOF 127.0.0.1 ${redis.stream.remotePort}`, 'OK');
    }
    return times;
  }
}
