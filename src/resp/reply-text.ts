/** Formats replies as text: in redis-cli's human-readable layout, raw for shells, or as JSON. */
import { isUtf8 } from 'node:buffer';
import { quoteBytes } from '../text/quote.js';
import type { TypedReply } from './reply-tagger.js';

/** Control and format characters, which a terminal would interpret or hide. */
const UNSEEN = /(?![\n\t])[\p{Cc}\p{Cf}]/gu;
/** Commands that reply with a text report, which RESP2 does not distinguish from a value. */
const REPORTS =
  /^(info|lolwut|(cluster (info|nodes)|client (info|list)|(latency|memory) doctor|latency graph))( |$)/i;

/** @param request the request that produced the reply */
export function readableReply(reply: TypedReply, request: readonly Uint8Array[] = []): string {
  const name = request.slice(0, 2).map((word) => Buffer.from(word).toString());
  const isReport = reply.type === 'string' && REPORTS.test(name.join(' '));
  return isReport ? harmless(reply.bytes) : readable(reply);
}

function readable(reply: TypedReply): string {
  if ('items' in reply) return numbered(reply.type, reply.items.map(readable));
  switch (reply.type) {
    case 'null':
      return '(nil)';
    case 'string':
      return quoted(reply.bytes);
    case 'status':
    case 'verbatim':
      return harmless(reply.bytes);
    case 'boolean':
      return `(${String(reply.bytes) === 't'})`;
    default:
      return `(${reply.type}) ${harmless(reply.bytes)}`;
  }
}

function numbered(type: string, items: readonly string[]): string {
  if (items.length === 0) return `(empty ${type})`;
  const rows =
    type === 'map'
      ? pairs(items).map(([key, value]) => `${key} =>${value.includes('\n') ? '\n' : ' '}${value}`)
      : items;
  const mark = type === 'map' ? '#' : type === 'set' ? '~' : ')';
  const width = String(rows.length).length;
  const newLine = `\n${' '.repeat(width + 2)}`;
  return rows
    .map((row, i) => `${String(i + 1).padStart(width)}${mark} ${row.replaceAll('\n', newLine)}`)
    .join('\n');
}

/** Quotes a string as it could be typed. Printable non-ASCII characters are not escaped. */
function quoted(bytes: Buffer): string {
  if (!isUtf8(bytes)) return quoteBytes(bytes);
  return `"${String(bytes).replace(/["\\\p{Cc}\p{Cf}]/gu, escaped)}"`;
}

function harmless(bytes: Buffer): string {
  return String(bytes).replaceAll('\r\n', '\n').trimEnd().replace(UNSEEN, escaped);
}

function escaped(character: string): string {
  return quoteBytes(Buffer.from(character)).slice(1, -1);
}

/** Flattens a reply to its raw values, without types, for printing one per line. */
export function rawValues(reply: TypedReply): Buffer[] {
  if ('items' in reply) return reply.items.flatMap(rawValues);
  return [reply.type === 'null' ? Buffer.alloc(0) : reply.bytes];
}

/**
 * Formats a reply as JSON. Numbers keep all their digits.
 * @param encoding the encoding of strings; the status OK is never encoded
 */
export function jsonReply(reply: TypedReply, encoding: 'utf8' | 'base64' = 'utf8'): string {
  if (reply.type === 'null') return 'null';
  if ('items' in reply) {
    const items = reply.items.map((item) => jsonReply(item, encoding));
    if (reply.type !== 'map') return `[${items}]`;
    const name = (key: string) => (key.startsWith('"') ? key : JSON.stringify(key));
    return `{${pairs(items).map(([key, value]) => `${name(key)}:${value}`)}}`;
  }
  const { bytes, type } = reply;
  if (type === 'string' || type === 'verbatim') return JSON.stringify(bytes.toString(encoding));
  const text = String(bytes);
  if (type === 'error') return JSON.stringify({ error: text });
  if (type === 'status') return JSON.stringify(text === 'OK' ? text : bytes.toString(encoding));
  if (type === 'boolean') return String(text === 't');
  // JSON cannot represent inf and nan, so they become strings.
  return /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i.test(text) ? text : JSON.stringify(text);
}

/** Groups alternating keys and values into pairs. */
export function pairs<T>(flat: readonly T[]): [T, T][] {
  return Array.from({ length: flat.length >> 1 }, (_, i) => [flat[2 * i]!, flat[2 * i + 1]!]);
}
