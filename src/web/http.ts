/** HTTP helpers: responses with security headers, request bodies, and origin checks. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { type URL, URLSearchParams } from 'node:url';
import { CommandError } from '../server/network/link.js';
import { TransferError } from '../transfer/peer.js';

/** Thrown to send an error response. */
export class HttpError extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly headers: Record<string, string> = {},
  ) {
    super(message);
    this.name = 'HttpError';
  }
}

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

export function asHttpError(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof TransferError) return new HttpError(400, error.message);
  if (error instanceof CommandError) {
    return new HttpError(STATUS_OF_CODE[error.code] ?? 400, error.message);
  }
  return new HttpError(500, 'Internal error: see the server log.');
}

/** The CSP allows only the web UI's own files, and forbids framing by other sites. */
const SECURITY_HEADERS = {
  'Content-Security-Policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
    "connect-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Resource-Policy': 'same-origin',
} as const;

export const JSON_TYPE = 'application/json; charset=utf-8';

export function send(
  response: ServerResponse,
  status: number,
  contentType: string,
  body: string | Buffer,
  headers: Record<string, string> = {},
): void {
  response.writeHead(status, {
    ...SECURITY_HEADERS,
    'Content-Type': contentType,
    'Content-Length': Buffer.byteLength(body),
    'Cache-Control': 'no-store',
    ...headers,
  });
  response.end(response.req.method === 'HEAD' ? undefined : body);
}

/** Sends the headers of a response whose length is not known. */
export function beginStream(response: ServerResponse, contentType: string): void {
  response.writeHead(200, {
    ...SECURITY_HEADERS,
    'Content-Type': contentType,
    'Cache-Control': 'no-store',
    // Keeps nginx from buffering the response.
    'X-Accel-Buffering': 'no',
  });
}

export function sendJson(
  response: ServerResponse,
  status: number,
  value: unknown,
  headers: Record<string, string> = {},
): void {
  send(response, status, JSON_TYPE, JSON.stringify(value), headers);
}

export type Target = Pick<URL, 'pathname' | 'searchParams'>;

/** The path as it was sent, and the query. `URL` would resolve segments such as `%2E%2E`. */
export function targetOf({ url = '/' }: IncomingMessage): Target {
  const [, path, query] = /^(?:https?:\/\/[^/?]*)?([^?#]*)([^#]*)/i.exec(url)!;
  return { pathname: path || '/', searchParams: new URLSearchParams(query) };
}

/** @throws HttpError if the body is longer than `maxBytes` */
export async function readBody(request: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request) {
    bytes += (chunk as Buffer).length;
    if (bytes > maxBytes)
      throw new HttpError(413, `The request is larger than the limit of ${maxBytes} bytes.`);
    chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks);
}

/** The field names of a type, or of any member of a union. */
type FieldName<T> = T extends unknown ? keyof T : never;

/** A `T` from a client, before validation: the names of its fields are known, but not their values. */
export type Unchecked<T> = Readonly<Record<FieldName<T>, unknown>>;

/**
 * The defence against DNS rebinding: whether the Host header is a name that an attacker cannot
 * point at this machine. Without the check, another site could reach a local server under its own
 * domain name.
 * @param others additional trusted host names, separated by spaces (`http-hosts`)
 */
export function isTrustedHost(hostHeader: string | undefined, others: string): boolean {
  if (hostHeader === undefined) return true;
  const name = hostHeader
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .toLowerCase();
  const known = ['localhost', hostname(), ...others.split(/\s+/)];
  return isIP(name) !== 0 || known.some((one) => one.toLowerCase() === name);
}

/** The CSRF check: whether Sec-Fetch-Site marks the request as cross-origin. */
export function isCrossOrigin(request: IncomingMessage): boolean {
  const site = request.headers['sec-fetch-site'];
  return site !== undefined && site !== 'same-origin' && site !== 'none';
}

/** The user name and password of HTTP Basic authentication. */
export function basicCredentials(request: IncomingMessage): [string, string] | undefined {
  const [scheme, encoded] = (request.headers.authorization ?? '').split(' ');
  if (scheme?.toLowerCase() !== 'basic' || encoded === undefined) return undefined;
  const text = Buffer.from(encoded, 'base64').toString();
  const colon = text.indexOf(':');
  return colon < 0 ? undefined : [text.slice(0, colon), text.slice(colon + 1)];
}
