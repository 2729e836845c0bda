/**
 * The server's listeners, and the path from an accepted connection to a client.
 *
 *     tcp  (port)       ──────────────────────────────────┐
 *     unix (unixsocket) ──────────────────────────────────┼─> accept policy ──> clients
 *     tls  (tls-port)   ──> accept policy ──> handshake ──┘
 *
 * `synchronous-port` is like the TLS port if the server has one, and otherwise like the TCP port.
 *
 * CONFIG SET of `port`, `tls-port` or `bind` rebinds the sockets, and CONFIG SET of a TLS directive
 * reloads the certificates. Existing connections stay open. If a change fails, it is rejected and
 * the previous setting stays in effect.
 */

import type { Socket } from 'node:net';
import type { SecureContext, TlsOptions } from 'node:tls';
import { onDemand } from '../../platform/on-demand.js';
import type { TcpHandle } from '../../platform/socket-handles.js';
import { descriptorOf } from '../../platform/socket-handles.js';
import type { Log } from '../api/log.js';
import { HandleTransport, socketTransport } from '../clients/handle-transport.js';
import { networkPeer, type Peer, peerOfHandle, unixPeer } from '../clients/peers.js';
import { newReadBuffer, type Transport } from '../clients/transport.js';
import { ManualClock, type ServerClock } from '../clock/clock.js';
import type { ChangeHook, Config } from '../config/config.js';
import type { DirectiveName } from '../config/directives/index.js';
import type { Cron } from '../cron.js';
import { TlsConfigError } from '../startup-errors.js';
import type { Stats } from '../stats.js';
import type { AcceptPolicy } from './accept-policy.js';
import { AcceptQueueWatch } from './accept-queue.js';
import { Arrivals } from './arrivals.js';
import {
  type AcceptOptions,
  type ListenerFacts,
  type ListenerKind,
  PortListener,
  UnixListener,
} from './listeners.js';
import { maxClientsRefusal, type SpareFiles } from './open-files.js';
import type { SocketThreads, SocketThreadsParts } from './socket-threads.js';
import { handshakeFailure, TlsAcceptor } from './tls/acceptor.js';
import { type CertificateExpiries, certificateExpiries } from './tls/certificate-expiry.js';
import { CertificateFiles } from './tls/certificate-files.js';
import { acceptorSettings, clientContext, serverOptions } from './tls/settings.js';

/** The port directives for which 0 means any free port instead of disabled. */
export type FreePorts = ReadonlySet<string>;

export interface NetworkParts {
  readonly config: Config;
  readonly clock: ServerClock;
  readonly acceptPolicy: AcceptPolicy;
  readonly files: SpareFiles;
  readonly log: Log;
  readonly stats: Stats;
  readonly freePorts: FreePorts;
  /** Whether the listeners keep the process alive. */
  readonly keepsProcess: boolean;
  onConnection(transport: Transport, peer: Peer): void;
  /** Called only if `io-threads` is greater than 1. */
  makeThreads(parts: SocketThreadsParts): SocketThreads;
}

/** The directives whose change reloads the certificates. */
const TLS_DIRECTIVES: readonly DirectiveName[] = [
  'tls-cert-file',
  'tls-key-file',
  'tls-key-file-pass',
  'tls-client-cert-file',
  'tls-client-key-file',
  'tls-client-key-file-pass',
  'tls-dh-params-file',
  'tls-ca-cert-file',
  'tls-ca-cert-dir',
  'tls-replication',
  'tls-cluster',
  'tls-protocols',
  'tls-ciphers',
  'tls-ciphersuites',
  'tls-groups',
  'tls-prefer-server-ciphers',
  'tls-session-caching',
  'tls-session-cache-size',
  'tls-session-cache-timeout',
];
const PORT_FAILURE = 'Unable to listen on this port. Check server logs.';
const TLS_FAILURE = 'Unable to update TLS configuration. Check server logs.';

