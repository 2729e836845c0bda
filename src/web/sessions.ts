/**
 * Sessions of the web UI. Each browser has a session with its own internal connection to the
 * server, authenticated as the user who logged in. ACLs therefore apply to the web UI without any
 * extra code.
 *
 * A session is identified by a random cookie that is HttpOnly, so that scripts cannot read it, and
 * SameSite=Strict, so that other sites cannot send it (CSRF).
 */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { connectInProcess } from '../app/own-connection.js';
import type { Server } from '../app/server.js';
import { ClientGate } from '../server/api/client.js';
import type { Client } from '../server/clients/client.js';
import { networkPeer } from '../server/clients/peers.js';
import { Link } from '../server/network/link.js';
import { Connections, type Credentials, introduce } from './connections.js';

const TOKEN_BYTES = 24;
/** A session expires after this long without a request. */
const IDLE_MS = 15 * 60 * 1000;
/** Beyond this many sessions of one user, or without a login, the oldest of them is closed. */
const MAX_SESSIONS = 64;

export class Session {
  readonly token = randomBytes(TOKEN_BYTES).toString('base64url');
  lastUsedMs = 0;
  /** Its user's `revocations` at the login. */
  revocations: number | undefined = undefined;
  private last: Promise<unknown> = Promise.resolve();
  readonly connections: Connections;
  /** The connections of the console's running commands, which may block. They end with the session. */
  readonly commands = new Set<Connections>();

  /**
   * @param client the server's end of the link
   * @param credentials those of the login, which the other nodes of a cluster need too
   */
  constructor(
    server: Server,
    readonly link: Link,
    readonly client: Client | undefined,
    readonly credentials: Credentials | undefined,
  ) {
    this.connections = new Connections(server, this, credentials);
  }

  /**
   * Whether it may run commands. Unlike a RESP connection, it may not once its user has been disabled
   * or has lost a password, since a cookie outlives the page.
   */
  get isAuthorized(): boolean {
    const user = this.client?.user;
    const isCurrent = user?.isOn === true && user.revocations === this.revocations;
    return this.link.isOpen && isCurrent && !this.needsLogin;
  }

  get needsLogin(): boolean {
    return this.client === undefined || (this.client.gate & ClientGate.NeedsAuth) !== 0;
  }

  /** Serializes the session's requests, because each depends on the database that it selects. */
  enqueue<T>(task: () => Promise<T>): Promise<T> {
    const done = this.last.then(task);
    this.last = done.catch(() => {});
    return done;
  }
}

export class Sessions {
  /** Total traffic of all sessions to and from the server. */
  inBytes = 0;
  outBytes = 0;
  private readonly byToken = new Map<string, Session>();

  constructor(private readonly server: Server) {}

  /** The request's session, if it has one. A use postpones its expiry. */
  find(request: IncomingMessage, { isUse = true } = {}): Session | undefined {
    this.expire();
    const session = this.byToken.get(cookieOf(request));
    if (session === undefined || !session.link.isOpen) return undefined;
    if (isUse) session.lastUsedMs = this.server.clock.monotonicNow();
    return session;
  }

  /**
   * Creates a session as the default user. With `credentials`, the caller then sends AUTH, and calls
   * `admit` if it succeeds.
   */
  begin(request: IncomingMessage, credentials?: Credentials): Session {
    const { client, far, near } = connectInProcess(this.server, networkPeer(request.socket));
    if (client !== undefined) client.gate |= ClientGate.Uncounted;
    far.on('data', ({ length }) => {
      this.inBytes += length;
    });
    near.on('data', ({ length }) => {
      this.outBytes += length;
    });
    const session = new Session(this.server, new Link(near), client, credentials);
    if (credentials === undefined) this.admit(session);
    return session;
  }

  /** Makes the session's cookie valid. It can displace only a session of the same user. */
  admit(session: Session): void {
    const user = session.credentials?.[0];
    const others = [...this.byToken.values()].filter((each) => each.credentials?.[0] === user);
    if (others.length >= MAX_SESSIONS) this.end(others[0]!);
    introduce(session.link);
    session.revocations = session.client?.user.revocations;
    session.lastUsedMs = this.server.clock.monotonicNow();
    this.byToken.set(session.token, session);
  }

  end(session: Session): void {
    this.byToken.delete(session.token);
    for (const connections of [session.connections, ...session.commands]) connections.close();
  }

  endAll(): void {
    for (const session of [...this.byToken.values()]) this.end(session);
  }

  /** Opens a connection for one scrape. It counts in the statistics, as an exporter's would. */
  connect({ socket }: IncomingMessage): Link {
    const link = new Link(connectInProcess(this.server, networkPeer(socket)).near);
    introduce(link);
    return link;
  }

  /** The number of the server's clients that are sessions. */
  get count(): number {
    return [...this.byToken.values()].filter(({ link }) => link.isOpen).length;
  }

  /** The Set-Cookie value for a session. An empty token deletes the cookie. */
  static cookie(request: IncomingMessage, token: string): string {
    const age = token === '' ? '; Max-Age=0' : '';
    return `${cookieName(request)}=${token}; HttpOnly; SameSite=Strict; Path=/api${age}`;
  }

  private expire(): void {
    const before = this.server.clock.monotonicNow() - IDLE_MS;
    for (const session of [...this.byToken.values()]) {
      const isUsable = session.needsLogin ? session.link.isOpen : session.isAuthorized;
      if (session.lastUsedMs < before || !isUsable) this.end(session);
    }
  }
}

/** All ports of a host share their cookies, so the name has the port that the browser has used. */
function cookieName({ headers, socket }: IncomingMessage): string {
  return `respd_session_${/:(\d+)$/.exec(headers.host ?? '')?.[1] ?? socket.localPort}`;
}

function cookieOf(request: IncomingMessage): string {
  for (const part of (request.headers.cookie ?? '').split(';')) {
    const [name, value] = part.trim().split('=');
    if (name === cookieName(request)) return value ?? '';
  }
  return '';
}
