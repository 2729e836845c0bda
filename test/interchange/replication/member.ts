/**
 * A server in a replication test: respd in this process, or redis-server. Each has its own
 * directory.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer, type RespdServer } from '../../../src/index.js';
import { infoField } from '../../support/info.js';
import { type RealRedis, startRealRedis } from '../../support/real-redis.js';
import { ask, RespClient, text } from '../../support/resp-client.js';
import { until } from '../../support/wait.js';

export type Kind = 'respd' | 'redis';

const OPTIONS = {
  'repl-backlog-size': '64mb',
  'repl-diskless-sync-delay': 0,
  'repl-timeout': 20,
  'proto-max-bulk-len': '2mb',
  // This save point is never reached, but makes the server save on shutdown.
  save: '3600 100000000',
} as const;
const POLL_MS = 20;

export class Member {
  port = 0;
  client!: RespClient;
  private readonly dir = mkdtempSync(join(tmpdir(), 'respd-replication-'));
  private respd: RespdServer | undefined;
  private redis: RealRedis | undefined;

  private constructor(
    private kind: Kind,
    private readonly options: Readonly<Record<string, string>>,
  ) {}

  static async start(kind: Kind, options = {}): Promise<Member> {
    const member = new Member(kind, options);
    await member.start();
    return member;
  }

  /** @param master port of the master to replicate from startup */
  private async start(master?: number): Promise<void> {
    const { dir, options: own } = this;
    const follows = master === undefined ? {} : { replicaof: `127.0.0.1 ${master}` };
    if (this.kind === 'respd') {
      this.respd = await createServer({ ...OPTIONS, ...own, ...follows, dir, port: 'any' });
      this.port = this.respd.port;
    } else {
      const options = Object.entries({ ...OPTIONS, ...own, ...follows, dir });
      this.redis = await startRealRedis(
        options.flatMap(([name, value]) => [`--${name}`, ...String(value).split(' ')]),
      );
      this.port = this.redis.port;
    }
    this.client = await RespClient.connect(this.port);
    await until(async () => (await this.info('loading')) === '0', { intervalMs: POLL_MS });
  }

  private async end(): Promise<void> {
    this.client.close();
    await this.respd?.close();
    await this.redis?.stop();
  }

  /** Shuts the server down, which saves its data, and restarts it from those files as a replica. */
  async restartFollowing(master: number): Promise<void> {
    await this.end();
    await this.start(master);
  }

  /** Shuts the server down and starts one of the given kind on its files. */
  async restartAs(kind: Kind): Promise<void> {
    await this.end();
    this.kind = kind;
    await this.start();
  }

  async stop(): Promise<void> {
    await this.end();
    rmSync(this.dir, { recursive: true, force: true });
  }

  follow(port: number): Promise<string> {
    return ask(this.client, `REPLICAOF 127.0.0.1 ${port}`);
  }

  lead(): Promise<string> {
    return ask(this.client, 'REPLICAOF NO ONE');
  }

  /** A field of INFO; '' if there is none. */
  async info(field: string): Promise<string> {
    return infoField(await text(this.client, 'INFO everything'), field) ?? '';
  }

  /** Waits until this replica has reached its master's offset. */
  async catchesUpWith(master: Member): Promise<void> {
    let state = '';
    const hasCaughtUp = async () => {
      const [link, ours, theirs] = [
        await this.info('master_link_status'),
        await this.info('slave_repl_offset'),
        await master.info('master_repl_offset'),
      ];
      state = `link ${link}, at ${ours} of ${theirs}`;
      return link === 'up' && ours === theirs;
    };
    await until(hasCaughtUp, {
      intervalMs: POLL_MS,
      describe: () => `${this.kind} to catch up: ${state}`,
    });
  }
}
