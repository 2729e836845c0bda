/** The servers of one run of the matrix. They share a manual clock, which moves only when the run says so. */

import { setImmediate, setTimeout } from 'node:timers/promises';
import { expect } from 'vitest';
import { connectInProcess } from '../../src/app/own-connection.js';
import type { CreateServerOptions, RespdServer } from '../../src/index.js';
import { compressionFor } from '../support/compression.js';
import { infoField } from '../support/info.js';
import type { Opened } from '../support/opened.js';
import { RespClient } from '../support/resp-client.js';
import { until } from '../support/wait.js';
import { START_MS } from './fixtures.js';
import { differences, type Facts } from './read-back.js';
import { runStep, type Step, type Workload } from './workload.js';

export interface Node {
  readonly server: RespdServer;
  readonly client: RespClient;
}

export const COMMON: CreateServerOptions = {
  clock: 'manual',
  'enable-debug-command': 'yes',
  'repl-timeout': 1_000_000,
  'repl-backlog-size': '64mb',
  'auto-aof-rewrite-percentage': 0,
  'stream-idmp-duration': 86_400,
};

/** For the side that receives: nothing that it is sent may depend on its own defaults. */
export const OTHER_DEFAULTS: CreateServerOptions = {
  'stream-idmp-duration': 50_000,
  'stream-idmp-maxsize': 2,
  'json-auto-create-deep-paths': false,
  'ts-retention-policy': 50,
  'ts-chunk-size-bytes': 128,
  'ts-duplicate-policy': 'min',
  'bf-initial-size': 7,
  'bf-expansion-factor': 3,
  'cf-initial-size': 64,
  'cf-bucket-size': 4,
  'cf-expansion-factor': 4,
  'cf-max-iterations': 2,
};

/** Makes a snapshot take 50 ms of the manual clock for each key, so that it outlasts the workload. */
export const SLOW_SNAPSHOT: CreateServerOptions = { 'rdb-key-save-delay': 50_000 };

const POLLED_SECTIONS = ['clients', 'persistence', 'replication', 'stats'];

export class Stage {
  nowMs = START_MS;
  private readonly servers = new Set<RespdServer>();

  constructor(
    readonly opened: Opened,
    readonly workload: Workload,
    private readonly seed = 0,
    private readonly settings: CreateServerOptions = {},
  ) {}

  async start(options: CreateServerOptions = {}): Promise<Node> {
    const all = {
      ...COMMON,
      ...this.settings,
      ...compressionFor(this.seed + this.servers.size),
      debugArena: false,
      startMs: this.nowMs,
      ...options,
    };
    return this.join(await this.opened.server(all));
  }

  /** Takes in a server that was started elsewhere. */
  async join(server: RespdServer): Promise<Node> {
    this.servers.add(server);
    return { server, client: await this.opened.client(server) };
  }

  /** A server with the workload's fixtures. */
  async startPrepared(options: CreateServerOptions = {}): Promise<Node> {
    const node = await this.start(options);
    await this.workload.prepare(node.client);
    return node;
  }

  async stop({ server }: Node): Promise<void> {
    this.servers.delete(server);
    await server.close();
  }

  async advance(ms: number): Promise<void> {
    this.nowMs += ms;
    for (const server of this.servers) server.advance(ms);
    await setImmediate();
  }

  /** Runs steps, a millisecond each; then short TTLs run out. */
  async play({ client }: Node, steps: readonly Step[] = this.workload.steps): Promise<void> {
    for (const step of steps) {
      await runStep(client, step);
      await this.advance(1);
    }
    for (let i = 0; i < 3; i++) await this.advance(100);
  }

  /** Starts all steps that have keys of their own, each on its own connection. */
  startAtOnce({ server }: Node): Promise<void>[] {
    return this.workload.ownSteps.map((step) =>
      runStep(this.opened.keep(new RespClient(connectInProcess(server.core).near)), step),
    );
  }

  /** Moves the clock until something holds. @param stepMs 0: only real time passes */
  until(holds: () => boolean | Promise<boolean>, stepMs = 100): Promise<void> {
    return until(holds, {
      step: (steps) => (steps % 8 === 7 ? setTimeout(1) : this.advance(stepMs)),
    });
  }

  /** Waits until a replica has applied all that its master has sent. @param fullSyncs how many there were */
  async caughtUp(master: Node, replica: Node, fullSyncs?: number): Promise<void> {
    await this.until(() => info(replica, 'master_link_status') === 'up');
    await this.until(
      () => info(replica, 'slave_repl_offset') === info(master, 'master_repl_offset'),
      0,
    );
    // A replica that diverges repairs itself by a full sync, which would hide the fault.
    if (fullSyncs !== undefined) expect(info(master, 'sync_full')).toBe(String(fullSyncs));
    expect(info(replica, 'unexpected_error_replies')).toBe('0');
  }
}

export function info({ server }: Node, field: string): string | undefined {
  // The memory section visits every index, which is too slow for polling.
  const sections = field === 'used_memory' ? ['memory'] : POLLED_SECTIONS;
  return infoField(server.call('INFO', ...sections) as string, field);
}

export function expectSame(expected: Facts, actual: Facts): void {
  expect(expected.size).toBeGreaterThan(0);
  const found = differences(expected, actual);
  expect(found.slice(0, 30), `${found.length} of ${expected.size} queries differ`).toEqual([]);
}
