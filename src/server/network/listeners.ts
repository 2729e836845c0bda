/**
 * Listening sockets: a plain TCP port and a TLS port on each `bind` address, and a Unix socket.
 * network.ts handles the accepted connections.
 */

import type { LookupAddress, LookupAllOptions } from 'node:dns';
import { lookup } from 'node:dns/promises';
import { chmodSync, unlinkSync } from 'node:fs';
import { type AddressInfo, createServer, isIPv4, type Server, type Socket } from 'node:net';
import { LogThrottle } from '../../platform/log-throttle.js';
import { onDemand } from '../../platform/on-demand.js';
import { expectNetworkAccess } from '../../platform/permissions.js';
import { keepAccepting, type TcpHandle, takeHandles } from '../../platform/socket-handles.js';
import { setImmediate } from '../../platform/timers.js';
import { trySystem } from '../../platform/try-system.js';
import { systemErrorText } from '../../text/system-error.js';
import type { Log } from '../api/log.js';
import { ListenError } from '../startup-errors.js';
import { longestBacklog } from './accept-queue.js';
import { changeGroup } from './file-group.js';
import { assertNoConflict, type TcpAddress } from './port-conflict.js';

/** The listener names used in INFO and the server log. */
export type ListenerKind = 'tcp' | 'tls' | 'unix' | 'cluster' | 'synchronous';

/** A listener, as INFO reports it. */
export interface ListenerFacts {
  readonly kind: 'tcp' | 'tls' | 'unix';
  /** As configured: addresses, or the socket's path. */
  readonly addresses: readonly string[];
  /** 0 for a Unix socket. */
  readonly port: number;
}

export interface ListenOptions {
  /** As in `bind`: a leading `-` makes an address optional, and `*` is the wildcard address. */
  bind: readonly string[];
  /** 0 for any free port. */
  port: number;
}

export interface UnixOptions {
  path: string;
  /** File mode, 0 for the default. */
  mode: number;
  /** The name or number of the group that owns the socket. */
  group?: string | null;
}

/** How accepted connections are handed over. */
export interface AcceptOptions {
  readonly kind: ListenerKind;
  readonly log: Log;
  /** Whether the listener keeps the process alive. */
  readonly keepsProcess: boolean;
  /** Whether `onSocket` makes a transport of the socket itself, without a TLS handshake. */
  readonly isClear?: boolean;
  onSocket(socket: Socket): void;
  /** Receives bare TCP handles instead of `onSocket`, where the runtime allows it. */
  readonly onHandle?: ((handle: TcpHandle) => void) | undefined;
}

const FREE_PORT_ATTEMPTS = 5;

/** For port 0, the system chooses one that is free on the first address, but maybe not on the others. */
export async function retryFreePort(port: number, listenOnAll: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await listenOnAll();
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (port !== 0 || code !== 'EADDRINUSE' || attempt === FREE_PORT_ATTEMPTS) throw error;
    }
  }
}

export class PortListener {
  /** The bound port (chosen by the system if 0 was requested); 0 while not listening. */
  port = 0;
  /** The bound addresses, as written in `bind`. */
  addresses: readonly string[] = [];
  private servers: Server[] = [];

  constructor(private readonly accept: AcceptOptions) {}

  /**
   * Moves to these addresses. On failure the current sockets stay open, unless the port is
   * unchanged: it cannot be bound twice, so they are closed first.
   * @throws ListenError
   */
  listen(options: ListenOptions): Promise<void> {
    return retryFreePort(options.port, () => this.listenOnAll(options));
  }

