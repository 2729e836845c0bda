/**
 * Who looks at the page: each browser has a session with a connection of its own to the server,
 * which is authenticated as the user who has logged in. So users' rights hold for the page without a line of code.
 *
 * A session is known by a random cookie that scripts can't read and other sites' pages can't send.
 */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { connectInside } from '../app/own-connection.js';
import type { Server } from '../app/server.js';
import { ClientGate } from '../server/api/client.js';
import type { Client } from '../server/clients/client.js';
import { networkPeer } from '../server/clients/peers.js';
import { Link } from '../server/network/link.js';

const COOKIE = 'respd_session';
const TOKEN_BYTES = 24;
/** A session that asks nothing for so long is over. */
const IDLE_MS = 15 * 60 * 1000;
/** The oldest one goes when there are more. */
const MAX_SESSIONS = 64;

export class Session {
  readonly token = randomBytes(TOKEN_BYTES).toString('base64url');
  isLoggedIn = false;
  lastUsedMs = 0;
  private last: Promise<unknown> = Promise.resolve();

  /** @param client the server's side of the link */
  constructor(
    readonly link: Link,
    readonly client: Client | undefined,
  ) {}

  /** Does one thing after the other: what they ask depends on the database they have chosen. */
  inTurn<T>(task: () => Promise<T>): Promise<T> {
    const done = this.last.then(task);
    this.last = done.catch(() => {});
    return done;
  }
}

export class Sessions {
  /** What all sessions have sent to the server, and got from it. */
  inBytes = 0;
  outBytes = 0;
  private readonly byToken = new Map<string, Session>();

  constructor(private readonly server: Server) {}

  /** The session of this request, if it has one. */
  find(request: IncomingMessage): Session | undefined {
    this.expire();
    const session = this.byToken.get(cookieOf(request));
    if (session === undefined || !session.link.isOpen) return undefined;
    session.lastUsedMs = this.server.clock.monotonicNow();
    return session;
  }

  /** Begins a session, as the default user. */
  begin(request: IncomingMessage): Session {
    if (this.byToken.size >= MAX_SESSIONS) this.end(this.byToken.values().next().value!);
    const { client, far, near } = connectInside(this.server, networkPeer(request.socket));
    if (client !== undefined) client.gate |= ClientGate.Uncounted;
    far.on('data', ({ length }) => {
      this.inBytes += length;
    });
    near.on('data', ({ length }) => {
      this.outBytes += length;
    });
    const session = new Session(greeted(new Link(near)), client);
    session.lastUsedMs = this.server.clock.monotonicNow();
    this.byToken.set(session.token, session);
    return session;
  }

  end(session: Session): void {
    this.byToken.delete(session.token);
    session.link.close();
  }

  endAll(): void {
    for (const session of [...this.byToken.values()]) this.end(session);
  }

  /** A connection for one scrape. It is counted, as that of an exporter would be. */
  connect({ socket }: IncomingMessage): Link {
    return greeted(new Link(connectInside(this.server, networkPeer(socket)).near));
  }

  /** How many of the server's clients are sessions. */
  get count(): number {
    return [...this.byToken.values()].filter(({ link }) => link.isOpen).length;
  }

  /** The header that gives the browser its session; an empty token takes it away. */
  static cookie(token: string): string {
    const age = token === '' ? '; Max-Age=0' : '';
    return `${COOKIE}=${token}; HttpOnly; SameSite=Strict; Path=/${age}`;
  }

  private expire(): void {
    const before = this.server.clock.monotonicNow() - IDLE_MS;
    for (const session of [...this.byToken.values()]) {
      if (session.lastUsedMs < before || !session.link.isOpen) this.end(session);
    }
  }
}

function greeted(link: Link): Link {
  // To look is not to use: keys that are shown do not become recently used for it.
  link.command('CLIENT', 'NO-TOUCH', 'ON').catch(() => {});
  link.command('CLIENT', 'SETINFO', 'LIB-NAME', 'respd-web').catch(() => {});
  return link;
}

function cookieOf(request: IncomingMessage): string {
  for (const part of (request.headers.cookie ?? '').split(';')) {
    const [name, value] = part.trim().split('=');
    if (name === COOKIE) return value ?? '';
  }
  return '';
}
