/**
 * Closes a test's servers, clients and folders after the test, in reverse order.
 *
 *     const opened = new Opened();
 *     test('…', async () => {
 *       const server = await opened.server({ maxclients: 50 });
 *       const client = await opened.client(server);
 *       …                                                   // nothing to clean up
 *     });
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis, type RedisOptions } from 'ioredis';
import { afterEach } from 'vitest';
import { type CreateServerOptions, createServer, type RespdServer } from '../../src/index.js';
import { RespClient } from './resp-client.js';
import type { ServerProcess } from './server-process.js';
import { THREADS } from './threads.js';

export class Opened {
  private readonly open: { close(): unknown }[] = [];

  /** Registers an `afterEach` hook, so call it at the top of a file or of a `describe`. */
  constructor() {
    afterEach(async () => {
      for (const one of this.open.splice(0).reverse()) await one.close();
    });
  }

  /** Registers a resource to be closed after the test. */
  keep<T extends { close(): unknown }>(one: T): T {
    this.open.push(one);
    return one;
  }

  /** Closes the most recently opened resource now. */
  async closeLast(): Promise<void> {
    await this.open.pop()?.close();
  }

  /** A server in this process. */
  async server(options: CreateServerOptions = {}): Promise<RespdServer> {
    // Without `files`, a folder alone causes a warning.
    const files = options.dir === undefined ? undefined : true;
    return this.keep(await createServer({ debugArena: true, files, ...THREADS, ...options }));
  }

  /** A raw RESP client. */
  async client({ port }: { readonly port: number }, host?: string): Promise<RespClient> {
    return this.keep(await RespClient.connect(port, host));
  }

  /** An ioredis client that does not reconnect. */
  redis({ url }: { readonly url: string }, options: RedisOptions = {}): Redis {
    const redis = new Redis(url, { retryStrategy: null, ...options });
    redis.on('error', () => {});
    this.keep({ close: () => redis.disconnect() });
    return redis;
  }

  /** An empty folder. */
  folder(): string {
    const path = mkdtempSync(join(tmpdir(), 'respd-test-'));
    this.keep({ close: () => rmSync(path, { recursive: true, force: true }) });
    return path;
  }

  /** Waits until a server process accepts connections, and connects to it. */
  async process(server: ServerProcess): Promise<[RespClient, ServerProcess]> {
    this.keep({ close: () => server.kill() });
    await server.ready();
    return [await server.connect(), server];
  }
}
