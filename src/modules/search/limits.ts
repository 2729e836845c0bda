/** All limits of search. docs/search.md lists them for users. */
import { ReplyError } from '../../resp/reply-error.js';

export const LIMITS = {
  indexes: 10_000,
  fields: 1024,
  dimensions: 32_768,
  'values in a document': 100_000,
  'points in a shape': 1000,
  'bytes in a query': 256 * 1024,
  'parts in a query': 4096,
  'steps to test a document': 500_000,
  'levels of nesting': 128,
  'bytes in a pattern': 256,
  'parts in an expression': 1024,
  arguments: 32_768,
  'steps in a pipeline': 256,
  'bytes in a computed text': 1024 * 1024,
  'bytes in a result': 256 * 1024 * 1024,
  'bytes in a suggestion': 1024,
} as const;

/** @throws ReplyError that names the limit */
export function checkLimit(what: keyof typeof LIMITS, count: number): void {
  if (count > LIMITS[what]) throw new ReplyError(`Too many ${what}: the limit is ${LIMITS[what]}`);
}
