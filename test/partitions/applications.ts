/** Runs the clients of the folder `programs` in the private network, and records what they report. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { Opened } from '../support/opened.js';
import { until } from '../support/wait.js';
import { PORT } from './host.js';
import type { Rig } from './rig.js';

/** The source address of a connection that does not choose one. */
export const APPLICATION_MACHINE = { ip: '127.0.0.1' };

const NODE = [process.execPath, fileURLToPath(new URL('programs/main.mjs', import.meta.url))];
const PYTHON = [
  process.env.SENTINEL_PYTHON ?? '/usr/bin/python3',
  fileURLToPath(new URL('programs/main.py', import.meta.url)),
];
const commandOf = (client: string) => (client.startsWith('redis-py') ? PYTHON : NODE);

/** It exceeds the libraries' default timeouts for connecting. */
const PATIENCE_MS = 12_000;

/** An acknowledged write. The times are those of `Date.now`. */
export interface Write {
  readonly serial: number;
  readonly sentAt: number;
  readonly at: number;
  readonly reply?: unknown;
}

type Event = Write & { client: string; error?: string; processed?: number };

export class Client {
  readonly writes: Write[] = [];
  /** How often it has seen each error. */
  readonly errors: Record<string, number> = {};
  /** The serial numbers that its worker has processed. */
  readonly jobRuns: number[] = [];
  /** When it last failed to find a master during a fault. */
  stuckAt = 0;

  constructor(readonly name: string) {}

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

  constructor(opened: Opened, rig: Rig, names: readonly string[]) {
    this.clients = names.map((name) => new Client(name));
    const sentinels = rig.except(...rig.servers).map(({ ip }) => ({ host: ip, port: PORT }));
    for (const command of new Set(names.map(commandOf))) {
      const own = names.filter((name) => commandOf(name) === command);
      const [program, ...args] = [...rig.network.enter, ...command];
      args.push(JSON.stringify(sentinels), JSON.stringify(own));
      const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
      this.children.push(child);
      opened.keep({ close: () => child.kill() });
      createInterface(child.stdout).on('line', (line) => this.record(JSON.parse(line)));
    }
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

  /** Stops the writes of the Node.js clients. Workers go on. */
  stopWrites(): void {
    for (const { stdin } of this.children) stdin.write('\n');
  }

  private record(event: Event): void {
    const { client, error, processed, ...write } = event;
    const { errors, jobRuns, writes } = this.clients.find(({ name }) => name === client)!;
    if (error !== undefined) errors[error] = (errors[error] ?? 0) + 1;
    else if (processed !== undefined) jobRuns.push(processed);
    else writes.push(write);
  }
}
