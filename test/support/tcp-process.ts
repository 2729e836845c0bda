/** A respd, Redis or Valkey process on its own TCP port. It can be restarted as another kind. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { distFile } from './dist.js';
import type { Opened } from './opened.js';
import { freePort } from './ports.js';
import { findRedisServer } from './real-redis.js';
import { type Successor, successorProgram } from './redis-8-valkey.js';
import { RespClient, text } from './resp-client.js';
import { ServerProcess } from './server-process.js';

export type Kind = 'respd' | 'redis' | Successor;

export function programOf(kind: Kind): string[] {
  if (kind === 'respd') return [process.execPath, distFile('main.js')];
  return [kind === 'redis' ? findRedisServer()! : successorProgram(kind)];
}

export class TcpProcess {
  client!: RespClient;
  process!: ServerProcess;
  readonly file: string;

  private constructor(
    public kind: Kind,
    readonly dir: string,
    public port: number,
  ) {
    this.file = join(dir, 'redis.conf');
  }

  /** @param lines its configuration file; a `sentinel` line starts it in Sentinel mode */
  static async start(opened: Opened, kind: Kind, lines: readonly string[]): Promise<TcpProcess> {
    const started = opened.keep(new TcpProcess(kind, opened.folder(), await freePort()));
    writeFileSync(started.file, `bind 127.0.0.1\n${lines.join('\n')}\n`);
    await started.run();
    return started;
  }

  /** Starts the process on its existing files. */
  async run(kind = this.kind): Promise<void> {
    const config = readFileSync(this.file, 'utf8');
    const mode = /^sentinel /m.test(config) ? ['--sentinel'] : [];
    this.kind = kind;
    this.process = ServerProcess.other(
      [...programOf(kind), this.file],
      this.dir,
      '--port',
      String(this.port),
      ...mode,
    );
    await this.process.logs(/Ready to accept|Sentinel ID/);
    await this.connect();
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Reconnects if needed, since a Sentinel disconnects clients with CLIENT KILL. */
  async text(request: string): Promise<string> {
    if (this.client.stream.destroyed) await this.connect();
    return text(this.client, request);
  }

  async until(request: string, wanted: string | RegExp): Promise<void> {
    await expect.poll(() => this.text(request), { timeout: 60_000 }).toMatch(wanted);
  }

  /** kill -9 */
  async close(): Promise<void> {
    this.client?.close();
    await this.process?.kill();
  }

  private async connect(): Promise<void> {
    const password = /^requirepass "?(\w+)/m.exec(readFileSync(this.file, 'utf8'))?.[1];
    this.client = await RespClient.connect(this.port);
    if (password !== undefined) await this.client.send('AUTH', password);
  }
}
