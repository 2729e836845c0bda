/**
 * The keywords and parsers that time series commands and directives share. Do not reorder the lists: a keyword's
 * position, counted from 1, is its number in RDB files.
 */
import { INT64_MAX, narrow } from '../../../text/int64.js';

export const DUPLICATE_POLICIES = ['block', 'last', 'first', 'min', 'max', 'sum'] as const;
export type DuplicatePolicy = (typeof DUPLICATE_POLICIES)[number];

export const ENCODINGS = ['uncompressed', 'compressed'] as const;
export type Encoding = (typeof ENCODINGS)[number];

export const AGGREGATORS = [
  'min',
  'max',
  'sum',
  'avg',
  'count',
  'first',
  'last',
  'range',
  'std.p',
  'std.s',
  'var.p',
  'var.s',
  'twa',
  'countnan',
  'countall',
] as const;
export type Aggregator = (typeof AGGREGATORS)[number];

export const CHUNK_BYTES = { min: 48, max: 1_048_576 };

export function wordIn<Word extends string>(
  words: readonly Word[],
  text: string,
): Word | undefined {
  const small = text.toLowerCase();
  return words.find((word) => word === small);
}

export interface Compaction {
  readonly aggregator: Aggregator;
  readonly bucketMs: number | bigint;
  readonly retentionMs: number | bigint;
  readonly alignMs: number | bigint;
}

const UNIT_MS: Readonly<Record<string, number>> = {
  m: 1,
  s: 1000,
  M: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** Parses compaction rules such as `avg:1M:1d;max:1h:0m:5m`. Returns undefined if they are malformed. */
export function parseCompactions(text: string): Compaction[] | undefined {
  const compactions: Compaction[] = [];
  for (const part of text.split(';').filter(Boolean)) {
    const [name = '', ...spans] = part.split(':');
    const aggregator = wordIn(AGGREGATORS, name);
    const times = spans.map(parseSpan);
    const [bucketMs, retentionMs, alignMs = 0] = times;
    if (times.length > 3 || times.includes(undefined)) return undefined;
    if (aggregator === undefined || !bucketMs || retentionMs === undefined) return undefined;
    compactions.push({ aggregator, bucketMs, retentionMs, alignMs });
  }
  return compactions;
}

/** @returns undefined if the duration is malformed or above 2^63 - 1 */
function parseSpan(text: string): number | bigint | undefined {
  if (text === '0') return 0;
  const [, digits, unit = 'm'] = /^0*(\d{1,19})([mshd])$/i.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const span = BigInt(digits) * BigInt(UNIT_MS[unit] ?? UNIT_MS[unit.toLowerCase()]!);
  return span > INT64_MAX ? undefined : narrow(span);
}
