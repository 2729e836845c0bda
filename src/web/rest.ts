/**
 * The REST API: commands over HTTP, compatible with clients such as `@upstash/redis`. A request
 * that presents `http-token` runs as the ACL user `http-token-user`.
 *
 *     POST /             ["SET", "k", "v"]          {"result": "OK"}, or 400 and {"error": "…"}
 *     POST /pipeline     [["INCR", "n"], …]         one such object per command
 *     POST /multi-exec   the same, as a transaction
 *     GET  /set/k/v      the arguments are the path segments, then a POST's body, then the query
 *     POST /subscribe/c  an event stream, as are /psubscribe and /monitor (event-stream.ts)
 *
 * Source: https://upstash.com/docs/redis/features/restapi
 */

import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server } from '../app/server.js';
import type { TypedReply } from '../resp/reply-tagger.js';
import { jsonReply } from '../resp/reply-text.js';
import type { User } from '../server/acl/user.js';
import { ClientFlag } from '../server/api/client.js';
import { toLatin1 } from '../server/config/config-text.js';
import { isStreamed, streamEvents } from './event-stream.js';
import { HttpError, JSON_TYPE, readBody, send, type Target } from './http.js';
import { parseCommands } from './json-body.js';
import { COMMANDS_MAX_BYTES, OneRequest, type Word } from './one-request.js';
import { expectRoomForText } from './reply-room.js';

const TOKEN_PARAMETER = '_token';
const METHODS = ['GET', 'HEAD', 'POST', 'PUT'];
const LIST_PATHS = ['/pipeline', '/multi-exec'];
/** Up to this length, a string takes less of the heap than a Buffer. */
const SHORT_WORD_MAX = 64;

/**
 * Whether a request is for the REST API. A bearer token is ignored unless `http-token` is set,
 * because a proxy in front of the web UI may add its own.
 */
export function isRest({ config }: Server, request: IncomingMessage, url: Target): boolean {
  if (request.method === 'POST' && ['/', ...LIST_PATHS].includes(url.pathname)) return true;
  return Boolean(config.values['http-token']) && tokenOf(request, url) !== undefined;
}

export async function answerRest(
  server: Server,
  response: ServerResponse,
  url: Target,
): Promise<void> {
  const { req: request } = response;
  if (!METHODS.includes(request.method!))
    throw new HttpError(405, 'ERR unknown method', { Allow: METHODS.join(', ') });
  if ((request.headers['upstash-response-format'] ?? 'json') !== 'json') {
    throw new HttpError(400, 'ERR only JSON replies are supported over HTTP');
  }
  const user = userOf(server, tokenOf(request, url));
  const connection = new OneRequest(server, response, user, ClientFlag.Rest);
  if (isStreamed(url.pathname) && request.method !== 'HEAD') {
    // The body is no argument here: @upstash/redis sends `[]`.
    request.resume();
    return streamEvents(connection, response, wordsOfPath(url.pathname));
  }
  const body = await readBody(request, COMMANDS_MAX_BYTES);
  const encoding = request.headers['upstash-encoding'] === 'base64' ? 'base64' : 'utf8';
  const outcome = (reply: TypedReply) =>
    reply.type === 'error' ? jsonReply(reply) : `{"result":${jsonReply(reply, encoding)}}`;
  if (LIST_PATHS.includes(url.pathname)) {
    const commands = listOf(parseCommands(response, body)).map(wordsOf);
    const replies = await (url.pathname === '/pipeline' ? pipeline : transaction)(
      connection,
      commands,
    );
    expectRoomForText(replies);
    return send(response, 200, JSON_TYPE, `[${replies.map(outcome)}]`);
  }
  const reply = await connection.run(
    url.pathname === '/' ? wordsOf(parseCommands(response, body)) : wordsOfUrl(url, body),
  );
  expectRoomForText([reply]);
  send(response, reply.type === 'error' ? 400 : 200, JSON_TYPE, outcome(reply));
}

function tokenOf({ headers }: IncomingMessage, { searchParams }: Target): string | undefined {
  return (
    /^bearer +(.*)/i.exec(headers.authorization ?? '')?.[1] ??
    searchParams.get(TOKEN_PARAMETER) ??
    undefined
  );
}

/** Authenticates a token. @throws HttpError */
function userOf({ acl, config, stats }: Server, given = ''): User {
  const { 'http-token': token, 'http-token-user': name } = config.values;
  if (!token) throw new HttpError(401, 'NOAUTH commands over HTTP are disabled: set http-token');
  const digest = (text: string) => createHash('sha256').update(text).digest();
  if (!timingSafeEqual(digest(given), digest(token))) {
    stats.authFailures++;
    throw new HttpError(401, 'WRONGPASS the token is missing or wrong');
  }
  const user = acl.user(toLatin1(name));
  if (!user?.isOn)
    throw new HttpError(401, 'WRONGPASS the user in http-token-user is missing or disabled');
  return user;
}

function pipeline(
  connection: OneRequest,
  commands: readonly Word[][],
): Promise<readonly TypedReply[]> {
  return Promise.all(commands.map((words) => connection.run(words)));
}

/** @throws HttpError or CommandError, in which case no command has run */
async function transaction(
  connection: OneRequest,
  commands: readonly Word[][],
): Promise<readonly TypedReply[]> {
  const { link } = connection;
  await link.command('MULTI');
  const queued = await pipeline(connection, commands);
  const reply = queued.find(({ type }) => type === 'error') ?? (await link.request(['EXEC']));
  if ('items' in reply) return reply.items;
  throw new HttpError(400, 'bytes' in reply ? String(reply.bytes) : 'EXECABORT');
}

// ---- parsing a request into arguments

function listOf(value: unknown): unknown[] {
  if (Array.isArray(value) && value.length > 0) return value;
  throw new HttpError(400, 'ERR a command, or a list of commands, must be a non-empty array');
}

function wordsOf(command: unknown): Word[] {
  return listOf(command).map((word) => {
    if (typeof word === 'string' && word.length > SHORT_WORD_MAX) return Buffer.from(word);
    if (typeof word !== 'object') return String(word);
    throw new HttpError(400, 'ERR command arguments must be strings, numbers or booleans');
  });
}

function wordsOfUrl({ pathname, searchParams }: Target, body: Buffer): Buffer[] {
  const query = [...searchParams].filter(([name]) => name !== TOKEN_PARAMETER).flat();
  return [
    ...wordsOfPath(pathname),
    ...(body.length > 0 ? [body] : []),
    ...query.filter((word) => word !== '').map((word) => Buffer.from(word)),
  ];
}

function wordsOfPath(pathname: string): Buffer[] {
  const byte = (_: string, hex: string) => String.fromCharCode(Number.parseInt(hex, 16));
  const segments = pathname.replace(/^\/|\/$/g, '').split('/');
  return segments.map((word) => Buffer.from(word.replace(/%([\da-f]{2})/gi, byte), 'latin1'));
}
