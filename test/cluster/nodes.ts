/** Nodes of a cluster in this process. Their clocks move only while a test waits for something. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { CreateServerOptions, RespdServer } from '../../src/index.js';
import type { Opened } from '../support/opened.js';
import { ask, type RespClient, text } from '../support/resp-client.js';
import { until } from '../support/wait.js';

export interface TestNode {
  readonly server: RespdServer;
  readonly client: RespClient;
  readonly id: string;
  readonly busPort: number;
  readonly address: string;
  readonly log: string[];
  ask(request: string): Promise<string>;
  text(request: string): Promise<string>;
}

const STEP_MS = 20;
const PATIENCE_MS = 120_000;

export class Nodes {
  private readonly running = new Set<TestNode>();

  constructor(private readonly opened: Opened) {}

  async start(options: CreateServerOptions = {}): Promise<TestNode> {
    const log: string[] = [];
    const server = await this.opened.server({
      'cluster-enabled': true,
      'cluster-node-timeout': 2000,
      'enable-debug-command': 'yes',
      clock: 'manual',
      log: { warning: (line: string) => log.push(line) },
      ...options,
    });
    const client = await this.opened.client(server);
    const [, id, bus] = /^(\w+) \S+@(\d+)\S* myself/m.exec(await text(client, 'CLUSTER NODES'))!;
    const node = {
      server,
      client,
      id: id!,
      busPort: Number(bus),
      address: `127.0.0.1:${server.port}`,
      log,
      ask: (request: string) => ask(client, request),
      text: (request: string) => text(client, request),
    };
    this.running.add(node);
    this.opened.keep({ close: () => this.running.delete(node) });
    return node;
  }

  async stop(node: TestNode): Promise<void> {
    this.running.delete(node);
    await node.server.close();
  }

  /** A cluster that is up, of masters with equal shares of the slots. */
  async masters(count: number, options: () => CreateServerOptions = () => ({})) {
    const masters: TestNode[] = [];
    const first = (i: number) => Math.floor((i * 16384) / count);
    for (let i = 0; i < count; i++) {
      const node = await this.start(options());
      await node.ask(`CLUSTER SET-CONFIG-EPOCH ${i + 1}`);
      await node.ask(`CLUSTER ADDSLOTSRANGE ${first(i)} ${first(i + 1) - 1}`);
      await this.meetAll(node);
      masters.push(node);
    }
    await this.untilUp();
    return masters;
  }

  async replicaOf(master: TestNode, options: CreateServerOptions = {}): Promise<TestNode> {
    const node = await this.start(options);
    await this.meetAll(node);
    await this.until(node, `CLUSTER REPLICATE ${master.id}`, '+OK');
    await this.until(node, 'INFO replication', 'master_link_status:up');
    for (const other of this.running)
      await this.until(other, `CLUSTER REPLICAS ${master.id}`, node.id);
    await this.untilUp();
    return node;
  }

  async untilUp(): Promise<void> {
    for (const node of this.running) await this.until(node, 'CLUSTER INFO', 'cluster_state:ok');
  }

  /** Waits until the node has no keys, not even those of other nodes' slots, which DBSIZE hides. */
  untilEmpty(node: TestNode): Promise<void> {
    return this.until(node, 'INFO keyspace', /Keyspace\s*$/);
  }

  /** Advances the clocks until the reply to a request matches. */
  async until(node: TestNode, request: string, wanted: string | RegExp): Promise<void> {
    let reply = '';
    const matches = async () => {
      reply = await node.text(request);
      return typeof wanted === 'string' ? reply.includes(wanted) : wanted.test(reply);
    };
    await until(matches, {
      step: async (steps) => {
        for (const { server } of this.running) server.advance(STEP_MS);
        if (steps % 5 === 0) await sleep(1);
      },
      maxSteps: PATIENCE_MS / STEP_MS,
      describe: () => `${wanted} in the reply to ${request}: ${reply}`,
    });
  }

  private async meetAll(node: TestNode): Promise<void> {
    for (const { busPort, server } of this.running) {
      if (server !== node.server)
        await node.ask(`CLUSTER MEET 127.0.0.1 ${server.port} ${busPort}`);
    }
  }
}