  private async listenOnAll(options: ListenOptions): Promise<void> {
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

  /**
   * Listens on one address. @returns undefined if it is unavailable and may be skipped @throws
   * ListenError
   */
  private async open(entry: string, port: number): Promise<Server | undefined> {
    const isOptional = entry.startsWith('-');
    const address = isOptional ? entry.slice(1) : entry;
    let host = address;
    const server = newServer(this.accept);
    try {
      host = await addressOf(address);
      await listenTcp(server, this.accept.log, { host, port, ipv6Only: host.includes(':') });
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

/** The maximum size of a Unix socket's path, including the terminating NUL. */
export const UNIX_PATH_MAX_BYTES = process.platform === 'linux' ? 108 : 104;

export class UnixListener {
  /** The socket's path, undefined while it doesn't listen. */
  path: string | undefined = undefined;
  private server: Server | undefined = undefined;

  constructor(private readonly accept: AcceptOptions) {}

  /** @throws ListenError */
  async listen(options: UnixOptions): Promise<void> {
    const length = Buffer.byteLength(options.path);
    // Node.js would truncate the path silently.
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
    const { group, mode, path } = options;
    this.server = server;
    this.path = path;
    const failure = group ? onDemand(changeGroup)(path, group) : undefined;
    if (failure !== undefined) {
      await this.close();
      throw new ListenError(path, `unixsocketgroup '${group}': ${failure}`, 'unix');
    }
    if (mode !== 0) chmodSync(path, mode);
  }

  /** Stops listening. Existing connections stay open. */
  async close(): Promise<void> {
    const { server, path } = this;
    if (server === undefined || path === undefined) return;
    this.server = undefined;
    this.path = undefined;
    await closeServer(server);
    removeSocket(path);
  }
}

function newServer({ isClear = false, keepsProcess, onSocket }: AcceptOptions): Server {
  // A TLS handshake starts reading by itself, and a half-close during it closes the socket.
  const options = { pauseOnConnect: isClear, allowHalfOpen: isClear, noDelay: true };
  const server = createServer(options, (socket) => {
    if (!keepsProcess) socket.unref();
    onSocket(socket);
  });
  return keepsProcess ? server : server.unref();
}

/** Listens on a TCP address. On every system, it fails if another listener's address overlaps. */
export async function listenTcp(server: Server, log: Log, options: TcpAddress): Promise<void> {
  expectNetworkAccess();
  if (process.platform !== 'linux' && options.port !== 0) await onDemand(assertNoConflict)(options);
  await listen(server, log, options);
}

/** Starts listening. Later accept errors are only logged. */
function listen(server: Server, log: Log, options: object): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    // Workers of node:cluster would otherwise share one socket, even for port 0.
    server.listen({ backlog: longestBacklog(), exclusive: true, ...options }, () => {
      server.off('error', reject);
      logAcceptErrors(server, log);
      keepAccepting(server, longestBacklog());
      resolve();
    });
  });
}

/** Logs a listening server's errors, which would otherwise be uncaught. */
function logAcceptErrors(server: Server, log: Log): void {
  const throttle = new LogThrottle();
  server.on('error', (error) => {
    const text = `Accepting client connection: accept: ${systemErrorText(error)}`;
    if (throttle.allows(text)) log.warning(text);
  });
}

/**
 * Does not wait for 'close', which may never come: the server no longer counts adopted connections.
 */
function closeServer(server: Server): Promise<void> {
  server.close();
  return new Promise((resolve) => setImmediate(resolve));
}

function removeSocket(path: string): void {
  trySystem(() => unlinkSync(path));
}

/** The wildcard `bind` addresses, each with its loopback address. */
const ALL_ADDRESSES: Readonly<Record<string, string>> = {
  '*': '127.0.0.1',
  '0.0.0.0': '127.0.0.1',
  '::*': '::1',
  '::': '::1',
};

/** The host to connect to locally, for a server bound to these `bind` addresses. */
export function reachableAt([bound = '*']: readonly string[]): string {
  const address = bound.startsWith('-') ? bound.slice(1) : bound;
  return ALL_ADDRESSES[address] ?? address;
}

type FindAddresses = (name: string, options: LookupAllOptions) => Promise<LookupAddress[]>;

/**
 * Resolves a `bind` entry. As in Redis, a host name resolves to its IPv4 address if it has one,
 * because some clients support nothing else.
 * @param find the resolver; defaults to the system's
 */
export async function addressOf(name: string, find: FindAddresses = lookup): Promise<string> {
  if (name === '*') return '0.0.0.0';
  if (name === '::*') return '::';
  // Host names have no colon. Node's IPv6 regular expression would take milliseconds to compile.
  if (name.includes(':') || isIPv4(name)) return name;
  const addresses = await find(name, { all: true });
  return (addresses.find(({ family }) => family === 4) ?? addresses[0]!).address;
}

function bindFailure(error: unknown): string {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOTFOUND' ? systemErrorText(error) : `bind: ${systemErrorText(error)}`;
}
