/** Answers the web UI's requests below `/api/`: login, logout, and the routes of api/routes.ts. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { URLSearchParams } from 'node:url';
import type { Server } from '../app/server.js';
import { setTimeout } from '../platform/timers.js';
import { REDIS_VERSION, RESPD_VERSION } from '../platform/version.js';
import { CommandError } from '../server/network/link.js';
import { ACTIONS, ENDPOINTS, SENTINEL_ENDPOINTS, STREAMS } from './api/routes.js';
import type { History } from './history.js';
import { asHttpError, HttpError, readJson, send, sendJson } from './http.js';
import { startLiveStream } from './live/live-stream.js';
import { type Session, Sessions } from './sessions.js';
import { runAction } from './user-request.js';

const LOGIN_MAX_BYTES = 4096;
/** The delay after a wrong password, to slow down guessing. */
const LOGIN_PENALTY_MS = 500;

export class UiApi {
  constructor(
    private readonly server: Server,
    private readonly sessions: Sessions,
    private readonly history: History,
  ) {}

  /** @param name the path below `/api/` */
  async answer(name: string, query: URLSearchParams, response: ServerResponse): Promise<void> {
    const { req: request } = response;
    if (request.method !== 'POST') return this.callApi(name, query, request, response);
    if (name === 'login') return this.login(request, response);
    if (name === 'logout') return this.logout(request, response);
    if (Object.hasOwn(ACTIONS, name))
      return runAction(this.server, response, this.sessions.find(request), ACTIONS[name]!);
    if (Object.hasOwn(STREAMS, name))
      return startLiveStream(this.server, response, this.sessions.find(request), STREAMS[name]!);
    throw new HttpError(404, 'This path does not accept POST.');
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
        if (endpoint !== undefined) await connections.expectAccess();
        await connections.select(query.get('db') ?? '0');
        const settings = this.server.config.values;
        return ask({
          link,
          connections,
          query,
          history,
          settings,
          ownClients: this.sessions.count,
        });
      })
      .catch((error) => {
        throw withHeaders(error, headers);
      });
    if (Buffer.isBuffer(answer)) send(response, 200, 'application/octet-stream', answer, headers);
    else sendJson(response, 200, answer, headers);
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
    const before = this.sessions.find(request);
    if (before !== undefined) this.sessions.end(before);
    this.sessions.admit(session);
    sendJson(response, 200, await describe(session, this.server), {
      'Set-Cookie': Sessions.cookie(session.token),
    });
  }

  private logout(request: IncomingMessage, response: ServerResponse): void {
    const session = this.sessions.find(request);
    if (session !== undefined) this.sessions.end(session);
    sendJson(response, 200, {}, { 'Set-Cookie': Sessions.cookie('') });
  }
}

/** `/api/session`: the session's user and the kind of server, or that a login is required. */
async function describe(
  { link, credentials }: Session,
  { config, mode }: Server,
): Promise<unknown> {
  const isLoggedIn = credentials !== undefined;
  try {
    await link.command('PING').catch((error) => {
      if (error.code !== 'NOPERM') throw error;
    });
    const user = await link.text('ACL', 'WHOAMI').catch(() => credentials?.[0] ?? 'default');
    return {
      user,
      isLoggedIn,
      needsLogin: false,
      mayWrite: config.values['http-write'],
      mode,
      version: RESPD_VERSION,
      redisVersion: REDIS_VERSION,
    };
  } catch (error) {
    if (error instanceof CommandError && error.code === 'NOAUTH') {
      return { user: null, isLoggedIn: false, needsLogin: true };
    }
    throw error;
  }
}

function withHeaders(error: unknown, headers: Record<string, string>): HttpError {
  const { status, message, headers: own } = asHttpError(error);
  return new HttpError(status, message, { ...own, ...headers });
}
