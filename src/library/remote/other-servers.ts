/**
 * Warns when a test uses another server than the one that the controls act on.
 *
 * A changed variable proves nothing, because the run may not use Redis. So this file watches the connections of the
 * thread, and only ever warns. There are two kinds of other servers:
 *
 * - A foreign one: a Redis address in an environment variable, or Redis's default port.
 * - An earlier one of the run, whose address the application took before a setup file gave this test file its own.
 */
import { type EventEmitter, errorMonitor } from 'node:events';
import type { Socket } from 'node:net';
import { observeConnections, type Target } from '../../platform/connect-hooks.js';
import { orNone } from '../../platform/or-none.js';
import { watchSockets } from '../../platform/sockets.js';
import { ThreadState } from '../../platform/thread-state.js';
import { isLocalHost, setVariables } from '../environment.js';
import { clientPorts, type Descriptor, descriptorOfSetup, testVariables } from './descriptor.js';
import { causeOfForeign, IN_GLOBAL_SETUP } from './foreign-address.js';
import { warnOncePerRun } from './run-warnings.js';

const GUIDE = 'See docs/existing-suites.md in the respd package.';
const BEFORE_SETUP =
  "The application took the server's address before respd's setup file gave this test file its own server, so " +
  "reset() and advance() act on a server that it does not use. List respd's setup file before all others, and read or copy its variables only after it, not in a global setup.";
const EARLIER_FILE =
  "The application still uses the server of an earlier test file, so reset() and advance() act on a server that it does not use. With vitest's " +
  "`isolate: false`, modules and their clients outlive a file. Replace 'respd/isolate' by 'respd/vitest/worker', and call server.reset() before each test.";
const OPENED_EARLY = `It did so before respd's setup was loaded. List respd's setup files first. ${IN_GLOBAL_SETUP}`;
const REPLY_TYPES = '+-:$*%_';

const watch = new ThreadState<ConnectionWatch>('connectionWatch');

/** Does nothing unless a setup has run. */
export function watchConnections(): void {
  const run = descriptorOfSetup();
  if (run !== undefined) watchOf(run);
}

/**
 * Sets the variables of another server, which the controls act on from now on.
 * @param isOver tells whether the test file has ended, if the thread outlives it
 */
export function useServer(descriptor: Descriptor, isOver?: () => boolean): void {
  watchOf(descriptorOfSetup() ?? descriptor).moveTo(descriptor, isOver);
  setVariables(testVariables(descriptor));
}

/** Watches the project's own global setup and teardown, in the runner's main process. */
export function watchMainProcess(run: Descriptor): void {
  watchOf(run).beginRun(run);
}

function watchOf(run: Descriptor): ConnectionWatch {
  return watch.findOrCreate(() => new ConnectionWatch(run));
}

class ConnectionWatch {
  readonly observer = observeConnections((socket, target) => {
    if (this.isOver?.()) return false;
    // A test may have mocked what the check uses, and must not fail for it.
    orNone(() => [this.check(socket, target)]);
    return true;
  });
  private current: Descriptor;
  private isOver: (() => boolean) | undefined = undefined;
  /** The client ports of the servers that the thread has left, each with the explanation. */
  private readonly earlier = new Map<number, string>();
  /** The sockets that may be connected to the current server. */
  private readonly open: Set<Socket>;
  /** In a runner's main process: the client ports of the global setups before the latest. */
  private readonly otherProjects = new Set<number>();
  private readonly warnedCodes = new Set<string>();
  /** A runner's main process begins to watch before it sets these variables. */
  private readonly beforeSetup = {
    REDIS_URL: process.env['REDIS_URL'],
    REDIS_PORT: process.env['REDIS_PORT'],
  };

  /** @param run the first server that the thread has known */
  constructor(private run: Descriptor) {
    this.current = run;
    const sockets = watchSockets();
    this.open = new Set(sockets.list());
    sockets.stop();
    for (const socket of this.open) this.checkOpenedEarly(socket);
  }

  beginRun(run: Descriptor): void {
    for (const port of clientPorts(this.run)) this.otherProjects.add(port);
    this.run = run;
    this.current = run;
    this.warnedCodes.clear();
  }

  moveTo(next: Descriptor, isOver: (() => boolean) | undefined): void {
    const { current, earlier, open, run } = this;
    this.current = next;
    this.isOver = isOver;
    if (current.secret === next.secret) return;
    const explanation = current.secret === run.secret ? BEFORE_SETUP : EARLIER_FILE;
    for (const port of clientPorts(current)) earlier.set(port, explanation);
    for (const port of clientPorts(next)) earlier.delete(port);
    for (const socket of open) this.checkOpen(socket);
    open.clear();
  }

  private check(socket: Socket, target: Target): void {
    const host = String(target.host || 'localhost');
    const port = Number(target.port);
    if (target.path || !port || this.otherProjects.has(port)) return;
    if (clientPorts(this.current).includes(port)) {
      this.open.add(socket.once('close', () => this.open.delete(socket)));
    } else if (this.earlier.has(port) && isLocalHost(host)) {
      // The attempt fails if that server has ended with its last client.
      (socket as EventEmitter).once(errorMonitor, () => this.warnOfEarlier(port));
      this.awaitReply(socket, port);
    } else this.checkForeign(host, port);
  }

  private checkForeign(host: string, port: number, knownCause?: string): void {
    const cause = causeOfForeign(this.current, this.beforeSetup, host, port);
    if (cause === undefined) return;
    const fact = `The test run has connected to ${host}:${port}, which is not respd's server.`;
    this.warn(`${fact} ${knownCause ?? cause}`, { code: 'RESPD_OTHER_SERVER' });
  }

  /** A runner imports the modules of a global setup before it calls any setup, and an import can connect. */
  private checkOpenedEarly(socket: Socket): void {
    const { connecting, remoteAddress, remotePort } = socket;
    if (connecting) socket.once('connect', () => this.checkOpenedEarly(socket));
    else if (remotePort !== undefined && !clientPorts(this.run).includes(remotePort))
      orNone(() => [this.checkForeign(remoteAddress!, remotePort, OPENED_EARLY)]);
  }

  /** A client that a test has left open is harmless until it is used. */
  private checkOpen(socket: Socket): void {
    const { connecting, localAddress, remoteAddress, remotePort } = socket;
    if (connecting) socket.once('connect', () => this.checkOpen(socket));
    else if (remoteAddress === localAddress && this.earlier.has(remotePort!))
      this.awaitReply(socket, remotePort!);
  }

  /** Another program, such as the test's HTTP server, may have been given the port of a server that has ended. */
  private awaitReply(socket: Socket, port: number): void {
    // Unlike `once`, this does not start the flow of data.
    socket.prependOnceListener('data', (data: Buffer | string) => {
      if (REPLY_TYPES.includes(String(data.slice(0, 1)))) this.warnOfEarlier(port);
    });
  }

  private warnOfEarlier(port: number): void {
    const explanation = this.earlier.get(port);
    if (explanation !== undefined) this.warn(explanation, { code: 'RESPD_EARLIER_SERVER' });
  }

  private warn(message: string, { code }: { code: string }): void {
    if (!this.warnedCodes.has(code)) warnOncePerRun(this.run, code, `${message} ${GUIDE}`);
    this.warnedCodes.add(code);
  }
}
