/**
 * Closes a test's servers, clients and folders after the test, in reverse order.
 *
 *     const opened = new Opened();
 *     const start = opened.starter({ clock: 'manual' });    // the options of this file
 *     test('…', async () => {
 *       const { ask, server } = await start({ maxclients: 50 }, ['SET k v']);
 *       const other = await opened.client(server);
 *       …                                                   // nothing to clean up
 *     });
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis, type RedisOptions } from 'ioredis';
import { afterEach, expect } from 'vitest';
import { type CreateServerOptions, createServer, type RespdServer } from '../../src/index.js';
import { infoNumber } from './info.js';
import { RespClient, say, text } from './resp-client.js';
import type { ServerProcess } from './server-process.js';
import { THREADS } from './threads.js';

/** A function is called for each server, so that it can make a folder. */
type Defaults = CreateServerOptions | (() => CreateServerOptions);

function merged(defaults: Defaults, options?: CreateServerOptions): CreateServerOptions {
  return { ...(typeof defaults === 'function' ? defaults() : defaults), ...options };
}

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
    // Without `files`, an empty folder alone is an error.
    const files = options.dir === undefined ? undefined : true;
    return this.keep(await createServer({ debugArena: true, files, ...THREADS, ...options }));
  }

  /**
   * Starts a server, connects to it, and runs `lines`.
   * @returns the client, with members that can be destructured
   */
  async start(options: CreateServerOptions = {}, lines: readonly string[] = []) {
    const server = await this.server(options);
    const client = await this.client(server);
    const ask = (line: string) => say(client, line);
    /** Each command must succeed. */
    const run = async (...all: string[]) => {
      for (const line of all) expect(await ask(line), line).not.toMatch(/^-/);
    };
    const info = () => text(client, 'INFO');
    const field = async (name: string) => infoNumber(await info(), name);
    await run(...lines);
    const { port } = server;
    return Object.assign(client, { ask, client, dir: options.dir, field, info, port, run, server });
  }

  /** `start` with default options and lines. */
  starter(defaults: Defaults, defaultLines: readonly string[] = []) {
    return (options?: CreateServerOptions, lines = defaultLines) =>
      this.start(merged(defaults, options), lines);
  }

  /** `server` with default options, for tests that make their own connections. */
  serverStarter(defaults: Defaults) {
    return (options?: CreateServerOptions) => this.server(merged(defaults, options));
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
