/** Time series directives: the defaults for a new series. */

import { INT64_MAX } from '../../../text/int64.js';
import { exactInteger, integer, oneOf, text } from '../types/scalar.js';
import {
  CHUNK_BYTES,
  DUPLICATE_POLICIES,
  ENCODINGS,
  parseCompactions,
} from '../types/timeseries.js';

const ANY_TIME = { min: 0, max: INT64_MAX };

export const seriesDirectives = {
  'ts-retention-policy': exactInteger(ANY_TIME, 0, {
    unit: 'milliseconds',
    about:
      'The default RETENTION of a new series, in milliseconds before its latest sample. 0 ' +
      'keeps all samples.',
  }),
  'ts-duplicate-policy': oneOf(DUPLICATE_POLICIES, 'block', {
    about:
      'The default DUPLICATE_POLICY of a new series, for two samples with the same timestamp: ' +
      'block, last, first, min, max or sum.',
  }),
  'ts-encoding': oneOf(ENCODINGS, 'compressed', {
    about: 'The default ENCODING of a new series: compressed or uncompressed.',
  }),
  'ts-chunk-size-bytes': integer(CHUNK_BYTES, 4096, {
    about: 'The default CHUNK_SIZE of a new series. It is rounded up to a multiple of 8.',
  }),
  'ts-ignore-max-time-diff': exactInteger(ANY_TIME, 0, {
    unit: 'milliseconds',
    about:
      'With the duplicate policy last, a sample is ignored if it is at most this many ' +
      'milliseconds after the latest sample, and its value is within ts-ignore-max-val-diff.',
  }),
  'ts-ignore-max-val-diff': text(
    '0',
    {
      about:
        'The maximum difference in value for a sample to be ignored; see ts-ignore-max-time-diff.',
    },
    {
      check: (value) =>
        value !== '' && Number(value) >= 0 ? undefined : 'argument must be a number, 0 or more',
    },
  ),
  'ts-compaction-policy': text(
    '',
    {
      about:
        'The compaction rules for each series that is created implicitly by its first sample, ' +
        'such as avg:1M:1d;max:1h:0m. A rule is aggregator:bucket:retention, with an optional ' +
        ':alignment. The units are m (milliseconds), s, M (minutes), h and d.',
    },
    {
      check: (value) =>
        parseCompactions(value) ? undefined : 'argument must be rules like avg:1M:1d;max:1h:0m',
    },
  ),
  'ts-num-threads': integer({ min: 1, max: 16 }, 3, {
    about: 'In Redis, the number of threads for queries across a cluster.',
    inert: true,
    note: 'No effect in respd, where each node answers only for its own keys.',
  }),
};
