/**
 * Sockets that listen: a TCP port on each `bind` address (one for clear text, one for TLS), and a
 * Unix socket. What becomes of an accepted connection is the network's business (network.ts).
 */
import type { LookupAddress, LookupAllOptions } from 'node:dns';
import { lookup } from 'node:dns/promises';
import { chmodSync, unlinkSync } from 'node:fs';
import { type AddressInfo, createServer, isIPv4, type Server, type Socket } from 'node:net';
import { setImmediate } from '../../platform/timers.js';
import { systemErrorText } from '../../text/system-error.js';
import type { Log } from '../api/log.js';
import { LogThrottle } from '../log-throttle.js';
import { LONGEST_BACKLOG } from './accept-queue.js';
import { type TcpHandle, takeHandles } from './tcp-handles.js';

/** As INFO and the log call them. */
export type ListenerKind = 'tcp' | 'tls' | 'unix' | 'cluster';

/** What is listened on, as INFO tells it. */
export interface ListenerFacts {
  readonly kind: 'tcp' | 'tls' | 'unix';
  /** As configured: addresses, or the socket's path. */
  readonly addresses: readonly string[];
  /** 0 where there is none. */
  readonly port: number;
}

export interface ListenOptions {
  /** As in `bind`: a leading `-` makes an address optional, `*` is all of a family. */
  bind: readonly string[];
  /** 0: any free one. */
  port: number;
}

export interface UnixOptions {
  path: string;
  /** File mode, 0 for the default. */
  mode: number;
}

/** How accepted connections are handed over. */
export interface AcceptOptions {
  readonly kind: ListenerKind;
  readonly log: Log;
  /** Whether the process goes on for its sake. */
  readonly keepsProcess: boolean;
  onSocket(socket: Socket): void;
  /** Gets TCP connections instead, where Node.js lets it. */
  readonly onHandle?: ((handle: TcpHandle) => void) | undefined;
}

/** An address can't be listened on. */
export class ListenError extends Error {
  /** The system's name for the reason: 'EADDRINUSE', 'EACCES' … */
  readonly code: string | undefined;
  readonly host: string | undefined;
  readonly port: number | undefined;

  constructor(
    readonly address: string,
    readonly reason: string,
    readonly kind: ListenerKind | 'http',
    { cause, host, port }: { cause?: unknown; host?: string | undefined; port?: number } = {},
  ) {
    super(`Failed listening on ${address}: ${reason}`, { cause });
    this.name = 'ListenError';
    this.code = (cause as NodeJS.ErrnoException | undefined)?.code;
    this.host = host;
    this.port = port;
  }
}

export class PortListener {
  /** The port in use (the one the system chose, where any was asked for); 0: none. */
  port = 0;
  /** The addresses in use, as `bind` has them. */
  addresses: readonly string[] = [];
  private servers: Server[] = [];

  constructor(private readonly accept: AcceptOptions) {}

  /**
   * Listens on these addresses instead of the present ones, which are kept if that fails (unless it
   * is the same port: that can't be had twice, so the old ones go first).
   * @throws ListenError
   */
  async listen(options: ListenOptions): Promise<void> {
    if (options.port !== 0 && options.port === this.port) await this.close();
    const servers: Server[] = [];
    const addresses: string[] = [];
    let { port } = options;
    for (const entry of options.bind) {
      try {
        const server = await this.open(entry, port);
        if (server === undefined) continue;
        port = (server.address() as AddressInfo).port;
        servers.push(server);
        addresses.push(entry);
      } catch (error) {
        await Promise.all(servers.map(closeServer));
        throw error;
      }
    }
    await this.close();
    this.servers = servers;
    this.addresses = addresses;
    this.port = servers.length > 0 ? port : 0;
  }

  async close(): Promise<void> {
    const { servers } = this;
    this.servers = [];
    this.addresses = [];
    this.port = 0;
    await Promise.all(servers.map(closeServer));
  }

  /** Listens on one address; undefined: this machine lacks it, and may. @throws ListenError */
  private async open(entry: string, port: number): Promise<Server | undefined> {
    const isOptional = entry.startsWith('-');
    const address = isOptional ? entry.slice(1) : entry;
    let host = address;
    const server = newServer(this.accept);
    try {
      host = await addressOf(address);
      await listen(server, this.accept.log, { host, port, ipv6Only: host.includes(':') });
      if (this.accept.onHandle !== undefined) takeHandles(server, this.accept.onHandle);
      return server;
    } catch (error) {
      const reason = bindFailure(error);
      const { log, kind } = this.accept;
      log.warning(
        `Warning: Could not create server TCP listening socket ${address}:${port}: ${reason}`,
      );
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'EADDRNOTAVAIL' && isOptional) return undefined;
      if (code === 'EAFNOSUPPORT' || code === 'EPROTONOSUPPORT') return undefined;
      throw new ListenError(`${address}:${port}`, reason, kind, { cause: error, host, port });
    }
  }
}

