/**
 * Keeps the tests of this thread away from every Redis server but the run's. Each runner setup installs the guard.
 *
 *     a connection to                                            is
 *     a server of respd, or a listener of this process           left alone
 *     an address that RESPD_OTHER_SERVERS lists                  left alone
 *     localhost:6379                                             redirected to the server of the setup
 *     port 6379 elsewhere, or a Redis address in a variable      refused, and the cure is printed
 */
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import {
  addressOf,
  DEFAULT_PORT,
  type HostAndPort,
  isLocalHost,
  setVariables,
  type Variables,
} from '../../library/environment.js';
import {
  type ConnectHook,
  failOnConnect,
  hookConnections,
  isOwnPort,
  markOwnPorts,
  targetOf,
} from '../../platform/connect-hooks.js';
import { watchSockets } from '../../platform/sockets.js';
import { ThreadState } from '../../platform/thread-state.js';
import { clientPorts, type Descriptor, descriptorOfSetup, testVariables } from './descriptor.js';
import { EarlierServers } from './earlier-servers.js';
import { cureOf, isListed, isRedisAddress, TOO_EARLY } from './foreign-address.js';
import { warnOncePerRun } from './run-warnings.js';

const guard = new ThreadState<ConnectionGuard>('connectionGuard');

/** Before a setup has run, localhost:6379 is refused too. */
export function guardConnections(): void {
  hookConnections(threadsGuard());
}

/**
 * Sets the variables of a server, which the redirect and the controls use from now on.
 * @param isOver tells whether the test file has ended, if the thread outlives it
 */
export function useServer(descriptor: Descriptor, isOver?: () => boolean): void {
  const own = threadsGuard();
  own.earlier.moveTo(descriptor);
  if (isOver !== undefined) own.isOver = isOver;
  own.adopt(descriptor);
}

/** Like `useServer`, in a runner's main process. The server of an earlier call is another project's. */
export function beginRun(descriptor: Descriptor): void {
  const own = threadsGuard();
  own.run = descriptor;
  own.adopt(descriptor);
}

function threadsGuard(): ConnectionGuard {
  return guard.findOrCreate(() => new ConnectionGuard());
}

class ConnectionGuard implements ConnectHook {
  isOver = (): boolean => false;
  /** The first server that the thread has known. */
  run = descriptorOfSetup();
  private current = this.run;
  readonly earlier = new EarlierServers(this.run);
  /** The values that respd has overwritten, which an import may have read. */
  private replaced: Variables | undefined = undefined;
  private readonly warned = new Set<string>();

  constructor() {
    hookConnections(this);
    if (this.run !== undefined) markSetupPorts(this.run);
    // An import may have connected before respd was loaded.
    const sockets = watchSockets();
    for (const socket of sockets.list()) this.checkOpen(socket);
    sockets.stop();
  }

  adopt(descriptor: Descriptor): void {
    const { REDIS_PORT, REDIS_URL } = process.env;
    this.replaced ??= { REDIS_PORT, REDIS_URL };
    this.run ??= descriptor;
    this.current = descriptor;
    markSetupPorts(descriptor);
    setVariables(testVariables(descriptor));
  }

  route(socket: Socket, args: unknown[]): unknown[] {
    const target = targetOf(args);
    if (target.path) return args;
    const address = { host: String(target.host || 'localhost'), port: Number(target.port) };
    if (!this.isForeign(address)) {
      this.earlier.onConnect(socket, address);
      return args;
    }
    const { server } = this;
    if (server !== undefined && address.port === DEFAULT_PORT && isLocalHost(address.host)) {
      const callback = args.flat().find((arg) => typeof arg === 'function');
      const own = addressOf(server.url);
      if ('host' in own) this.earlier.onConnect(socket, own);
      return [{ ...target, port: undefined, ...own }, callback];
    }
    const error = this.refusal(address, server === undefined ? TOO_EARLY : cureOf(address));
    failOnConnect(socket, () => error);
    return args;
  }

  /** A test may have replaced `process.env`. */
  private get server(): Descriptor | undefined {
    return descriptorOfSetup() ?? this.current;
  }

  private isForeign(address: HostAndPort): boolean {
    if (!isRedisAddress(address, this.replaced) || isListed(address)) return false;
    if (isLocalHost(address.host)) return !isOwnPort(address.port);
    // The setup's server may be bound to another address.
    const own = this.server && addressOf(this.server.url);
    return !(own && 'host' in own && own.host === address.host && own.port === address.port);
  }

  private checkOpen(socket: Socket): void {
    const errorOf = (): Error | undefined => {
      const { remoteAddress: host, remotePort: port } = socket;
      if (host === undefined || port === undefined) return undefined;
      const isOwn = this.server && isLocalHost(host) && clientPorts(this.server).includes(port);
      if (isOwn || !this.isForeign({ host, port })) return undefined;
      return this.refusal({ host, port }, TOO_EARLY);
    };
    if (socket.connecting) failOnConnect(socket, errorOf);
    else {
      const error = errorOf();
      if (error !== undefined) socket.destroy(error);
    }
  }

  /** Prints the cure, because clients hide the error of a connection, or retry. */
  private refusal({ host, port }: HostAndPort, cure: string): Error {
    const name = `${host}:${port}`;
    if (!this.warned.has(name))
      warnOncePerRun(
        this.run,
        `respd refuses connections to ${name}, which is not the server of this test run. ${cure} ` +
          `If the tests use that server on purpose, set RESPD_OTHER_SERVERS=${name}.`,
        { code: 'RESPD_OTHER_SERVER', subject: name },
      );
    this.warned.add(name);
    const error = new Error(`connect ECONNREFUSED ${name} (refused by respd's test setup)`);
    const errno = -constants.errno.ECONNREFUSED;
    return Object.assign(error, {
      code: 'ECONNREFUSED',
      errno,
      syscall: 'connect',
      address: host,
      port,
    });
  }
}

/** Port 6379 stays redirected even if the run's first server has it, because a test file may have a server of its own. */
function markSetupPorts(descriptor: Descriptor): void {
  const ports = [descriptor.controlPort, ...clientPorts(descriptor)];
  markOwnPorts(ports.filter((port) => port !== DEFAULT_PORT));
}
