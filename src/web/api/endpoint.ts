/**
 * What an endpoint of the web UI's JSON API receives. It sends commands as the session's user, so
 * each user sees only what their ACL rules allow.
 */
import type { URLSearchParams } from 'node:url';
import type { Server } from '../../app/server.js';
import type { Link } from '../../server/network/link.js';
import type { Connections } from '../connections.js';
import type { History } from '../history.js';

export interface ApiRequest {
  /** The connection to this server. */
  readonly link: Link;
  /** The connections to all nodes. The database of the `db` parameter is selected. */
  readonly connections: Connections;
  readonly query: URLSearchParams;
  readonly history: History;
  /** The number of the server's clients that are web UI sessions. */
  readonly ownClients: number;
  /** The directives that every user must know to interpret a result, even without CONFIG GET. */
  readonly settings: Pick<
    Server['config']['values'],
    'cluster-query-scope' | 'cluster-query-partial-results'
  >;
}

/** Answers a GET request, and changes nothing. A Buffer is sent as it is, and anything else as JSON. */
export type Endpoint = (request: ApiRequest) => Promise<unknown>;

export interface ActionRequest {
  /** Connections that last for this request. The database of the body's `db` is selected. */
  readonly connections: Connections;
  readonly body: Record<string, unknown>;
  /** @returns the error if a command cannot run over HTTP */
  refusal(words: readonly Buffer[]): string | undefined;
}

/** Answers a POST request. It runs only with `http-write yes`. */
export type Action = (request: ActionRequest) => Promise<unknown>;

/** The bytes of the `key` parameter, which is in base64url. */
export function keyOf(query: URLSearchParams): Buffer {
  return Buffer.from(query.get('key') ?? '', 'base64url');
}

export function cursorOf(query: URLSearchParams): string {
  return query.get('cursor') || '0';
}
