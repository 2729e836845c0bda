/** A deployment on which a case causes a problem: servers with replicas, and a client at work. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { examine } from '../../../src/doctor/examine.js';
import { readNode } from '../../../src/doctor/read-node.js';
import type { DoctorReport } from '../../../src/doctor/report.js';
import { Link } from '../../../src/server/network/link.js';
import { info, inSync, type Servers } from '../../scenarios/servers.js';
import { freePort } from '../../support/ports.js';
import { cliArgs, ownCli } from '../../support/redis-cli.js';
import { RespClient, text } from '../../support/resp-client.js';
import type { TcpProcess } from '../../support/tcp-process.js';
import { report } from '../harness.js';

/** In a cluster of three masters, each has the slot of one. */
const TAGS = ['a', 'b', 'c'];
const JOB_INTERVAL_MS = 10;

/** Stores one job after the other, reconnects after any error, and remembers what was acknowledged. */
class Worker {
  password: string | undefined;
  isPaused = false;
  private readonly stored: string[] = [];
  private readonly clients = new Map<number, RespClient>();
  private isClosed = false;

  constructor(private readonly entry: () => number) {
    void this.work();
  }

  async expectProgress(): Promise<void> {
    const before = this.stored.length;
    await expect.poll(() => this.stored.length).toBeGreaterThan(before + 2 * TAGS.length);
  }

  async lostJobs(): Promise<string[]> {
    const lost = [];
    for (const key of [...this.stored])
      if ((await this.send(`EXISTS ${key}`)) !== ':1') lost.push(key);
    return lost;
  }

  /** For a cure that discards data on purpose. */
  forgetJobs(): void {
    this.stored.length = 0;
  }

  reconnect(): void {
    for (const client of this.clients.values()) client.close();
    this.clients.clear();
  }

  close(): void {
    this.isClosed = true;
    this.reconnect();
  }

  private async work(): Promise<void> {
    for (let i = 0; !this.isClosed; i++, await sleep(JOB_INTERVAL_MS)) {
      if (this.isPaused) continue;
      const key = `{${TAGS[i % TAGS.length]}}job:${i}`;
      const reply = await this.send(`SET ${key} v`).catch(() => this.reconnect());
      if (reply === '+OK') this.stored.push(key);
    }
  }

  private async send(request: string, port = this.entry(), isAsking = false): Promise<string> {
    const client = this.clients.get(port) ?? (await this.open(port));
    if (isAsking) client.send('ASKING').catch(() => {});
    const reply = await text(client, request);
    const [, kind, other] = /^-(MOVED|ASK) .*:(\d+)$/.exec(reply) ?? [];
    return other ? this.send(request, Number(other), kind === 'ASK') : reply;
  }

  private async open(port: number): Promise<RespClient> {
    const client = await RespClient.connect(port);
    if (this.isClosed) client.close();
    if (this.password) await client.send('AUTH', 'default', this.password);
    this.clients.set(port, client);
    return client;
  }
}

export class Scene {
  /** In a cluster, those of the first shard. */
  master!: TcpProcess;
  replica!: TcpProcess;
  /** The masters and replicas. */
  nodes: TcpProcess[] = [];
  sentinels: TcpProcess[] = [];
  worker!: Worker;
  /** Where the doctor starts, and its arguments. */
  target!: { port: number };
  args: string[] = [];
  /** For what a test cannot cause: the doctor reads only the target, and sees this address and these texts. */
  disguise: { address?: string; edit?(info: string): string } | undefined;

  constructor(
    readonly servers: Servers,
    private readonly lines: readonly string[],
  ) {}

  async start(...lines: string[]): Promise<TcpProcess> {
    const node = await this.servers.start('appendonly yes', ...this.lines, ...lines);
    this.nodes.push(node);
    return node;
  }

  startReplica(): Promise<TcpProcess> {
    return this.start(`replicaof 127.0.0.1 ${this.master.port}`);
  }

  async remove(node: TcpProcess): Promise<void> {
    this.nodes = this.nodes.filter((other) => other !== node);
    await node.close();
  }

  async startSentinel(...lines: string[]): Promise<TcpProcess> {
    const sentinel = await this.servers.start(...lines);
    this.sentinels.push(sentinel);
    return sentinel;
  }

  /** An empty node with a loopback address of its own. */
  async startClusterNode(): Promise<string> {
    const ip = `127.0.0.${this.nodes.length + 10}`;
    const { port } = await this.start(
      'cluster-enabled yes',
      'cluster-node-timeout 3000',
      `cluster-port ${await freePort()}`,
      `bind 127.0.0.1 ${ip}`,
      `cluster-announce-ip ${ip}`,
    );
    return `${ip}:${port}`;
  }

