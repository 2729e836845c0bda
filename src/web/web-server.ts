/**
 * The HTTP server (`http-port`): `/metrics` for Prometheus, `/health`, the REST API, and the web UI
 * with its static files (page/) and JSON API (api/).
 *
 *     browser ──HTTP──> session ──RESP, as its user──> server
 *
 * It is disabled unless a port is set, and binds to loopback by default. It is read-only except for
 * user-request.ts and rest.ts, which must each be enabled. A user with a password logs in to the
 * web UI (sessions.ts), and uses HTTP Basic authentication for /metrics. Requests of the web UI are
 * checked for DNS rebinding and CSRF (http.ts).
 */
import {
  createServer,
  type Server as HttpListener,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname } from 'node:path';
import xxhash from 'xxhashjs';
import type { Server } from '../app/server.js';
import { embeddedFolder } from '../platform/embedded.js';
import { setTimeout } from '../platform/timers.js';
import { descriptorOf } from '../server/clients/transport.js';
import { LogThrottle } from '../server/log-throttle.js';
import { CommandError } from '../server/network/link.js';
import { addressOf, logAcceptErrors } from '../server/network/listeners.js';
import { ACTIONS, ENDPOINTS, SENTINEL_ENDPOINTS } from './api/routes.js';
import { limitConnections } from './connection-limit.js';
import { introduce } from './connections.js';
import { History } from './history.js';
import {
  basicCredentials,
  HttpError,
  isCrossOrigin,
  isTrustedHost,
  readJson,
  send,
  sendJson,
  targetOf,
} from './http.js';
import { scrape } from './metrics.js';
import { answerRest, isRest } from './rest.js';
import { type Session, Sessions } from './sessions.js';
import { runAction } from './user-request.js';

const LOGIN_MAX_BYTES = 4096;
/** The delay after a wrong password, to slow down guessing. */
const LOGIN_PENALTY_MS = 500;
const HEADERS_TIMEOUT_MS = 10_000;
/** Concurrent connections per listening address without the REST API: enough for a dozen browsers. */
const MAX_CONNECTIONS = 100;
/** REST clients connect in bursts, and a connection beyond the backlog waits a second to retry. */
const BACKLOG = 4096;

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** The HTTP status for each code of an error reply. */
const STATUS_OF_CODE: Readonly<Record<string, number>> = {
  NOAUTH: 401,
  WRONGPASS: 401,
  NOPERM: 403,
  DENIED: 403,
  LOADING: 503,
  CLUSTERDOWN: 503,
  CLOSED: 503,
};

export interface WebServerOptions {
  /** Whether the listener keeps the process alive. */
  readonly keepsProcess: boolean;
}

export class WebServer {
  private listeners: HttpListener[] = [];
  /** The requests that arrived while a test had paused the server. */
  private readonly held: (() => Promise<void>)[] = [];
  private readonly history: History;
  private readonly sessions: Sessions;

  constructor(
    private readonly server: Server,
    private readonly options: WebServerOptions,
  ) {
    const { clock, commands, info } = server;
    this.sessions = new Sessions(server);
    this.history = new History({
      now: () => clock.monotonicNow(),
      info: (sections) => info.render(sections),
      commandUsec: () => commands.everything.reduce((sum, { usec }) => sum + usec, 0),
      own: this.sessions,
      onError: clock.onError,
    });
  }

  /** The port in use; 0 if not listening. */
  get port(): number {
    const address = this.listeners[0]?.address() as AddressInfo | null | undefined;
    return address?.port ?? 0;
  }

  /** Listens on `http-port`, or on any free port if that is 0. @throws Error if binding fails */
  async start(): Promise<void> {
    const { values } = this.server.config;
    const port = values['http-port'];
    const hosts = values['http-bind'];
    try {
      // A single IPv6 address is dual-stack. With several, that would conflict with the IPv4 ones.
      const ipv6Only = hosts.length > 1;
      for (const host of hosts) await this.listen(host, { port: this.port || port, ipv6Only });
    } catch (error) {
      await this.stop();
      throw error;
    }
    this.history.start();
    this.server.log.notice(
      `Ready to show metrics and a page on http://${urlHost(hosts)}:${this.port}/`,
    );
  }

  async stop(): Promise<void> {
    this.history.stop();
    this.sessions.endAll();
    const closing = this.listeners;
    this.listeners = [];
    await Promise.all(
      closing.map((listener) => {
        const closed = new Promise<void>((resolve) => listener.close(() => resolve()));
        listener.closeAllConnections();
        return closed;
      }),
    );
  }