/** A Unix socket's path has room for so many bytes, the zero at its end included. */
export const UNIX_PATH_MAX_BYTES = process.platform === 'linux' ? 108 : 104;

export class UnixListener {
  /** The socket's path, undefined while it doesn't listen. */
  path: string | undefined = undefined;
  private server: Server | undefined = undefined;

  constructor(private readonly accept: AcceptOptions) {}

  /** @throws ListenError */
  async listen(options: UnixOptions): Promise<void> {
    const length = Buffer.byteLength(options.path);
    // Node.js would cut it off in silence.
    if (length >= UNIX_PATH_MAX_BYTES && process.platform !== 'win32') {
      const reason = `unix socket path too long (${length}), must be under ${UNIX_PATH_MAX_BYTES}`;
      throw new ListenError(options.path, reason, 'unix');
    }
    removeSocket(options.path);
    const server = newServer(this.accept);
    try {
      await listen(server, this.accept.log, { path: options.path });
    } catch (error) {
      throw new ListenError(options.path, bindFailure(error), 'unix', { cause: error });
    }
    if (options.mode !== 0) chmodSync(options.path, options.mode);
    this.server = server;
    this.path = options.path;
  }

  /** Stops listening; connections stay. */
  async close(): Promise<void> {
    const { server, path } = this;
    if (server === undefined || path === undefined) return;
    this.server = undefined;
    this.path = undefined;
    await closeServer(server);
    removeSocket(path);
  }
}

function newServer({ keepsProcess, kind, onSocket }: AcceptOptions): Server {
  // A handshake begins by itself, and a peer that ends its side meanwhile is gone.
  const isClear = kind === 'tcp' || kind === 'unix';
  const options = { pauseOnConnect: isClear, allowHalfOpen: isClear, noDelay: true };
  const server = createServer(options, (socket) => {
    if (!keepsProcess) socket.unref();
    onSocket(socket);
  });
  return keepsProcess ? server : server.unref();
}

/** Has a server listen. Later, a connection that can't be accepted is a line in the log. */
function listen(server: Server, log: Log, options: object): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ ...options, backlog: LONGEST_BACKLOG }, () => {
      server.off('error', reject);
      tellAcceptErrors(server, log);
      resolve();
    });
  });
}

/** What goes wrong while a server listens is told in the log, and does no more harm. */
export function tellAcceptErrors(server: Server, log: Log): void {
  const throttle = new LogThrottle();
  server.on('error', (error) => {
    const text = `Accepting client connection: accept: ${systemErrorText(error)}`;
    if (throttle.allows(text)) log.warning(text);
  });
}

/** Connections that were taken over are not counted by the server any more: 'close' may not come. */
function closeServer(server: Server): Promise<void> {
  server.close();
  return new Promise((resolve) => setImmediate(resolve));
}

function removeSocket(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // It was not there.
  }
}

/** `bind` addresses that mean all of this machine's, and how it reaches itself there. */
const ALL_ADDRESSES: Readonly<Record<string, string>> = {
  '*': '127.0.0.1',
  '0.0.0.0': '127.0.0.1',
  '::*': '::1',
  '::': '::1',
};

/** The host at which this machine reaches what listens on these `bind` addresses. */
export function reachableAt([bound = '*']: readonly string[]): string {
  const address = bound.startsWith('-') ? bound.slice(1) : bound;
  return ALL_ADDRESSES[address] ?? address;
}

type FindAddresses = (name: string, options: LookupAllOptions) => Promise<LookupAddress[]>;

/**
 * The address that an entry of `bind` means. As in Redis, a name stands for its IPv4 address if it has
 * one: some clients know no other.
 *
 * @param find how names are looked up; by default, the system's way
 */
export async function addressOf(name: string, find: FindAddresses = lookup): Promise<string> {
  if (name === '*') return '0.0.0.0';
  if (name === '::*') return '::';
  // No name has a colon; the pattern of IPv6 would take milliseconds to compile.
  if (name.includes(':') || isIPv4(name)) return name;
  const addresses = await find(name, { all: true });
  return (addresses.find(({ family }) => family === 4) ?? addresses[0]!).address;
}

function bindFailure(error: unknown): string {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOTFOUND' ? systemErrorText(error) : `bind: ${systemErrorText(error)}`;
}
