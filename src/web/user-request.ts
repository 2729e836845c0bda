/** Requests of the web UI that write or block, and therefore get connections of their own. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server } from '../app/server.js';
import { Connections } from './connections.js';
import { HttpError } from './http.js';
import { OneRequest } from './one-request.js';
import type { Session } from './sessions.js';

export interface UserRequest {
  readonly local: OneRequest;
  readonly connections: Connections;
}

export function expectAuthorized(session: Session | undefined): asserts session is Session {
  if (!session?.isAuthorized) throw new HttpError(401, 'Log in first.');
}

export function expectWritable({ config }: Server): void {
  if (!config.values['http-write'])
    throw new HttpError(403, 'The web UI is read-only: http-write is no.');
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
 * CSRF defence: another origin cannot send these content types without a CORS preflight. SameSite
 * cookies are not enough, because they ignore the port.
 */
export function expectType(
  { headers }: IncomingMessage,
  type: 'application/json' | 'application/octet-stream',
): void {
  if (headers['content-type'] !== type) throw new HttpError(415, `Send ${type}.`);
}
