/**
 * Parses the JSON bodies of requests, if the heap has room for what they expand to.
 *
 * Two bytes of a body can become hundreds on the heap: a parsed value, an argument, a promise and a
 * reply. V8 aborts the process when the heap is full, so the values are counted first.
 * Their room stays reserved until the response ends, because the replies come later.
 */
import { isAscii } from 'node:buffer';
import type { ServerResponse } from 'node:http';
import { finished } from 'node:stream';
import { processHeap } from '../platform/heap-gauge.js';
import { HeapRoom, UNCHECKED_BYTES, whenFits } from '../platform/heap-room.js';
import { HttpError, readBody, type Unchecked } from './http.js';

/** The measured peak for an argument with a short reply, and what a command adds to that. */
const REST_VALUE_BYTES = 220;
const CONTAINER_BYTES = 350;
/** The web UI also keeps each argument as a Buffer, and formats its reply. */
export const UI_VALUE_BYTES = 440;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?/.source;

/** @throws HttpError if the body is too large or is not a JSON object */
export async function readJson<T>(
  response: ServerResponse,
  maxBytes: number,
): Promise<Unchecked<T>> {
  const body = await readBody(response.req, maxBytes);
  reserveRoom(response, body, UI_VALUE_BYTES);
  try {
    const value: unknown = JSON.parse(String(body));
    if (typeof value === 'object' && value !== null) return value as Unchecked<T>;
  } catch {
    // Reported below.
  }
  throw new HttpError(400, 'The request body must be a JSON object.');
}

/** Numbers become strings as written: JSON.parse would change 1.10 and 64-bit integers. */
export function parseCommands(response: ServerResponse, body: Buffer): unknown {
  reserveRoom(response, body, REST_VALUE_BYTES);
  try {
    return JSON.parse(withQuotedNumbers(String(body)));
  } catch {
    throw new HttpError(400, 'ERR the request body is not valid JSON');
  }
}

/** @throws HttpError 413 if the heap cannot take `bytes`, or 503 beside other large requests */
export function expectRoom(bytes: number): void {
  const when = whenFits(bytes);
  if (when === 'now') return;
  if (when === 'later')
    throw new HttpError(503, 'Other large requests are using the heap.', { 'Retry-After': '1' });
  throw new HttpError(413, "The request is too large for the server's free heap. Split it up.");
}

function reserveRoom(response: ServerResponse, body: Buffer, valueBytes: number): void {
  if (body.length * CONTAINER_BYTES <= UNCHECKED_BYTES) return;
  // Node.js keeps a long latin1 string outside the heap.
  const bytes = expandedBytes(body.toString('latin1'), valueBytes);
  // The text and its parsed strings are needed only briefly. Beyond ASCII they may be UTF-16.
  expectRoom(bytes + (isAscii(body) ? 2 : 4) * body.length);
  const reserved = new HeapRoom();
  reserved.add(bytes);
  finished(response, () => reserved.release());
}

/** Stops counting at the size of the heap. The text need not be valid JSON. */
function expandedBytes(json: string, valueBytes: number): number {
  const tokens = new RegExp(`["[{]|true|false|null|${NUMBER}`, 'gi');
  let bytes = 0;
  while (bytes < processHeap.limitBytes && tokens.test(json)) {
    const last = json[tokens.lastIndex - 1];
    bytes += last === '[' || last === '{' ? CONTAINER_BYTES : valueBytes;
    if (last === '"') tokens.lastIndex = endOfString(json, tokens.lastIndex);
  }
  return bytes;
}

function withQuotedNumbers(json: string): string {
  const tokens = new RegExp(`"|${NUMBER}`, 'gi');
  let quoted = '';
  let copied = 0;
  for (let token = tokens.exec(json); token !== null; token = tokens.exec(json)) {
    if (token[0] === '"') {
      tokens.lastIndex = endOfString(json, tokens.lastIndex);
    } else {
      quoted += `${json.slice(copied, token.index)}"${token[0]}"`;
      copied = tokens.lastIndex;
    }
  }
  return quoted + json.slice(copied);
}

/** The index after the quote that closes the JSON string whose content starts at `from`. */
function endOfString(json: string, from: number): number {
  let at = from;
  while (at < json.length && json[at] !== '"') at += json[at] === '\\' ? 2 : 1;
  return at + 1;
}
