/** The implementation of `RespdServer`. Its members are documented in server-types.ts. */

import { isIPv6 } from 'node:net';
import { resolve } from 'node:path';
import type { Duplex } from 'node:stream';
import { connectInside } from '../app/own-connection.js';
import type { Server } from '../app/server.js';
import { Args } from '../resp/args.js';
import { ClientFlag } from '../server/api/client.js';
import { CommandBit } from '../server/api/command-table.js';
import { argumentBytes, CommandError, type Reply } from '../server/network/link.js';
import { reachableAt } from '../server/network/listeners.js';
import { keepAwake } from './keep-awake.js';
import type { OpenServer } from './open-server.js';
import type {
  CallReply,
  ClientCounts,
  DuplexStream,
  Fault,
  FaultOptions,
  RespdServer,
  Snapshot,
  Word,
} from './server-types.js';
import { connectorTo } from './testing/connector.js';
import { DataCopy, flush } from './testing/data-copy.js';
import { DirectCommands } from './testing/direct-commands.js';
import { Interception } from './testing/interception.js';
import { until } from './until.js';

const NOT_SAVED = 'The server has ended, but its data could not be saved: see its log.';
/**
 * The default timeout of `waitFor`. It is below the usual test timeout, so that the more specific error is
 * reported.
 */
const PATIENCE_MS = 4000;

export class RunningServer implements RespdServer {
  private readonly server: Server;
  private readonly interception: Interception;
  private ownDirect: DirectCommands | undefined = undefined;

  constructor(private readonly open: OpenServer) {
    this.server = open.server;
    this.interception = new Interception(open.server);
  }

  get direct(): DirectCommands {
    if (this.server.isStopped) throw new Error('The server is closed.');
    this.ownDirect ??= new DirectCommands(this.server);
    return this.ownDirect;
  }

  get port(): number {
    return this.server.port;
  }

  get tlsPort(): number {
    return this.server.tlsPort;
  }

  get httpPort(): number {
    return this.open.web.port;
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

  get caFile(): string {
    const { dir, 'tls-ca-cert-file': file } = this.server.config.values;
    return file ? resolve(dir, file) : '';
  }

  close(): Promise<void> {
    return keepAwake(async () => {
      await this.open.web.stop();
      const isSafe = await this.server.lifecycle.end({ now: true, force: false });
      await this.server.stop();
      if (!isSafe) throw new Error(NOT_SAVED);
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  advance(ms: number): void {
    if (this.open.manual === undefined) throw new Error("advance() needs { clock: 'manual' }");
    this.open.manual.advance(ms);
  }

  attach(stream: DuplexStream): void {
    this.server.attach(stream as Duplex);
  }

  get Connector(): new () => never {
    const { server } = this;
    return connectorTo(() =>
      server.isStopped ? undefined : connectInside(server).near,
    ) as new () => never;
  }

  flush(): void {
    flush(this.direct);
  }

  keys(pattern = '*', db = 0): string[] {
    return (this.direct.run(['KEYS', pattern], db) as Buffer[]).map(String).sort();
  }

  call(command: string, ...args: Word[]): CallReply {
    const words = [command, ...args];
    const { bits, fullName } = this.direct.find(Args.from(words.map(argumentBytes)));
    if ((bits & CommandBit.Noscript) !== 0 || fullName === 'select' || fullName === 'migrate') {
      throw new CommandError(`ERR '${fullName}' needs a connection: send it by a client`);
    }
    return withTexts(this.direct.run(words));
  }

  snapshot(): DataCopy {
    return new DataCopy(this.direct);
  }

  restore(snapshot: Snapshot): void {
    if (!(snapshot instanceof DataCopy))
      throw new TypeError('restore() takes what snapshot() has returned.');
    snapshot.putBack(this.direct, 0);
  }

  record(): string[][] {
    return this.interception.record();
  }

  fail(options: FaultOptions & { error?: string } = {}): Fault {
    expectNames('fail', options, ['command', 'times', 'error']);
    return this.interception.add(options, options.error ?? 'ERR failed on purpose');
  }

  hang(options: FaultOptions = {}): Fault {
    expectNames('hang', options, ['command', 'times']);
    return this.interception.add(options, undefined);
  }

  async waitFor(counts: ClientCounts & { timeoutMs?: number }): Promise<void> {
    const kinds = ['connected', 'blocked', 'subscribed'] as const;
    expectNames('waitFor', counts, [...kinds, 'timeoutMs']);
    await until(() => {
      const found = this.countClients();
      const kind = kinds.find((name) => found[name] < (counts[name] ?? 0));
      return kind && `${found[kind]} of ${counts[kind]} clients are ${kind}`;
    }, counts.timeoutMs ?? PATIENCE_MS);
  }

  private countClients(): Required<ClientCounts> {
    const { clients } = this.server;
    const having = (flag: number) =>
      [...clients.all()].filter(({ flags }) => (flags & flag) !== 0).length;
    const connected = clients.count - having(ClientFlag.Master | ClientFlag.Replica);
    return { connected, blocked: clients.blockedCount, subscribed: having(ClientFlag.Pubsub) };
  }
}

function withTexts(reply: Reply): CallReply {
  if (Array.isArray(reply)) return reply.map(withTexts);
  return typeof reply === 'number' || reply === null ? reply : String(reply);
}

/** Rejects unknown options: a misspelled one could let a test pass without testing anything. */
function expectNames(method: string, options: object, names: readonly string[]): void {
  if (typeof options === 'object' && Object.keys(options).every((name) => names.includes(name)))
    return;
  throw new TypeError(`${method}() takes { ${names.join(', ')} }.`);
}