export class Network {
  /** Called after the certificates were reloaded. May throw TlsConfigError. */
  onCertificates: (options: TlsOptions) => void = () => {};
  /** The certificates in use; undefined without TLS. */
  expiries: CertificateExpiries | undefined = undefined;
  private readonly tcp: PortListener;
  private readonly tls: PortListener;
  private readonly unix: UnixListener;
  /** For `synchronous-port`. It changes in turns, because an election may ask while CONFIG SET is under way. */
  private group: PortListener | undefined = undefined;
  private groupChanged: Promise<unknown> = Promise.resolve();
  private isGroupShut = false;
  private isOpen = false;
  private acceptor: TlsAcceptor | undefined = undefined;
  /**
   * The options built from the certificate files; undefined if they must be read before the next
   * use.
   */
  private tlsOptions: TlsOptions | undefined = undefined;
  /** The context of outgoing connections; undefined while no certificates are loaded. */
  private outgoing: SecureContext | undefined = undefined;
  private readonly arrivals = new Arrivals<TcpHandle>(
    (handle) => this.openHandle(handle),
    (go) => this.parts.clock.defer(go),
  );
  private queue: AcceptQueueWatch | undefined = undefined;
  private threads: SocketThreads | undefined = undefined;
  private readonly certificates = new CertificateFiles();
  /** When `certificates` was last checked, by the monotonic clock. */
  private checkedMs = Number.NEGATIVE_INFINITY;
  /** The read buffer shared by all plain socket connections. */
  private readonly readBuffer = newReadBuffer();

  constructor(private readonly parts: NetworkParts) {
    const { config } = parts;
    const hasThreads = config.values['io-threads'] > 1;
    this.tcp = new PortListener({
      ...this.acceptOptions('tcp', false, networkPeer),
      onHandle: hasThreads ? undefined : (handle) => this.acceptedHandle(handle),
    });
    this.tls = new PortListener(this.acceptOptions('tls', true, networkPeer));
    this.unix = new UnixListener(this.acceptOptions('unix', false, () => unixPeer(this.unix.path)));
    this.followConfig(config);
  }

  private acceptOptions(
    kind: ListenerKind,
    isTls: boolean,
    peerOf: (socket: Socket, isTls: boolean) => Peer,
  ): AcceptOptions {
    const { keepsProcess, log } = this.parts;
    const onSocket = (socket: Socket): void => {
      if (kind !== 'unix') this.queue?.accepted();
      if (isTls) this.acceptedTls(socket, peerOf(socket, true));
      else this.accepted(socket, peerOf(socket, false));
    };
    return { isClear: !isTls, keepsProcess, kind, log, onSocket };
  }

  /** The plain TCP port, or 0 if there is none. */
  get port(): number {
    return this.tcp.port;
  }

  /** The TLS port, or 0 if there is none. */
  get tlsPort(): number {
    return this.tls.port;
  }

  /** `synchronous-port`, or 0 while the server does not listen on it. */
  get groupPort(): number {
    return this.group?.port ?? 0;
  }

  /**
   * Stops listening on `synchronous-port`, so that clients try another address, or listens again.
   * @returns false if that has failed, which is logged
   */
  async shutGroupPort(isShut: boolean): Promise<boolean> {
    this.isGroupShut = isShut;
    return (await this.attempt(PORT_FAILURE, () => this.listenGroup())) === undefined;
  }

  /** The number of TLS handshakes in progress. */
  get handshakes(): number {
    return (this.acceptor?.pending ?? 0) + (this.threads?.handshakes ?? 0);
  }

  /**
   * The context for an outgoing TLS connection. A server that otherwise uses no TLS loads it on
   * first use, to reach a node that has only a TLS port. @throws TlsConfigError in that case
   */
  outgoingContext(): SecureContext {
    if (this.outgoing === undefined) {
      const { values } = this.parts.config;
      this.certificates.see(values);
      this.outgoing = onDemand(clientContext)(values);
    }
    return this.outgoing;
  }

  /** The active listeners, in INFO's order. */
  listeners(): ListenerFacts[] {
    const facts: ListenerFacts[] = [];
    const { tcp, unix, tls } = this;
    if (tcp.port !== 0) facts.push({ kind: 'tcp', addresses: tcp.addresses, port: tcp.port });
    if (unix.path !== undefined) facts.push({ kind: 'unix', addresses: [unix.path], port: 0 });
    if (tls.port !== 0) facts.push({ kind: 'tls', addresses: tls.addresses, port: tls.port });
    return facts;
  }

