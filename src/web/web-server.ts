/**
 * The HTTP server (`http-port`): `/metrics` for Prometheus, `/health`, the REST API, and the web UI
 * with its static files (static-files.ts) and JSON API (ui-api.ts).
 *
 *     browser ──HTTP──> session ──RESP, as its user──> server
 *
 * It is disabled unless a port is set, and binds to loopback by default. It is read-only except for
 * the actions of ui-api.ts and for rest.ts, which must each be enabled. A user with a password logs in
 * to the web UI (sessions.ts), and uses HTTP Basic authentication for /metrics. Requests of the web UI
 * are checked for DNS rebinding and CSRF (http.ts).
 */
import type { Server as HttpListener, IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Server } from '../app/server.js';
import { CommandError } from '../server/network/link.js';
import { bracketed } from '../text/host-port.js';
import type { ErrorReply } from './contract/common.js';
import { History } from './history.js';
import {
  asHttpError,
  basicCredentials,
  HttpError,
  isCrossOrigin,
  isTrustedHost,
  send,
  sendJson,
  targetOf,
} from './http.js';
import { listen } from './listen.js';
import { scrape } from './metrics/scrape.js';
import { answerRest, isRest } from './rest.js';
import { Sessions } from './sessions.js';
import { sendStaticFile } from './static-files.js';
import { UiApi } from './ui-api.js';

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
  private readonly api: UiApi;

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
    this.api = new UiApi(server, this.sessions, this.history);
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
      for (const host of hosts) {
        const options = { ...this.options, port: this.port || port, ipv6Only };
        const listener = await listen(this.server, host, options, this.onRequest);
        if (listener !== undefined) this.listeners.push(listener);
      }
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

  private readonly onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    const serve = () => this.answer(request, response).catch((error) => this.fail(response, error));
    if (this.server.pauses.has('frozen')) this.held.push(serve);
    else void serve();
  };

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
        'This Host header is not allowed. Use localhost, an IP address or the machine name, or add the name to http-hosts.',
      );
    }
    const isPost = request.method === 'POST';
    if (!isPost && !isRead(request)) {
      throw new HttpError(405, 'Only GET, HEAD and POST are allowed.', {
        Allow: 'GET, HEAD, POST',
      });
    }
    if (isPost && isCrossOrigin(request))
      throw new HttpError(403, 'Cross-origin requests are not allowed.');
    if (pathname.startsWith('/api/'))
      return this.api.answer(pathname.slice('/api/'.length), searchParams, response);
    if (isPost) throw new HttpError(404, 'This path does not accept POST.');
    sendStaticFile(response, pathname);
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
      if (error instanceof CommandError && asHttpError(error).status === 401) {
        throw new HttpError(401, error.message, { 'WWW-Authenticate': 'Basic realm="respd"' });
      }
      throw error;
    } finally {
      link.close();
    }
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
    sendJson(response, status, { error: message } satisfies ErrorReply, headers);
  }
}

function healthOf({ lifecycle, loading, persistence, replication }: Server): string {
  if (lifecycle.isShutdownPending) return 'shutting down';
  if (loading.isActive) return 'loading';
  if (persistence.diskErrors.fault !== undefined) return persistence.diskErrors.fault;
  return replication.election?.isInService === false ? 'waiting for the group' : 'ok';
}

function isRead({ method }: IncomingMessage): boolean {
  return method === 'GET' || method === 'HEAD';
}

function urlHost(hosts: readonly string[]): string {
  const host = (hosts[0] ?? '').replace(/^-/, '');
  if (host === '*') return '0.0.0.0';
  return bracketed(host);
}
