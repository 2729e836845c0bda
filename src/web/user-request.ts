/** Requests of the web UI that write or block, and therefore get connections of their own. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server } from '../app/server.js';
import type { Action } from './api/endpoint.js';
import { Connections } from './connections.js';
import { HttpError, readJson, sendJson } from './http.js';
import { COMMANDS_MAX_BYTES, OneRequest } from './one-request.js';
import type { Session } from './sessions.js';

export interface UserRequest {
  readonly local: OneRequest;
  readonly connections: Connections;
}

export function expectAuthorized(session: Session | undefined): asserts session is Session {
  if (!session?.isAuthorized) throw new HttpError(401, 'Log in first.');
}

/** Opens connections as the session's user, which close with the response. @throws HttpError */
export function connectAsUser(
  server: Server,
  response: ServerResponse,
  session: Session | undefined,
  flags = 0,
): UserRequest {
  expectAuthorized(session);
  const local = new OneRequest(server, response, session.client!.user, flags);
  const connections = new Connections(server, local, session.credentials);
  response.once('close', () => connections.close());
  return { local, connections };
}

/**
 * CSRF defence: another origin cannot send this content type without a CORS preflight. SameSite
 * cookies are not enough, because they ignore the port.
 */
export function expectJson({ headers }: IncomingMessage): void {
  if (headers['content-type'] !== 'application/json')
    throw new HttpError(415, 'Send application/json.');
}

/** Runs an action of the JSON API, if `http-write` allows it. */
export async function runAction(
  server: Server,
  response: ServerResponse,
  session: Session | undefined,
  action: Action,
): Promise<void> {
  if (!server.config.values['http-write'])
    throw new HttpError(403, 'The web UI is read-only: http-write is no.');
  expectJson(response.req);
  const { connections, local } = connectAsUser(server, response, session);
  const body = await readJson(response.req, COMMANDS_MAX_BYTES);
  // The session may have ended while the body arrived.
  expectAuthorized(session);
  await connections.select(String(body['db'] ?? 0));
  const refusal = (words: readonly Buffer[]) => local.refusal(words);
  sendJson(response, 200, await action({ connections, body, refusal }));
}
