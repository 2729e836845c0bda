/** A server process in the private network. Tests use its Unix socket, which no fault affects. */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { distFile } from '../support/dist.js';
import { type RespClient, text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import { until } from '../support/wait.js';
import type { Network } from './network.js';

export const PORT = 6379;
/** The default of `synchronous-port`. */
export const GROUP_PORT = 7379;

export class Host {
  process!: ServerProcess;
  readonly isSentinel: boolean;
  isFrozen = false;
  private readonly hasTls: boolean;
  private readonly password: string | undefined;
  private earlierLogs = '';

  constructor(
    private readonly network: Network,
    readonly dir: string,
    public ip: string,
    lines: readonly string[],
    private readonly program: readonly string[] = [process.execPath, distFile('main.js')],
  ) {
    this.isSentinel = lines.some((line) => line.startsWith('sentinel '));
    this.hasTls = lines.some((line) => line.startsWith('tls-cert-file '));
    this.password = /^requirepass (.+)/m.exec(lines.join('\n'))?.[1];
    writeFileSync(join(dir, 'redis.conf'), `protected-mode no\n${lines.join('\n')}\n`);
  }

  /** The output of all its processes. */
  get log(): string {
    return this.earlierLogs + (this.process?.output ?? '');
  }

  async start(...options: string[]): Promise<void> {
    const command = [...this.network.enter, ...this.program, 'redis.conf'];
    const port = this.hasTls ? '--tls-port' : '--port';
    const args = [port, `${PORT}`, '--bind', this.ip, '--bind-source-addr', this.ip];
    if (this.isSentinel) args.push('--sentinel');
    this.earlierLogs = this.log;
    this.process = ServerProcess.other(command, this.dir, ...args, ...options);
    await this.until('PING', 'PONG');
  }

  async connect(): Promise<RespClient> {
    const client = await this.process.connect();
    if (this.password !== undefined) await client.send('AUTH', this.password);
    return client;
  }

  /** Uses a new connection, because failovers disconnect clients. */
  async text(request: string): Promise<string> {
    const client = await this.connect();
    return text(client, request).finally(() => client.close());
  }

  async until(request: string, wanted: string | RegExp): Promise<void> {
    let reply = '';
    const matches = async () => {
      reply = await this.text(request).catch(String);
      return typeof wanted === 'string' ? reply.includes(wanted) : wanted.test(reply);
    };
    const describe = () => `${wanted} from ${request} on ${this.ip}, which replies: ${reply}`;
    await until(matches, { intervalMs: 100, describe });
  }

  /** Changes a directive for this and later processes. */
  async configure(directive: string): Promise<void> {
    await this.until(`CONFIG SET ${directive}`, '+OK');
    await this.until('CONFIG REWRITE', '+OK');
  }

  /** @returns a function that lets it continue */
  freeze(): () => void {
    process.kill(this.process.pid, 'SIGSTOP');
    this.isFrozen = true;
    return () => {
      process.kill(this.process.pid, 'SIGCONT');
      this.isFrozen = false;
    };
  }

  /** Leaves only the configuration. */
  emptyDisk(): void {
    for (const name of readdirSync(this.dir)) {
      if (name !== 'redis.conf') rmSync(join(this.dir, name), { recursive: true, force: true });
    }
  }

  /** kill -9 */
  async close(): Promise<void> {
    await this.process?.kill();
  }
}
