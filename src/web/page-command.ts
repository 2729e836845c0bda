/** `/api/command`: runs a console line or a key edit from the web UI, if `http-write` allows it. */
import type { ServerResponse } from 'node:http';
import type { Server } from '../app/server.js';
import { readableReply } from '../resp/reply-text.js';
import { ClientGate } from '../server/api/client.js';
import { splitArgs } from '../text/quote.js';
import { HttpError, readJson, sendJson } from './http.js';
import { COMMANDS_MAX_BYTES, OneRequest } from './one-request.js';
import type { Session } from './sessions.js';

/** Replies are truncated to this many characters. */
const SHOWN_MAX = 100_000;

export async function runPageCommand(
  server: Server,
  response: ServerResponse,
  session: Session | undefined,
): Promise<void> {
  if (!server.config.values['http-write'])
    throw new HttpError(403, 'This page reads only: http-write is no.');
  // CSRF defence: another origin cannot send this content type without a CORS preflight. SameSite
  // cookies are not enough, because they ignore the port.
  if (response.req.headers['content-type'] !== 'application/json')
    throw new HttpError(415, 'Send application/json.');
  const client = session?.client;
  if (client === undefined || (client.gate & ClientGate.NeedsAuth) !== 0)
    throw new HttpError(401, 'Log in first.');
  const connection = new OneRequest(server, response, client.user);
  const { db = 0, ...command } = await readJson(response.req, COMMANDS_MAX_BYTES);
  const words = wordsOf(command);
  if (Number(db) !== 0) await connection.link.command('SELECT', String(db));
  const reply = await connection.run(words);
  const whole = readableReply(reply, words);
  const text =
    whole.length > SHOWN_MAX
      ? `${whole.slice(0, SHOWN_MAX)}\n… (${whole.length} characters)`
      : whole;
  sendJson(response, 200, { text, isError: reply.type === 'error' });
}

/**
 * The command's arguments, from `{ line }` or from `{ words }`: strings and `{ key: base64url }`.
 */
function wordsOf({ line, words }: Record<string, unknown>): Buffer[] {
  const all = Array.isArray(words)
    ? words.map((word) =>
        typeof word?.key === 'string'
          ? Buffer.from(word.key, 'base64url')
          : Buffer.from(String(word)),
      )
    : splitArgs(Buffer.from(String(line ?? '')))?.map((word) => Buffer.from(word));
  if (all === undefined) throw new HttpError(400, 'A quote is not closed, or no blank follows it.');
  if (all.length === 0) throw new HttpError(400, 'There is no command.');
  return all;
}
