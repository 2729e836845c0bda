/** Validates the parameters of the value endpoints. Each function throws HttpError with status 400. */
import type { KeyRequest, Shown } from '../../contract/common.js';
import type { Unchecked } from '../../http.js';
import { HttpError } from '../../http.js';
import type { Query } from '../endpoint.js';

/** About 3,000 years. EXPIRE accepts any TTL up to this, so it cannot fail within a transaction. */
const TTL_MAX_SECONDS = 1e11;
const SCORE = /^[-+]?(inf|(\d+\.?\d*|\.\d+)(e[-+]?\d+)?)$/i;

/** The inverse of `shown`: a string is UTF-8, and `{ hex }` is any bytes. */
export function bytesOf(value: unknown, label: string): Buffer {
  if (typeof value === 'string') {
    if (/\p{Surrogate}/u.test(value)) throw invalid(`The ${label} is not valid Unicode.`);
    return Buffer.from(value);
  }
  const hex = fieldsOf<Exclude<Shown, string>>(value, label)['hex'];
  if (typeof hex !== 'string' || hex.length % 2 !== 0 || /[^\da-f]/i.test(hex))
    throw invalid(`The ${label} must be pairs of hex digits.`);
  return Buffer.from(hex, 'hex');
}

/** The bytes of an action's `key`, which is in base64url. */
export function keyIn(body: Unchecked<KeyRequest>): Buffer {
  if (typeof body['key'] !== 'string') throw invalid('The key is missing.');
  return Buffer.from(body['key'], 'base64url');
}

export function fieldsOf<T>(value: unknown, label: string): Unchecked<T> {
  if (typeof value !== 'object' || value === null) throw invalid(`The ${label} is missing.`);
  return value as Unchecked<T>;
}

/** A query parameter that holds JSON. */
export function jsonParameter<Name extends string>(
  query: Query<Name>,
  name: NoInfer<Name>,
): unknown {
  try {
    return JSON.parse(query.get(name) ?? '');
  } catch {
    throw invalid(`The parameter ${name} must be JSON.`);
  }
}

export function indexOf(value: unknown, label: string): number {
  if (!/^\d{1,15}$/.test(String(value))) throw invalid(`The ${label} must be a whole number.`);
  return Number(value);
}

export function ttlSecondsOf(value: unknown): number {
  const seconds = indexOf(value, 'TTL');
  if (seconds < 1 || seconds > TTL_MAX_SECONDS)
    throw invalid(`The TTL must be between 1 and ${TTL_MAX_SECONDS} seconds.`);
  return seconds;
}

/** A score that ZADD accepts, so that it cannot fail within a transaction. */
export function scoreOf(value: unknown): string {
  const text = String(value).trim();
  if (SCORE.test(text) && /inf/i.test(text)) return text;
  if (SCORE.test(text) && Number.isFinite(Number(text))) return String(Number(text));
  throw invalid('The score must be a number, inf or -inf.');
}

/** The entry of a table that a request names. */
export function choose<T>(table: Readonly<Record<string, T>>, name: unknown, label: string): T {
  if (!Object.hasOwn(table, String(name)))
    throw invalid(`The ${label} must be one of: ${Object.keys(table).join(', ')}.`);
  return table[String(name)]!;
}

export function invalid(message: string): HttpError {
  return new HttpError(400, message);
}
