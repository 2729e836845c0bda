/** What createServer gives back: a running server, as a program sees it. */

import { isIPv6 } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Server } from '../app/server.js';
import type { ManualClock } from '../server/clock.js';
import { reachableAt } from '../server/network/listeners.js';
import type { WebFace } from '../web/web-face.js';
import { keepAwake } from './keep-awake.js';

/** A stream of Node.js's; said so that programs without its types can use ours. */
export interface DuplexStream {
  readonly readable: boolean;
  readonly writable: boolean;
  destroy(error?: Error): unknown;
}

export interface RespdServer extends AsyncDisposable {
  /** TCP port, 0 when there is none. */
  readonly port: number;
  /** Port for TLS, 0 when there is none. */
  readonly tlsPort: number;
  /** Port for HTTP (metrics and the page), 0 when there is none. */
  readonly httpPort: number;
  /**
   * Where clients reach it, with the password if one is set: `redis://127.0.0.1:6379`, `rediss://…`
   * if it speaks TLS only, `unix:///path` if it has a Unix socket only.
   */
  readonly url: string;
  /**
   * Ends all connections, stops listening, frees everything. With `save` or `appendonly` the data are on
   * disk then. `await using` calls it.
   * @throws Error when they can't be saved; the server has ended nevertheless
   */
  close(): Promise<void>;
  /** Moves a manual clock on. @throws Error with another clock */
  advance(ms: number): void;
  /** Connects a stream (such as one end of a pair) as a client. */
  attach(stream: DuplexStream): void;
}

const NOT_SAVED = 'The server has ended, but its data could not be saved: see its log.';

export class RunningServer implements RespdServer {
  constructor(
    private readonly server: Server,
    private readonly web: WebFace,
    private readonly manual: ManualClock | undefined,
  ) {}

  get port(): number {
    return this.server.port;
  }

  get tlsPort(): number {
    return this.server.tlsPort;
  }

  get httpPort(): number {
    return this.web.port;
  }

  get url(): string {
    const { requirepass, unixsocket } = this.server.config.values;
    const password = encodeURIComponent(requirepass);
    const listeners = this.server.network.listeners();
    const network = listeners.find(({ port }) => port !== 0);
    if (network === undefined && unixsocket) {
      return `unix://${unixsocket}${password && `?password=${password}`}`;
    }
    const host = reachableAt(network?.addresses ?? []);
    const scheme = network?.kind === 'tls' ? 'rediss' : 'redis';
    return `${scheme}://${password && `:${password}@`}${isIPv6(host) ? `[${host}]` : host}:${network?.port ?? 0}`;
  }

  close(): Promise<void> {
    return keepAwake(async () => {
      await this.web.stop();
      const isSafe = await this.server.lifecycle.end({ now: true, force: false });
      await this.server.stop();
      if (!isSafe) throw new Error(NOT_SAVED);
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  advance(ms: number): void {
    if (this.manual === undefined) throw new Error("advance() needs { clock: 'manual' }");
    this.manual.advance(ms);
  }

  attach(stream: DuplexStream): void {
    this.server.attach(stream as Duplex);
  }
}
