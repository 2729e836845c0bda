/** Runs a console line or a key edit, and gives hints for a line that is being typed. */

import { readableReply } from '../../resp/reply-text.js';
import { countArgs, splitArgs } from '../../text/quote.js';
import type { ReplyOf } from '../contract/routes.js';
import type { CommandRequest, KeyWord } from '../contract/status.js';
import type { Unchecked } from '../http.js';
import { HttpError } from '../http.js';
import { expectRoom, UI_VALUE_BYTES } from '../json-body.js';
import { expectRoomForText } from '../reply-room.js';
import type { ActionRequest } from './endpoint.js';

/** Replies are truncated to this many characters. */
const SHOWN_MAX = 100_000;
/** A longer line gets no hint. */
const HINTED_MAX = 10_000;

export async function command({
  body,
  connections,
  refusal,
}: ActionRequest<'command'>): Promise<ReplyOf<'command'>> {
  const words = wordsOf(body);
  const refused = refusal(words);
  const reply =
    refused === undefined
      ? await connections.request(words)
      : ({ type: 'error', bytes: Buffer.from(refused) } as const);
  expectRoomForText([reply]);
  const whole = readableReply(reply, words);
  const text =
    whole.length > SHOWN_MAX
      ? `${whole.slice(0, SHOWN_MAX)}\n… (${whole.length} characters)`
      : whole;
  return { text, isError: reply.type === 'error' };
}

export async function commandHint({
  body,
}: ActionRequest<'command-hint'>): Promise<ReplyOf<'command-hint'>> {
  const line = body['line'];
  if (typeof line !== 'string') throw new HttpError(400, 'The line is missing.');
  if (line.length > HINTED_MAX) return { hint: '', begun: '', completions: [] };
  const { complete, hint } = await import('../../app/command-help.js');
  const [completions, begun] = complete(line);
  return { hint: hint(line), begun, completions };
}

/**
 * The command's arguments, from `{ line }` or from `{ words }`: strings and `{ key: base64url }`.
 */
function wordsOf({ line, words }: Unchecked<CommandRequest>): Buffer[] {
  const all = Array.isArray(words)
    ? words.map((word: Unchecked<KeyWord> | null) =>
        typeof word?.key === 'string'
          ? Buffer.from(word.key, 'base64url')
          : Buffer.from(String(word)),
      )
    : wordsOfLine(Buffer.from(String(line ?? '')));
  if (all === undefined) throw new HttpError(400, 'A quote is not closed, or no space follows it.');
  if (all.length === 0) throw new HttpError(400, 'There is no command.');
  return all;
}

function wordsOfLine(line: Buffer): Buffer[] | undefined {
  expectRoom(UI_VALUE_BYTES * countArgs(line));
  return splitArgs(line)?.map((word) => Buffer.from(word));
}
