/**
 * What an endpoint of the web UI's JSON API receives. It sends commands as the session's user, so
 * each user sees only what their ACL rules allow.
 */
import type { Server } from '../../app/server.js';
import type { Link } from '../../server/network/link.js';
import type { Connections } from '../connections.js';
import type { ActionRoute, EndpointRoute, ReplyOf, RequestOf } from '../contract/routes.js';
import type { History } from '../history.js';
import type { Unchecked } from '../http.js';

/** A query string that gives access only to the parameters `Name`. */
export interface Query<Name> {
  readonly get: (name: Name) => string | null;
  readonly has: (name: Name) => boolean;
}

export interface ApiRequest<R extends EndpointRoute> {
  /** The connection to this server. */
  readonly link: Link;
  /** The connections to all nodes. The database of the `db` parameter is selected. */
  readonly connections: Connections;
  readonly query: Query<keyof RequestOf<R>>;
  readonly history: History;
  /** The number of the server's clients that are web UI sessions. */
  readonly ownClients: number;
  /** How far the server's clock is ahead of the system clock. Only tests move it. */
  readonly clockAheadMs: number;
  /** The directives that every user must know to interpret a result, even without CONFIG GET. */
  readonly settings: Pick<
    Server['config']['values'],
    'cluster-query-scope' | 'cluster-query-partial-results'
  >;
}

/** What a helper needs of any request for one key, with the further parameters `Name`. */
export interface KeyApiRequest<Name = never> {
  readonly connections: Connections;
  readonly query: Query<'key' | Name>;
}

/** Answers a GET request, and changes nothing. A Buffer is sent as it is, and anything else as JSON. */
export type Endpoint<R extends EndpointRoute> = (request: ApiRequest<R>) => Promise<ReplyOf<R>>;

export interface ActionRequest<R extends ActionRoute> {
  /** Connections that last for this request. The database of the body's `db` is selected. */
  readonly connections: Connections;
  readonly body: Unchecked<RequestOf<R>>;
  /** @returns the error if a command cannot run over HTTP */
  refusal(words: readonly Buffer[]): string | undefined;
}

/** Answers a POST request. It runs only with `http-write yes`. */
export type Action<R extends ActionRoute> = (request: ActionRequest<R>) => Promise<ReplyOf<R>>;

/** The handlers by route. ui-api.ts answers `session` itself. */
export type Endpoints = { readonly [R in Exclude<EndpointRoute, 'session'>]: Endpoint<R> };
export type Actions = { readonly [R in ActionRoute]: Action<R> };

/** The bytes of the `key` parameter, which is in base64url. */
export function keyOf(query: Query<'key'>): Buffer {
  return Buffer.from(query.get('key') ?? '', 'base64url');
}

export function cursorOf(query: Query<'cursor'>): string {
  return query.get('cursor') || '0';
}
