/** Encoding directives: the size limits of compact encodings, and other settings of the data types. */

import { IDMP_DURATION_MAX_S, IDMP_SIZE_MAX } from '../../../keyspace/stream/idempotency.js';
import { INT_MAX, INT_MIN, LONG_MAX } from '../c-numbers.js';
import { integer, memory, oneOf, yesNo } from '../types/scalar.js';

const ELEMENTS = { min: 0, max: LONG_MAX };
const BYTES = { min: 0, max: LONG_MAX };

/** The servers whose JSON commands differ in meaning (modules/json/commands/dialects.ts). */
export const JSON_DIALECTS = ['respd', 'redis-8', 'redisjson-2', 'valkey'] as const;
export type JsonDialect = (typeof JSON_DIALECTS)[number];

export function isRedisDialect(dialect: JsonDialect): boolean {
  return dialect === 'redis-8' || dialect === 'redisjson-2';
}

export const encodingDirectives = {
  'hash-max-listpack-entries': integer(ELEMENTS, 512, {
    alias: 'hash-max-ziplist-entries',
    about: 'A hash with more fields than this is converted from a listpack to a hash table.',
  }),
  'hash-max-listpack-value': memory(BYTES, 64, {
    alias: 'hash-max-ziplist-value',
    about:
      'A hash is converted to a hash table if a field or value is longer than this many bytes.',
  }),
  'list-max-listpack-size': integer({ min: INT_MIN, max: INT_MAX }, -2, {
    alias: 'list-max-ziplist-size',
    about:
      'The maximum size of one quicklist node of a list. A positive value counts elements. -1 ' +
      'to -5 mean 4, 8, 16, 32 and 64 KiB.',
  }),
  'list-compress-depth': integer({ min: 0, max: INT_MAX }, 0, {
    about:
      'The number of quicklist nodes at each end of a list that stay uncompressed. 0 disables ' +
      'compression.',
  }),
  'set-max-intset-entries': integer(ELEMENTS, 512, {
    about:
      'A set of integers with more members than this is converted from an intset to a hash ' +
      'table.',
  }),
  'set-max-listpack-entries': integer(ELEMENTS, 128, {
    about:
      'Any other set with more members than this is converted from a listpack to a hash table.',
  }),
  'set-max-listpack-value': integer(ELEMENTS, 64, {
    about: 'A set is converted to a hash table if a member is longer than this many bytes.',
  }),
  'zset-max-listpack-entries': integer(ELEMENTS, 128, {
    alias: 'zset-max-ziplist-entries',
    about: 'A sorted set with more members than this is converted from a listpack to a skip list.',
  }),
  'zset-max-listpack-value': memory(BYTES, 64, {
    alias: 'zset-max-ziplist-value',
    about: 'A sorted set is converted to a skip list if a member is longer than this many bytes.',
  }),
  'hll-sparse-max-bytes': memory(BYTES, 3000, {
    about: 'A HyperLogLog larger than this is converted from the sparse to the dense encoding.',
  }),
  'stream-node-max-bytes': memory(BYTES, 4096, {
    about: 'The maximum size of one node of a stream. 0 means no limit.',
  }),
  'stream-node-max-entries': integer({ min: 0, max: LONG_MAX }, 100, {
    about: 'The maximum number of entries in one node of a stream. 0 means no limit.',
  }),
  'json-max-write-steps': integer({ min: 0, max: LONG_MAX }, 0, {
    about:
      'The maximum work of a JSON write whose path can match many values. One step visits one ' +
      'value. A write above the limit fails and changes nothing. 0 means no limit. See ' +
      'docs/json.md.',
  }),
  'json-auto-create-deep-paths': yesNo('no', {
    about: 'JSON writes create the objects that are missing along their path.',
    immutable: true,
    since: '8.12',
  }),
  'json-replay-dialect': oneOf(['auto', ...JSON_DIALECTS], 'auto', {
    about:
      'The server whose meaning the JSON commands from the AOF or the master have. With auto, the ' +
      'files or the full sync decide. See docs/json.md.',
  }),
  'stream-idmp-duration': integer({ min: 1, max: IDMP_DURATION_MAX_S }, 100, {
    about: 'Seconds for which XADD IDMP remembers a message, to detect duplicates.',
  }),
  'stream-idmp-maxsize': integer({ min: 1, max: IDMP_SIZE_MAX }, 100, {
    about: 'The number of recent messages per producer that XADD IDMP deduplicates against.',
  }),
  activerehashing: yesNo('yes', {
    about: 'Continues resizing hash tables in the background, not only during commands.',
  }),
};
