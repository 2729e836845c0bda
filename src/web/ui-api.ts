/**
 * Answers the web UI's requests below `/api/`: login, logout, export, import, and the routes of
 * api/routes.ts and live/routes.ts.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { URLSearchParams } from 'node:url';
import type { Server } from '../app/server.js';
import { dateNow, setTimeout } from '../platform/timers.js';
import { REDIS_VERSION, RESPD_VERSION } from '../platform/version.js';
import { CommandError } from '../server/network/link.js';
import { ACTIONS, ENDPOINTS, SENTINEL_ENDPOINTS, STATUS_ENDPOINTS } from './api/routes.js';
import type { DatabaseRequest } from './contract/common.js';
import type { ActionRoute, RequestOf } from './contract/routes.js';
import type { SessionReply } from './contract/status.js';
import type { History } from './history.js';
import { asHttpError, HttpError, send, sendJson } from './http.js';
import { readJson } from './json-body.js';
import { startLiveStream } from './live/live-stream.js';
import { STREAMS } from './live/routes.js';
import { COMMANDS_MAX_BYTES } from './one-request.js';
import { type Session, Sessions } from './sessions.js';
import { connectAsUser, expectAuthorized, expectType, expectWritable } from './user-request.js';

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
    const session = this.sessions.find(request);
    if (name === 'export')
      return (await import('./api/export.js')).sendExport(this.server, response, session);
    if (name === 'check-import')
      return (await import('./api/import.js')).checkImport(this.server, response, session);
    if (name === 'import')
      return (await import('./api/import.js')).runImport(this.server, response, session, query);
    if (isRoute(ACTIONS, name)) return runAction(this.server, response, session, name);
    if (isRoute(STREAMS, name)) return startLiveStream(this.server, response, session, name);
    throw new HttpError(404, 'This path does not accept POST.');
  }

  private async callApi(
    name: string,
    query: URLSearchParams,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const endpoint = isRoute(ENDPOINTS, name) ? ENDPOINTS[name] : undefined;
    if (endpoint === undefined && name !== 'session') throw new HttpError(404, 'No such endpoint.');
    if (this.server.mode === 'sentinel' && endpoint && !Object.hasOwn(SENTINEL_ENDPOINTS, name)) {
      throw new HttpError(404, 'A Sentinel has no keys and no slow log.');
    }
    // Every page polls the doctor, also one that has been left open. That must not prolong a
    // session or delay its requests. Nor may it set the cookie, which a login may have just set.
    const isPoll = name === 'doctor';
    const known = this.sessions.find(request, { isUse: !isPoll });
    const session = known ?? this.sessions.begin(request);
    const headers: Record<string, string> = {};
    if (known === undefined && isPoll) response.once('close', () => this.sessions.end(session));
    else if (known === undefined) headers['Set-Cookie'] = Sessions.cookie(request, session.token);
    const { history } = this;
    const { connections, link } = session;
    const ask = endpoint ?? (() => describe(session, this.server));
    const task = async () => {
      if (endpoint !== undefined) await connections.expectAccess();
      if (endpoint && !isRoute(STATUS_ENDPOINTS, name)) expectService(this.server);
      if (!isPoll) await connections.select(query.get('db' satisfies keyof DatabaseRequest) ?? '0');
      const settings = this.server.config.values;
      const ownClients = this.sessions.count;
      const clockAheadMs = Math.max(0, this.server.clock.now() - dateNow());
      return ask({ link, connections, query, history, settings, ownClients, clockAheadMs });
    };
    const answer = await (isPoll ? task() : session.enqueue(task)).catch((error) => {
      throw withHeaders(error, headers);
    });
    if (Buffer.isBuffer(answer)) send(response, 200, 'application/octet-stream', answer, headers);
    else sendJson(response, 200, answer, headers);
  }

  private async login(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { user, password } = await readJson<RequestOf<'login'>>(response, LOGIN_MAX_BYTES);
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
      'Set-Cookie': Sessions.cookie(request, session.token),
    });
  }

  private logout(request: IncomingMessage, response: ServerResponse): void {
    const session = this.sessions.find(request);
    if (session !== undefined) this.sessions.end(session);
    sendJson(response, 200, {}, { 'Set-Cookie': Sessions.cookie(request, '') });
  }
}

function isRoute<Table extends object>(table: Table, name: string): name is string & keyof Table {
  return Object.hasOwn(table, name);
}

/** A command that waited for the group would delay the session's other requests, and then end it. */
function expectService({ replication }: Server): void {
  if (replication.member?.asMaster?.serves === false)
    throw new HttpError(503, 'The synchronous group does not serve. The overview says why.');
}

/** Runs an action of the JSON API, if `http-write` allows it. */
async function runAction<R extends ActionRoute>(
  server: Server,
  response: ServerResponse,
  session: Session | undefined,
  route: R,
): Promise<void> {
  expectWritable(server);
  expectType(response.req, 'application/json');
  const { connections, local } = connectAsUser(server, response, session);
  const body = await readJson<RequestOf<R> | DatabaseRequest>(response, COMMANDS_MAX_BYTES);
  // The session may have ended while the body arrived.
  expectAuthorized(session);
  if (route === 'command') {
    session.commands.add(connections);
    response.once('close', () => session.commands.delete(connections));
  }
  await connections.select(String(body['db'] ?? 0));
  const refusal = (words: readonly Buffer[]) => local.refusal(words);
  sendJson(response, 200, await ACTIONS[route]({ connections, body, refusal }));
}

/** `/api/session`: the session's user and the kind of server, or that a login is required. */
async function describe(
  { link, credentials }: Session,
  { config, mode }: Server,
): Promise<SessionReply> {
  const isLoggedIn = credentials !== undefined;
  try {
    await link.command('PING').catch((error) => {
      // A server in trouble refuses PING too, and the page must open to show why.
      if (!/^(NOPERM|MISCONF|MASTERDOWN|LOADING|BUSY)$/.test(error.code)) throw error;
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
