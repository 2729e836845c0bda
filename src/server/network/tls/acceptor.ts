/**
 * TLS handshakes: turns an accepted TCP connection into a Transport of decrypted data.
 *
 *     raw socket ──accept──> tls.Server ──secureConnection──> Transport (public events)
 *                                       └─tlsClientError────> one line in the server log
 *
 * The tls.Server does not listen; connections are handed to it. Reloading certificates creates a
 * new one. Handshakes in progress finish on the old server, and established connections are
 * unaffected. The new server rejects the old one's session tickets, so a client cannot resume a
 * session that was established under outdated settings.
 *
 * Until its handshake is done, a connection is not a client, but it counts toward `maxclients` (see
 * AcceptPolicy). The handshake times out after HANDSHAKE_LIMIT_MS.
 */
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls';
import { descriptorOf } from '../../../platform/socket-handles.js';
import { rawSocketOf } from '../../../platform/sockets.js';
import { setImmediate } from '../../../platform/timers.js';
import type { Clock, TimerHandle } from '../../api/clock.js';
import type { Peer } from '../../clients/peers.js';
import { StreamTransport } from '../../clients/stream-transport.js';
import type { Transport } from '../../clients/transport.js';
import { TlsConfigError } from '../../startup-errors.js';
import { certificateUsers, type UserField } from './certificate-users.js';
import { openSslError } from './pem-files.js';
import { SessionCache } from './session-cache.js';

/**
 * Long enough for the slowest legitimate client; limits how long a silent one holds a connection
 * slot.
 */
const HANDSHAKE_LIMIT_MS = 30_000;
const UNEXPECTED_EOF = 'error:0A000126:SSL routines::unexpected eof while reading';

/** All handshake settings, as plain data that can be sent to other threads. */
export interface TlsSettings {
  readonly options: TlsOptions;
  readonly userField: UserField;
  /** Undefined if session caching is off. */
  readonly sessions: SessionLimits | undefined;
}

interface SessionLimits {
  readonly count: number;
  readonly timeoutMs: number;
}

export interface AcceptorParts {
  readonly clock: Clock;
  /** @param userNames see Peer */
  onConnection(transport: Transport, peer: Peer, userNames: readonly string[]): void;
  /** Called when a handshake fails. @param words OpenSSL's error message, for the server log */
  onFailed(peer: Peer, words: string): void;
}

/** A connection whose handshake is in progress. */
interface Handshake {
  readonly peer: Peer;
  readonly fd: number;
  readonly limit: TimerHandle;
}

export class TlsAcceptor {
  private server: Server | undefined = undefined;
  private readonly handshakes = new Map<Socket, Handshake>();

  constructor(private readonly parts: AcceptorParts) {}

  /** The number of handshakes in progress. */
  get pending(): number {
    return this.handshakes.size;
  }

  /**
   * Applies new certificates and settings to future connections.
   * @param settings undefined if TLS is no longer in use
   * @throws TlsConfigError, keeping the old settings
   */
  use(settings: TlsSettings | undefined): void {
    try {
      this.server = settings && this.newServer(settings);
    } catch (error) {
      throw new TlsConfigError(`Failed to configure TLS: ${openSslError(error)}`);
    }
  }

  private newServer({ options, sessions, userField }: TlsSettings): Server {
    const server = createServer(options);
    server.on('secureConnection', (socket) => this.established(socket, userField));
    server.on('tlsClientError', (error, socket) => this.failed(socket, error));
    if (sessions !== undefined) this.keepSessions(server, sessions);
    return server;
  }

  private keepSessions(server: Server, { count, timeoutMs }: SessionLimits): void {
    const cache = new SessionCache(this.parts.clock, count, timeoutMs);
    server.on('newSession', (id, bytes, done) => {
      cache.add(id, bytes);
      done();
    });
    server.on('resumeSession', (id, done) => done(null, cache.find(id)));
  }

  /** Starts the handshake on a connection. */
  accept(raw: Socket, peer: Peer): void {
    const { clock } = this.parts;
    if (this.server === undefined) {
      raw.destroy(); // the port is about to be closed
      return;
    }
    const limit = clock.setTimer(() => {
      this.report(raw, 'Connection timed out');
      raw.destroy();
    }, HANDSHAKE_LIMIT_MS);
    this.handshakes.set(raw, { peer, fd: descriptorOf(raw), limit });
    raw.on('error', () => raw.destroy());
    // Deferred, because the tls.Server may still report a more specific error.
    raw.on('close', () => setImmediate(() => this.report(raw, UNEXPECTED_EOF)));
    this.server.emit('connection', raw);
  }

  /** Aborts the handshakes in progress. */
  close(): void {
    for (const raw of [...this.handshakes.keys()]) {
      this.take(raw);
      raw.destroy();
    }
  }

  private established(socket: TLSSocket, userField: UserField): void {
    // With `tls-auth-clients optional`, a certificate is not required, but must be valid if
    // presented.
    if (!socket.authorized && socket.getPeerX509Certificate() !== undefined) {
      this.failed(socket, undefined);
      socket.destroy();
      return;
    }
    const raw = rawSocketOf(socket, this.handshakes);
    const handshake = raw && this.take(raw);
    if (handshake === undefined) {
      socket.destroy();
      return;
    }
    // A half-close ends a handshake, but an established client may still read after one.
    socket.allowHalfOpen = true;
    const userNames = certificateUsers(socket, userField);
    this.parts.onConnection(new StreamTransport(socket, handshake.fd), handshake.peer, userNames);
  }

  private failed(socket: TLSSocket, error: Error | undefined): void {
    const raw = rawSocketOf(socket, this.handshakes);
    if (raw !== undefined) this.report(raw, failureMessage(socket, error));
  }

  /** Reports a failed handshake, at most once. */
  private report(raw: Socket, words: string): void {
    const handshake = this.take(raw);
    if (handshake !== undefined) this.parts.onFailed(handshake.peer, words);
  }

  /** Removes and returns the connection's handshake, which has succeeded or failed. */
  private take(raw: Socket): Handshake | undefined {
    const handshake = this.handshakes.get(raw);
    if (handshake === undefined) return undefined;
    this.handshakes.delete(raw);
    this.parts.clock.clearTimer(handshake.limit);
    return handshake;
  }
}

/** The server log message for a failed handshake. */
export function handshakeFailure({ addr, laddr }: Peer, words: string): string {
  return `Error accepting a client connection: ${words} (addr=${addr} laddr=${laddr})`;
}

/**
 * OpenSSL's error message, also where Node.js substitutes its own: a bad certificate or a reset.
 */
function failureMessage(socket: TLSSocket, error: Error | undefined): string {
  if (socket.authorizationError) return 'error:0A000086:SSL routines::certificate verify failed';
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ECONNRESET') {
    return UNEXPECTED_EOF;
  }
  return openSslError(error);
}