  serveHeld(): void {
    for (const serve of this.held.splice(0)) void serve();
  }

  dropConnections(): void {
    this.held.length = 0;
    for (const listener of this.listeners) listener.closeAllConnections();
  }

  private async listen(
    entry: string,
    options: { readonly port: number; readonly ipv6Only: boolean },
  ): Promise<void> {
    const isOptional = entry.startsWith('-');
    const listener = createServer({ headersTimeout: HEADERS_TIMEOUT_MS }, (request, response) => {
      const serve = () =>
        this.answer(request, response).catch((error) => this.fail(response, error));
      if (this.server.pauses.has('frozen')) this.held.push(serve);
      else void serve();
    });
    const { log, spareFiles } = this.server;
    const throttle = new LogThrottle();
    const limit = () => connectionLimit(this.server);
    limitConnections(listener, limit, () => {
      const text = `HTTP connections are refused: there are ${limit()}.`;
      if (throttle.allows(text)) log.warning(text);
    });
    const { keepsProcess } = this.options;
    if (!keepsProcess) listener.unref();
    listener.on('connection', (socket) => {
      if (!keepsProcess) socket.unref();
      if (spareFiles.isTouchedBy(descriptorOf(socket))) socket.destroy();
    });
    try {
      const host = await addressOf(isOptional ? entry.slice(1) : entry);
      await new Promise<void>((resolve, reject) => {
        listener.once('error', reject);
        listener.listen({ host, backlog: BACKLOG, ...options }, () => {
          listener.off('error', reject);
          logAcceptErrors(listener, log);
          resolve();
        });
      });
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (isOptional && (code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT')) return;
      throw error;
    }
    this.listeners.push(listener);
  }

  private async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = targetOf(request);
    const { pathname, searchParams } = url;
    if (pathname === '/health/live') return sendJson(response, 200, { status: 'ok' });
    if (pathname === '/health') return this.health(response);
    if (pathname === '/metrics' && isRead(request)) return this.metrics(request, response);
    if (isRest(this.server, request, url)) return answerRest(this.server, response, url);
    if (!isTrustedHost(request.headers.host, this.server.config.values['http-hosts'])) {
      throw new HttpError(
        421,
        'Call this server by localhost, its address or its own name, or add this name to http-hosts.',
      );
    }
    const isPost = request.method === 'POST';
    if (!isPost && !isRead(request)) {
      throw new HttpError(405, 'Only GET and POST are known here.', { Allow: 'GET, HEAD, POST' });
    }
    if (isPost && isCrossOrigin(request)) throw new HttpError(403, 'Not from another site.');
    if (isPost && pathname === '/api/login') return this.login(request, response);
    if (isPost && pathname === '/api/logout') return this.logout(request, response);
    const name = pathname.startsWith('/api/') ? pathname.slice('/api/'.length) : undefined;
    if (isPost && name !== undefined && Object.hasOwn(ACTIONS, name))
      return runAction(this.server, response, this.sessions.find(request), ACTIONS[name]!);
    if (isPost) throw new HttpError(404, 'This path does not accept POST.');
    if (name !== undefined) return this.callApi(name, searchParams, request, response);
    const file = pathname.slice(1) || 'index.html';
    const page = embeddedFolder('src/web/page');
    if (!Object.hasOwn(page, file)) throw new HttpError(404, 'There is no such page.');
    this.sendFile(request, response, file, Buffer.from(page[file]!));
  }

  /** Serves a static file with an ETag, or 304 if the browser's copy is current. */
  private sendFile(
    request: IncomingMessage,
    response: ServerResponse,
    name: string,
    content: Buffer,
  ): void {
    const tag = `"${xxhash.h32(content, 0).toString(16)}"`;
    const headers = { ETag: tag, 'Cache-Control': 'no-cache' };
    if (request.headers['if-none-match'] === tag) response.writeHead(304, headers).end();
    else send(response, 200, CONTENT_TYPES[extname(name)]!, content, headers);
  }

  /** The readiness check for load balancers and orchestrators. */
  private health(response: ServerResponse): void {
    const status = healthOf(this.server);
    sendJson(response, status === 'ok' ? 200 : 503, { status });
  }

  private async metrics(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const link = this.sessions.connect(request);
    try {
      const credentials = basicCredentials(request);
      if (credentials !== undefined) await link.command('AUTH', ...credentials);
      const { text, contentType } = await scrape(link);
      send(response, 200, contentType, text);
    } catch (error) {
      if (error instanceof CommandError && STATUS_OF_CODE[error.code] === 401) {
        throw new HttpError(401, error.message, { 'WWW-Authenticate': 'Basic realm="respd"' });
      }
      throw error;
    } finally {
      link.close();
    }
  }

  private async callApi(
    name: string,
    query: URLSearchParams,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const endpoint = Object.hasOwn(ENDPOINTS, name) ? ENDPOINTS[name] : undefined;
    if (endpoint === undefined && name !== 'session') throw new HttpError(404, 'No such endpoint.');
    if (this.server.mode === 'sentinel' && endpoint && !Object.hasOwn(SENTINEL_ENDPOINTS, name)) {
      throw new HttpError(404, 'A Sentinel has no keys and no slow log.');
    }
    const known = this.sessions.find(request);
    const session = known ?? this.sessions.begin(request);
    const headers: Record<string, string> = {};
    if (known === undefined) headers['Set-Cookie'] = Sessions.cookie(session.token);
    const { history } = this;
    const { connections, link } = session;
    const ask = endpoint ?? (() => describe(session, this.server));
    const answer = await session
      .enqueue(async () => {
        await connections.select(query.get('db') ?? '0');
        return ask({ link, connections, query, history, ownClients: this.sessions.count });
      })
      .catch((error) => {
        throw withHeaders(error, headers);
      });
    sendJson(response, 200, answer, headers);
  }

  private async login(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { user, password } = await readJson(request, LOGIN_MAX_BYTES);
    if (typeof user !== 'string' || typeof password !== 'string') {
      throw new HttpError(400, 'A user and a password are needed.');
    }
    const credentials = [user === '' ? 'default' : user, password] as const;
    const session = this.sessions.begin(request, credentials);
    try {
      await session.link.command('AUTH', ...credentials);
    } catch (error) {
      this.sessions.end(session);
      await new Promise((resolve) => setTimeout(resolve, LOGIN_PENALTY_MS));
      throw error;
    }
    introduce(session.link);
    const before = this.sessions.find(request);
    if (before !== undefined) this.sessions.end(before);
    sendJson(response, 200, await describe(session, this.server), {
      'Set-Cookie': Sessions.cookie(session.token),
    });
  }

  private logout(request: IncomingMessage, response: ServerResponse): void {
    const session = this.sessions.find(request);
    if (session !== undefined) this.sessions.end(session);
    sendJson(response, 200, {}, { 'Set-Cookie': Sessions.cookie('') });
  }

  private fail(response: ServerResponse, error: unknown): void {
    if (response.headersSent) {
      response.destroy();
      return;
    }
    const { status, message, headers } = asHttpError(error);
    if (status === 500) {
      this.server.log.warning(`Internal error while answering HTTP: ${String(error)}`);
    }
    sendJson(response, status, { error: message }, headers);
  }
}

/** Each REST request and each event stream takes a connection, as a RESP client does. */
function connectionLimit({ config: { values } }: Server): number {
  return Math.max(MAX_CONNECTIONS, values['http-token'] ? values.maxclients : 0);
}

function healthOf({ lifecycle, loading, persistence }: Server): string {
  if (lifecycle.isShutdownPending) return 'shutting down';
  if (loading.isActive) return 'loading';
  return persistence.diskErrors.refusal ?? 'ok';
}

function isRead({ method }: IncomingMessage): boolean {
  return method === 'GET' || method === 'HEAD';
}

/** `/api/session`: the session's user, and whether it must log in first. */
async function describe({ link, credentials }: Session, { config }: Server): Promise<unknown> {
  const isLoggedIn = credentials !== undefined;
  try {
    await link.command('PING');
    const user = await link.text('ACL', 'WHOAMI').catch(() => 'default');
    return { user, isLoggedIn, needsLogin: false, mayWrite: config.values['http-write'] };
  } catch (error) {
    if (error instanceof CommandError && error.code === 'NOAUTH') {
      return { user: null, isLoggedIn: false, needsLogin: true };
    }
    throw error;
  }
}

function asHttpError(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof CommandError) {
    return new HttpError(STATUS_OF_CODE[error.code] ?? 400, error.message);
  }
  return new HttpError(500, 'Something went wrong, see the log of the server.');
}

function withHeaders(error: unknown, headers: Record<string, string>): HttpError {
  const { status, message, headers: own } = asHttpError(error);
  return new HttpError(status, message, { ...own, ...headers });
}

function urlHost(hosts: readonly string[]): string {
  const host = (hosts[0] ?? '').replace(/^-/, '');
  if (host === '*') return '0.0.0.0';
  return host.includes(':') ? `[${host}]` : host;
}
