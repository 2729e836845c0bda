/**
 * Warns when a test uses an earlier server of the run, whose address the application took before a setup file gave
 * this test file its own. The controls would act on the wrong server.
 */
import { type EventEmitter, errorMonitor } from 'node:events';
import type { Socket } from 'node:net';
import { type HostAndPort, isLocalHost } from '../../library/environment.js';
import { watchSockets } from '../../platform/sockets.js';
import { clientPorts, type Descriptor } from './descriptor.js';
import { warnOncePerRun } from './run-warnings.js';

const BEFORE_SETUP =
  "The application took the server's address before respd's setup file gave this test file its own server, so " +
  "reset() and advance() act on a server that it does not use. List respd's setup file before all others, and read or copy its variables only after it, not in a global setup.";
const EARLIER_FILE =
  "The application still uses the server of an earlier test file, so reset() and advance() act on a server that it does not use. With vitest's " +
  "`isolate: false`, modules and their clients outlive a file. Replace 'respd/isolate' by 'respd/vitest/worker', and call server.reset() before each test.";
const REPLY_TYPES = '+-:$*%_';

export class EarlierServers {
  private current: Descriptor | undefined;
  /** The client ports of the servers that the thread has left, each with the explanation. */
  private readonly left = new Map<number, string>();
  /** The sockets that may be connected to the current server. */
  private readonly open: Set<Socket>;
  private hasWarned = false;

  /** @param run the first server that the thread has known */
  constructor(private run: Descriptor | undefined) {
    this.current = run;
    const sockets = watchSockets();
    this.open = new Set(sockets.list());
    sockets.stop();
  }

  moveTo(next: Descriptor): void {
    const { current = next, left, open } = this;
    this.run ??= next;
    this.current = next;
    if (current.secret === next.secret) return;
    const explanation = current.secret === this.run.secret ? BEFORE_SETUP : EARLIER_FILE;
    for (const port of clientPorts(current)) left.set(port, explanation);
    for (const port of clientPorts(next)) left.delete(port);
    for (const socket of open) this.checkOpen(socket);
    open.clear();
  }

  onConnect(socket: Socket, { host, port }: HostAndPort): void {
    if (this.current !== undefined && clientPorts(this.current).includes(port)) {
      this.open.add(socket.once('close', () => this.open.delete(socket)));
    } else if (this.left.has(port) && isLocalHost(host)) {
      // The attempt fails if that server has ended with its last client.
      (socket as EventEmitter).once(errorMonitor, () => this.warn(port));
      this.awaitReply(socket, port);
    }
  }

  /** A client that a test has left open is harmless until it is used. */
  private checkOpen(socket: Socket): void {
    const { connecting, localAddress, remoteAddress, remotePort } = socket;
    if (connecting) socket.once('connect', () => this.checkOpen(socket));
    else if (remoteAddress === localAddress && this.left.has(remotePort!))
      this.awaitReply(socket, remotePort!);
  }

  /** Another program, such as the test's HTTP server, may have been given the port of a server that has ended. */
  private awaitReply(socket: Socket, port: number): void {
    // Unlike `once`, this does not start the flow of data.
    socket.prependOnceListener('data', (data: Buffer | string) => {
      if (REPLY_TYPES.includes(String(data.slice(0, 1)))) this.warn(port);
    });
  }

  private warn(port: number): void {
    const explanation = this.left.get(port);
    if (explanation === undefined || this.hasWarned) return;
    this.hasWarned = true;
    warnOncePerRun(this.run, explanation, { code: 'RESPD_EARLIER_SERVER' });
  }
}