  async cli(line: string): Promise<string> {
    const env = { REDISCLI_CLUSTER_YES: '1' };
    const { err, out, status } = await ownCli(cliArgs(line), { env, input: 'yes\n' }, 'respd cli');
    expect(status, out + err).toBe(0);
    return out;
  }

  /** Redis's replicas learn of moved slots by gossip. Until they have, the manager refuses to continue. */
  async expectSlotsAgreed(): Promise<void> {
    await expect
      .poll(() => this.cli(`--cluster check ${this.master.address}`))
      .toContain('All nodes agree');
  }

  async examine(...args: string[]): Promise<DoctorReport> {
    if (this.disguise === undefined) return report(this.target, ...this.args, ...args);
    const { address = `127.0.0.1:${this.target.port}`, edit = String } = this.disguise;
    const link = new Link(connect(this.target.port, '127.0.0.1'));
    const send = async (...words) =>
      words[0] === 'INFO' ? edit(await link.text(...words)) : link.command(...words);
    try {
      if (this.args[0] === '-a') await link.command('AUTH', 'default', this.args[1]);
      return examine([await readNode(address, send, false)], args.slice(1));
    } finally {
      link.close();
    }
  }

  async expectLinked(): Promise<void> {
    for (const node of this.nodes) {
      const port = Number(await info(node, 'master_port'));
      const master = this.nodes.find((other) => other.port === port);
      if (master) await inSync(master, node);
      else expect(await info(node, 'role')).toBe('master');
      // Redis ignores SIGTERM while it writes its first AOF.
      await node.until('INFO persistence', /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
    }
    expect(await info(this.replica, 'role')).toBe('slave');
  }

  /** Waits until each client and replica has had to connect again. */
  async reconnectAll(): Promise<void> {
    this.worker.reconnect();
    await this.worker.expectProgress();
    await this.whilePaused(async () => {
      await this.master.text('CLIENT KILL TYPE replica');
      await this.master.text('INCR reconnects');
      await this.expectLinked();
    });
  }

  async whilePaused(action: () => Promise<unknown>): Promise<void> {
    this.worker.isPaused = true;
    await action();
    this.worker.isPaused = false;
  }

  async begin(): Promise<void> {
    await this.expectLinked();
    this.target ??= this.master;
    this.worker = this.servers.opened.keep(new Worker(() => this.master.port));
    this.worker.password = this.args[0] === '-a' ? this.args[1] : undefined;
    await this.worker.expectProgress();
  }
}

export async function pair(scene: Scene): Promise<void> {
  scene.master = await scene.start();
  scene.replica = await scene.startReplica();
  if ((await scene.master.text('CONFIG GET requirepass')).endsWith('pw')) scene.args = ['-a', 'pw'];
}

export async function withSentinels(scene: Scene): Promise<void> {
  await pair(scene);
  await addSentinels(scene);
}

/** Three Sentinels without a password, which monitor `m` with a quorum of 2. */
export async function addSentinels(scene: Scene, ...lines: string[]): Promise<void> {
  const login = scene.args.length > 0 ? ['sentinel auth-pass m pw'] : [];
  for (let i = 0; i < 3; i++)
    await scene.startSentinel(
      `sentinel monitor m 127.0.0.1 ${scene.master.port} 2`,
      ...login,
      ...lines,
    );
  for (const each of scene.sentinels)
    await each.until('INFO sentinel', `slaves=${scene.nodes.length - 1},sentinels=3`);
  scene.target = scene.sentinels[0];
}

/** Each master has a replica. The manager creates no cluster of fewer than three masters. */
export function clusterOf(masters: number) {
  return async (scene: Scene): Promise<void> => {
    const addresses = [];
    for (let i = 0; i < 2 * masters; i++) addresses.push(await scene.startClusterNode());
    const { nodes } = scene;
    for (let i = 0; i < masters; i++) {
      const [from, to] = [i, i + 1].map((n) => Math.floor((n * 16384) / masters));
      await nodes[i].text(`CLUSTER ADDSLOTSRANGE ${from} ${to - 1}`);
      await nodes[i].text(`CLUSTER SET-CONFIG-EPOCH ${i + 1}`);
    }
    const bus = (await nodes[0].text('CONFIG GET cluster-port')).split(' ')[1];
    for (const node of nodes.slice(1))
      await node.text(`CLUSTER MEET ${addresses[0].replace(':', ' ')} ${bus}`);
    for (let i = 0; i < masters; i++)
      await nodes[masters + i].until(`CLUSTER REPLICATE ${await idOf(nodes[i])}`, 'OK');
    for (const node of nodes) {
      await node.until('CLUSTER NODES', new RegExp(`(slave .*){${masters}}`, 's'));
      await node.until('CLUSTER INFO', 'cluster_state:ok');
    }
    [scene.master, scene.replica] = [nodes[0], nodes[masters]];
  };
}

export function idOf(node: TcpProcess): Promise<string> {
  return node.text('CLUSTER MYID');
}
