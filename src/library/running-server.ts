/** The implementation of `RespdServer`. Its members are documented in server-types.ts. */

import { isIPv6 } from 'node:net';
import { resolve } from 'node:path';
import type { Duplex } from 'node:stream';
import { connectInside } from '../app/own-connection.js';
import type { Server } from '../app/server.js';
import { ClientFlag } from '../server/api/client.js';
import { reachableAt } from '../server/network/listeners.js';
import { advance, expectPeriod } from './advance.js';
import type { Instance } from './instance.js';
import type { OpenServer } from './open-server.js';
import { isPeer } from './peer-clients.js';
import type {
  CallOptions,
  CallReply,
  ClientCounts,
  DuplexStream,
  ExactReply,
  Fault,
  FaultOptions,
  RespdServer,
  Snapshot,
  Word,
} from './server-types.js';
import { connectorTo } from './testing/connector.js';
import { DataCopy, flush } from './testing/data-copy.js';
import type { DirectCommands } from './testing/direct-commands.js';
import { CLIENT_KINDS, expectCounts, keepsData } from './testing/helper-arguments.js';
import { callFromHost } from './testing/host-calls.js';
import { until } from './until.js';

/**
 * The default timeout of `waitFor`. It is below the usual test timeout, so that the more specific error is
 * reported.
 */
const DEFAULT_TIMEOUT_MS = 4000;

export class RunningServer implements RespdServer {
  /** A `Connector` follows the server through its restarts. */
  readonly Connector = connectorTo(() => {
    if (this.instance.awaitsRestart) return 'refused';
    return this.server.isStopped ? 'closed' : connectInside(this.server).near;
  }) as new () => never;

  constructor(private readonly instance: Instance) {}

  private get open(): OpenServer {
    return this.instance.open;
  }

  private get server(): Server {
    return this.instance.inside;
  }

  get isStopped(): boolean {
    return this.server.isStopped;
  }

  get direct(): DirectCommands {
    return this.instance.direct;
  }

  /** Whether any connection is not from another node. */
  get hasClients(): boolean {
    return [...this.server.clients.all()].some((client) => !isPeer(client));
  }

  get port(): number {
    return this.instance.addresses.port;
  }

  get tlsPort(): number {
    return this.instance.addresses.tlsPort;
  }

  get httpPort(): number {
    return this.instance.addresses.httpPort;
  }

  get url(): string {
    return this.instance.addresses.url;
  }

  /** The URL of the web UI, or ''. */
  get webUrl(): string {
    const host = reachableAt(this.server.config.values['http-bind']);
    return this.httpPort === 0
      ? ''
      : `http://${isIPv6(host) ? `[${host}]` : host}:${this.httpPort}/`;
  }

  get caFile(): string {
    const { dir, 'tls-ca-cert-file': file } = this.server.config.values;
    return file ? resolve(dir, file) : '';
  }

  close(): Promise<void> {
    return this.instance.shutDown();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  advance(ms: number): void {
    const { manual } = this.open;
    expectPeriod(manual, ms);
    advance(this.server, manual!, ms);
  }

  attach(stream: DuplexStream): void {
    if (this.server.isStopped) stream.destroy();
    else this.server.attach(stream as Duplex);
  }

  kill(): Promise<void> {
    return this.instance.kill();
  }

  async restart(options: { data?: boolean } = {}): Promise<void> {
    await this.instance.restart(keepsData(options));
  }

  pause(): Promise<void> {
    return this.instance.pause();
  }

  resume(): Promise<void> {
    return this.instance.resume();
  }

  dropConnections(): Promise<void> {
    return this.instance.dropConnections();
  }

  flush(): void {
    flush(this.direct);
  }

  keys(pattern = '*', db = 0): string[] {
    const names = callFromHost(this.direct, { db }, ['KEYS', pattern]) as string[];
    return names.sort();
  }

  call(command: string, ...args: Word[]): CallReply {
    return callFromHost(this.direct, {}, [command, ...args]) as CallReply;
  }

  callWith(options: CallOptions, command: string, ...args: Word[]): ExactReply {
    return callFromHost(this.direct, options, [command, ...args]);
  }

  snapshot(): DataCopy {
    return new DataCopy(this.direct.idleServer);
  }

  restore(snapshot: Snapshot): void {
    if (!(snapshot instanceof DataCopy))
      throw new TypeError('restore() requires a value returned by snapshot().');
    snapshot.expectOwnKeys(this.direct);
    snapshot.putBack(this.direct, Math.floor(this.server.clock.now()) - snapshot.takenMs);
  }

  record(): string[][] {
    return this.instance.interception.record();
  }

  fail(options: FaultOptions & { error?: string } = {}): Fault {
    return this.instance.interception.add('fail', options);
  }

  hang(options: FaultOptions = {}): Fault {
    return this.instance.interception.add('hang', options);
  }

  delay(options: FaultOptions & { ms: number }): Fault {
    return this.instance.interception.add('delay', options);
  }

  async waitFor(counts: ClientCounts & { timeoutMs?: number }): Promise<void> {
    expectCounts(counts);
    await until(() => {
      const found = this.countClients();
      const kind = CLIENT_KINDS.find((name) => found[name] < (counts[name] ?? 0));
      return kind && `${found[kind]} of ${counts[kind]} clients are ${kind}`;
    }, counts.timeoutMs ?? DEFAULT_TIMEOUT_MS);
  }

  private countClients(): Required<ClientCounts> {
    const { clients } = this.server;
    const having = (flag: number) =>
      [...clients.all()].filter(({ flags }) => (flags & flag) !== 0).length;
    const connected = clients.count - having(ClientFlag.Master | ClientFlag.Replica);
    const { held } = this.instance.interception;
    const delayed = [...clients.all()].filter(
      (one) => one.blockedBy === undefined && held.has(one),
    );
    const blocked = clients.blockedCount + delayed.length;
    return { connected, blocked, subscribed: having(ClientFlag.Pubsub) };
  }
}