  /**
   * Starts listening.
   * @throws ListenError or TlsConfigError, after closing everything that it opened
   */
  async open(): Promise<void> {
    const { values } = this.parts.config;
    this.queue = new AcceptQueueWatch(this.parts.log);
    try {
      if (values['io-threads'] > 1) await this.startThreads(values['io-threads']);
      if (this.usesTls()) this.configure();
      await this.listenTcp();
      if (values.unixsocket) {
        await this.unix.listen({
          path: values.unixsocket,
          mode: values.unixsocketperm,
          group: values.unixsocketgroup,
        });
      }
      await this.listenTls();
      this.isOpen = true;
      await this.listenGroup();
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  private startThreads(count: number): Promise<void> {
    this.threads = this.parts.makeThreads({
      ...this.parts,
      readBuffer: this.readBuffer,
      onHandshakeFailed: (peer, words) => this.handshakeFailed(peer, words),
    });
    return this.threads.start(count);
  }

  schedule(cron: Cron): void {
    cron.every(0, () => this.queue?.cron());
    cron.every(1000, () => this.renewCertificates());
  }

  /** Reloads the certificates if their files have changed. */
  private renewCertificates(): void {
    const { clock, config, log } = this.parts;
    const intervalMs = config.values['tls-auto-reload-interval'] * 1000;
    const now = clock.monotonicNow();
    if (this.outgoing === undefined || intervalMs === 0 || now < this.checkedMs + intervalMs)
      return;
    this.checkedMs = now;
    const reload = () => {
      if (!this.certificates.haveChanged(config.values)) return;
      if (this.tlsOptions === undefined) this.outgoing = undefined;
      else if (this.configured())
        log.notice('TLS certificates were reloaded, and apply to new connections.');
    };
    // A test that advances the clock expects the result at once.
    if (clock instanceof ManualClock) reload();
    else void this.certificates.poll(config.values, reload);
  }

  /**
   * Stops listening. Connections stay open, except that I/O threads close theirs after this turn's
   * replies.
   */
  async close(): Promise<void> {
    this.isOpen = false;
    this.arrivals.flush();
    this.acceptor?.close();
    await Promise.all([
      this.tcp.close(),
      this.tls.close(),
      this.unix.close(),
      this.listenGroup(),
      this.threads?.stop(),
    ]);
  }

  // ---- connections

  private accepted(socket: Socket, peer: Peer): void {
    this.keepAlive(socket);
    if (!peer.isUnixSocket && this.threads?.adopt(socket, peer)) return;
    this.parts.onConnection(socketTransport(socket, this.readBuffer), peer);
  }

  private acceptedHandle(handle: TcpHandle): void {
    this.queue?.accepted();
    this.arrivals.add(handle);
    // A connection that will be rejected must not hold a descriptor while it waits.
    if (this.parts.acceptPolicy.isFull(handle.fd)) this.arrivals.flush();
  }

  private openHandle(handle: TcpHandle): void {
    const { config, keepsProcess, onConnection } = this.parts;
    const seconds = config.values['tcp-keepalive'];
    handle.setNoDelay(true);
    if (seconds > 0) handle.setKeepAlive(true, seconds);
    if (!keepsProcess) handle.unref();
    onConnection(new HandleTransport(handle, this.readBuffer), peerOfHandle(handle));
  }

  /**
   * Checks `maxclients` before the handshake. No error can be sent yet, so the socket is just
   * closed.
   */
  private acceptedTls(socket: Socket, peer: Peer): void {
    const { acceptPolicy, stats } = this.parts;
    if (acceptPolicy.isFull(descriptorOf(socket))) {
      stats.connectionsRejected++;
      socket.destroy();
      return;
    }
    this.keepAlive(socket);
    // Without certificates, the port is about to be closed.
    if (this.tlsOptions === undefined) socket.destroy();
    else if (!this.threads?.adopt(socket, peer)) this.acceptor!.accept(socket, peer);
  }

  private handshakeFailed(peer: Peer, words: string): void {
    const { log, stats } = this.parts;
    stats.tlsHandshakesFailed++;
    log.warning(onDemand(handshakeFailure)(peer, words));
  }

  private keepAlive(socket: Socket): void {
    const seconds = this.parts.config.values['tcp-keepalive'];
    if (seconds > 0) socket.setKeepAlive(true, seconds * 1000);
  }

  // ---- configuration

  private followConfig(config: Config): void {
    const { values } = config;
    const onListening = (name: DirectiveName, hook: ChangeHook) =>
      config.onChange([name], hook, true);
    onListening('port', () => this.attempt(PORT_FAILURE, () => this.listenTcp()));
    onListening('tls-port', () => {
      // As in Redis, certificates that were not needed until now are loaded here.
      if (this.tlsOptions === undefined && !this.configured()) return TLS_FAILURE;
      return this.attempt(PORT_FAILURE, async () => {
        await this.listenTls();
        await this.listenGroup();
      });
    });
    onListening('synchronous-port', () => this.attempt(PORT_FAILURE, () => this.listenGroup()));
    onListening('bind', () =>
      this.attempt('Failed to bind to specified addresses.', async () => {
        await this.listenTcp();
        await this.listenTls();
        await this.listenGroup();
      }),
    );
    config.onChange(TLS_DIRECTIVES, () => {
      if (this.usesTls()) return this.configured() ? undefined : TLS_FAILURE;
      this.useTls(undefined);
      this.outgoing = undefined;
      this.expiries = undefined;
      return undefined;
    });
    config.onChange(['tls-auth-clients', 'tls-auth-clients-user'], () => {
      this.useTls(this.tlsOptions);
      return undefined;
    });
    config.onChange(['maxclients'], () => maxClientsRefusal(values.maxclients));
  }

  private usesTls(): boolean {
    const { config, freePorts } = this.parts;
    const { values } = config;
    return (
      freePorts.has('tls-port') ||
      values['tls-port'] !== 0 ||
      values['tls-replication'] ||
      values['tls-cluster']
    );
  }

  /** Reloads all certificates. @throws TlsConfigError */
  private configure(): void {
    const { values } = this.parts.config;
    this.certificates.see(values);
    const options = onDemand(serverOptions)(values);
    const outgoing = onDemand(clientContext)(values, options);
    const expiries = onDemand(certificateExpiries)(options, values);
    this.useTls(options);
    this.outgoing = outgoing;
    this.expiries = expiries;
    this.onCertificates(options);
  }

  /** Applies the options to future handshakes on all threads. @throws TlsConfigError */
  private useTls(options: TlsOptions | undefined): void {
    const settings = options && onDemand(acceptorSettings)(options, this.parts.config.values);
    this.acceptor ??= new (onDemand(TlsAcceptor))({
      clock: this.parts.clock,
      onConnection: (transport, peer, userNames) =>
        this.parts.onConnection(transport, { ...peer, userNames }),
      onFailed: (peer, words) => this.handshakeFailed(peer, words),
    });
    this.acceptor.use(settings);
    this.threads?.useTls(settings);
    this.tlsOptions = options;
  }

  /** Reloads all certificates. @returns whether that succeeded; a failure is logged */
  private configured(): boolean {
    try {
      this.configure();
      return true;
    } catch (error) {
      if (!(error instanceof TlsConfigError)) throw error;
      this.parts.log.warning(error.message);
      return false;
    }
  }

  /** Listens according to the current `bind` and `port`. @throws ListenError */
  private listenTcp(): Promise<void> {
    const { bind, port } = this.parts.config.values;
    if (port === 0 && !this.parts.freePorts.has('port')) return this.tcp.close();
    return this.tcp.listen({ bind, port });
  }

  /** Listens according to the current `bind` and `tls-port`. @throws ListenError */
  private listenTls(): Promise<void> {
    const { bind, 'tls-port': port } = this.parts.config.values;
    if (port === 0 && !this.parts.freePorts.has('tls-port')) return this.tls.close();
    return this.tls.listen({ bind, port });
  }

  /** Listens according to the current `bind`, `synchronous-port` and `tls-port`. @throws ListenError */
  private listenGroup(): Promise<void> {
    const peerOf = (socket: Socket, isTls: boolean): Peer => ({
      ...networkPeer(socket, isTls),
      isOnGroupPort: true,
    });
    const change = async (): Promise<void> => {
      const { bind, 'synchronous-port': port } = this.parts.config.values;
      const isWanted = port !== 0 || this.parts.freePorts.has('synchronous-port');
      await this.group?.close();
      if (!isWanted || !this.isOpen || this.isGroupShut) return;
      this.group = new PortListener(this.acceptOptions('synchronous', this.tlsPort !== 0, peerOf));
      await this.group.listen({ bind, port });
    };
    const changed = this.groupChanged.then(change);
    this.groupChanged = changed.catch(() => {});
    return changed;
  }

  /** @returns `failure` if the action throws */
  private async attempt(failure: string, action: () => Promise<void>): Promise<string | undefined> {
    try {
      await action();
      return undefined;
    } catch {
      return failure;
    }
  }
}
