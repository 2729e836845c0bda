/** A server process in the private network. Tests use its Unix socket, which no fault affects. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { distFile } from '../support/dist.js';
import { text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import type { Network } from './network.js';

export const PORT = 6379;

export class Host {
  process!: ServerProcess;
  readonly isSentinel: boolean;

  constructor(
    private readonly network: Network,
    readonly dir: string,
    public ip: string,
    lines: readonly string[],
    private readonly program: readonly string[] = [process.execPath, distFile('main.js')],
  ) {
    this.isSentinel = lines.some((line) => line.startsWith('sentinel '));
    writeFileSync(join(dir, 'redis.conf'), `protected-mode no\n${lines.join('\n')}\n`);
  }

  async start(...options: string[]): Promise<void> {
    const command = [...this.network.enter, ...this.program, 'redis.conf'];
    const args = ['--port', `${PORT}`, '--bind', this.ip, '--bind-source-addr', this.ip];
    if (this.isSentinel) args.push('--sentinel');
    this.process = ServerProcess.other(command, this.dir, ...args, ...options);
    await this.until('PING', 'PONG');
  }

  /** Uses a new connection, because failovers disconnect clients. */
  async text(request: string): Promise<string> {
    const client = await this.process.connect();
    return text(client, request).finally(() => client.close());
  }

  async until(request: string, wanted: string | RegExp): Promise<void> {
    const options = { interval: 100, message: `${request} on ${this.ip}` };
    await expect.poll(() => this.text(request), options).toMatch(wanted);
  }

  /** kill -9 */
  async close(): Promise<void> {
    await this.process?.kill();
  }
}
