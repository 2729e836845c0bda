/** What a new time series gets, unless its command says otherwise. */

import { integer, oneOf, text } from '../types/scalar.js';
import {
  CHUNK_BYTES,
  DUPLICATE_POLICIES,
  ENCODINGS,
  parseCompactions,
} from '../types/timeseries.js';

const ANY_TIME = { min: 0, max: Number.MAX_SAFE_INTEGER };

export const seriesDirectives = {
  'ts-retention-policy': integer(ANY_TIME, 0, {
    unit: 'milliseconds',
    about: 'How many milliseconds before its last sample a new series keeps. 0 keeps all.',
  }),
  'ts-duplicate-policy': oneOf(DUPLICATE_POLICIES, 'block', {
    about: 'What a new series does with a second sample for one timestamp.',
  }),
  'ts-encoding': oneOf(ENCODINGS, 'compressed', { about: 'How a new series stores its samples.' }),
  'ts-chunk-size-bytes': integer(CHUNK_BYTES, 4096, {
    about: 'The size of its chunks. It is rounded up to a multiple of 8.',
  }),
  'ts-ignore-max-time-diff': integer(ANY_TIME, 0, {
    unit: 'milliseconds',
    about:
      'With the policy "last", ignore a similar sample up to so many milliseconds after the last one.',
  }),
  'ts-ignore-max-val-diff': text(
    '0',
    { about: 'By how much the value of such a sample may differ.' },
    {
      check: (value) =>
        value !== '' && Number(value) >= 0 ? undefined : 'argument must be a number, 0 or more',
    },
  ),
  'ts-compaction-policy': text(
    '',
    {
      about:
        'Rules for each series that its first sample creates, such as avg:1M:1d;max:1h:0m. ' +
        'Each is aggregator:bucket:retention, and perhaps :alignment. Units: m (milliseconds), s, M, h, d.',
    },
    {
      check: (value) =>
        parseCompactions(value) ? undefined : 'argument must be rules like avg:1M:1d;max:1h:0m',
    },
  ),
  'ts-num-threads': integer({ min: 1, max: 16 }, 3, {
    about: 'Threads for queries over all nodes of a cluster.',
    inert: true,
    note: 'In respd each node answers for its own keys: without effect.',
  }),
};
