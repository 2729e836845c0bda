/** Three etcd members in the private network. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { ETCD_ENV, etcdArguments } from '../../bench/lib/etcd.mjs';
import { until } from '../support/wait.js';
import type { Network } from './network.js';
import { addressOf } from './rig.js';

const ADDRESSES = [1, 2, 3].map(addressOf);

export class EtcdMember {
  /** The last term in which it has become the leader. */
  ledTerm = 0;
  private child: ChildProcess | undefined;

  private constructor(
    readonly ip: string,
    private readonly command: readonly string[],
    private readonly dir: string,
  ) {}

  static three(network: Network, program: string, dir: string, timeoutMs: number): EtcdMember[] {
    const peers = ADDRESSES.map((ip) => `http://${ip}:2380`);
    return ADDRESSES.map((ip, i) => {
      const args = [
        ...etcdArguments(i, `http://${ip}:2379`, peers),
        `--election-timeout=${timeoutMs}`,
      ];
      return new EtcdMember(ip, [...network.enter, program, ...args], dir);
    });
  }

  /** Waits until it has joined a majority. */
  async start(): Promise<void> {
    const [program, ...args] = this.command;
    const child = spawn(program, args, {
      cwd: this.dir,
      env: ETCD_ENV,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    let isReady = false;
    this.child = child;
    createInterface(child.stderr).on('line', (line) => {
      this.ledTerm = Number(/became leader at term (\d+)/.exec(line)?.[1] ?? this.ledTerm);
      isReady ||= line.includes('ready to serve client requests');
    });
    await until(() => isReady, { intervalMs: 50, describe: () => `etcd on ${this.ip}` });
  }

  async close(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (this.child?.kill(signal)) await once(this.child, 'close');
  }
}
