/**
 * Runs the clients of the folder `programs` in the private network, and records what they report. A
 * client's name is that of its program, and says how it finds the master:
 *
 *     ioredis         as a Sentinel client
 *     ioredis@2       by a plain URL with the address of seat 2
 *     ioredis@name    by a plain URL with a name that has all three addresses
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { constants, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { Opened } from '../support/opened.js';
import { until } from '../support/wait.js';
import { GROUP_PORT, PORT } from './host.js';
import type { Hosts, Network } from './network.js';

/** The source address of a connection that does not choose one. */
export const APPLICATION_MACHINE = { ip: '127.0.0.1' };
export const GROUP_HOST_NAME = 'group.test';

const NODE = [process.execPath, fileURLToPath(new URL('programs/main.mjs', import.meta.url))];
const PYTHON = [
  process.env.SENTINEL_PYTHON ?? '/usr/bin/python3',
  fileURLToPath(new URL('programs/main.py', import.meta.url)),
];
const commandOf = (client: string) => (client.startsWith('redis-py') ? PYTHON : NODE);

/** It exceeds the libraries' default timeouts for connecting. */
const PATIENCE_MS = 12_000;

const PAUSE_MS = 50;
/** Gives a command its own /etc/hosts, in a mount namespace that ends with it. */
const WITH_HOSTS = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"'];

/** What an application is told about the servers. */
export interface Access {
  readonly servers: Hosts;
  readonly sentinels?: Hosts;
  readonly name?: string;
  readonly username?: string;
  readonly password?: string;
  /** With it, they use TLS. */
  readonly caFile?: string;
}

/** An acknowledged write. The times are those of `Date.now`. */
export interface Write {
  readonly serial: number;
  readonly sentAt: number;
  readonly at: number;
  readonly reply?: unknown;
}

type Event = Write & { client: string; error?: string; warning?: string; processed?: number };

/** The error of a write, or one that the library has only emitted. */
interface Failure {
  readonly message: string;
  readonly isOfWrite: boolean;
  readonly at: number;
}

export class Client {
  readonly writes: Write[] = [];
  readonly failures: Failure[] = [];
  /** The serial numbers that its worker has processed. */
  readonly jobRuns: number[] = [];
  /** When it last failed to find a master during a fault. */
  stuckAt = 0;

  /** @param host that of its URL */
  constructor(
    readonly name: string,
    readonly host?: string,
  ) {}

  /** How often each error has failed a write. */
  get errors(): Record<string, number> {
    const counts: Record<string, number> = {};
    for (const { isOfWrite, message } of this.failures)
      if (isOfWrite) counts[message] = (counts[message] ?? 0) + 1;
    return counts;
  }

  isServedSince(time: number): boolean {
    return (this.writes.at(-1)?.sentAt ?? 0) > time;
  }

  /** The longest time without an acknowledged write, from `since` to its latest one. */
  longestGapMs(since: number, ignored: ReadonlySet<Write> = new Set()): number {
    const times = this.writes.filter((one) => one.at > since && !ignored.has(one));
    return times.reduce((most, { at }, i) => Math.max(most, at - (times[i - 1]?.at ?? since)), 0);
  }
}

export class Applications {
  readonly clients: Client[];
  private readonly children: ChildProcessByStdio<Writable, Readable, null>[] = [];
  private readonly hostsFile: string;

  /** @param pauseMs between two writes of a client */
  constructor(
    opened: Opened,
    network: Network,
    private readonly access: Access,
    names: readonly string[],
    pauseMs = PAUSE_MS,
  ) {
    const { caFile, servers } = access;
    this.hostsFile = join(opened.folder(), 'hosts');
    this.resolve(servers[0], 'first');
    this.clients = names.map((name) => {
      const route = name.split('@')[1];
      return new Client(name, route === 'name' ? GROUP_HOST_NAME : servers[Number(route) - 1]?.ip);
    });
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: caFile, SSL_CERT_FILE: caFile };
    for (const command of new Set(names.map(commandOf))) {
      const own = this.clients.filter(({ name }) => commandOf(name) === command);
      const [program, ...args] = [...network.enter, ...WITH_HOSTS, this.hostsFile, ...command];
      args.push(JSON.stringify(own.map((client) => this.targetOf(client))), `${pauseMs}`);
      const child = spawn(program, args, { env, stdio: ['pipe', 'pipe', 'inherit'] });
      this.children.push(child);
      createInterface(child.stdout).on('line', (line) => this.record(JSON.parse(line)));
    }
    opened.keep(this);
  }

  /** Gives a server's address a place among the three of the name. */
  resolve(server: Hosts[number], place: 'first' | 'last'): void {
    const others = this.access.servers.filter((other) => other !== server);
    const order = place === 'first' ? [server, ...others] : [...others, server];
    const lines = order.map(({ ip }) => `${ip} ${GROUP_HOST_NAME}\n`);
    // The length stays the same, and a client must never find the file empty.
    writeFileSync(this.hostsFile, lines.join(''), { flag: constants.O_WRONLY | constants.O_CREAT });
  }

  /** Waits until each client has had a write acknowledged that it sends from now on. */
  served(clients = this.clients): Promise<void> {
    const now = Date.now();
    const waiting = () => clients.filter((client) => !client.isServedSince(now));
    const summary = ({ errors, name }: Client) => `${name}, after ${JSON.stringify(errors)}`;
    const describe = () => `writes of ${waiting().map(summary)}`;
    return until(() => waiting().length === 0, { intervalMs: 50, describe });
  }

  /** Probes must be served. A library may be stuck until the fault ends, which is recorded. */
  async servedDuringFault(): Promise<void> {
    const now = Date.now();
    await this.served(this.clients.filter(({ name }) => name.startsWith('probe')));
    const waiting = () => this.clients.filter((client) => !client.isServedSince(now));
    const isOver = () => waiting().length === 0 || Date.now() > now + PATIENCE_MS;
    await until(isOver, { intervalMs: 50 });
    for (const client of waiting()) client.stuckAt = now;
  }

  /** Each client with the guide's options must be served, unless its URL has only that server's address. */
  async servedWithout({ ip }: Hosts[number]): Promise<void> {
    const now = Date.now();
    await this.served(
      this.clients.filter(({ host, name }) => name.includes('+options') && host !== ip),
    );
    for (const client of this.clients) if (!client.isServedSince(now)) client.stuckAt = now;
  }

  /** Stops the writes of the Node.js clients. Workers go on. */
  stopWrites(): void {
    for (const { stdin } of this.children) stdin.write('\n');
  }

  close(): void {
    for (const child of this.children) child.kill();
  }

  private targetOf({ host, name: client }: Client) {
    const { caFile, name, password, sentinels = [], username } = this.access;
    const [program] = client.split('@');
    const tls = caFile !== undefined;
    const url = `redis${tls ? 's' : ''}://${username ?? ''}:${password}@${host}:${GROUP_PORT}`;
    if (host !== undefined) return { client, program, host, url };
    const addresses = sentinels.map(({ ip }) => ({ host: ip, port: PORT }));
    return { client, program, sentinels: addresses, name, username, password, tls };
  }

  private record(event: Event): void {
    const { client, error, processed, warning, ...write } = event;
    const { failures, jobRuns, writes } = this.clients.find(({ name }) => name === client)!;
    const message = error ?? warning;
    if (message !== undefined)
      failures.push({ message, isOfWrite: error !== undefined, at: Date.now() });
    else if (processed !== undefined) jobRuns.push(processed);
    else writes.push(write);
  }
}
