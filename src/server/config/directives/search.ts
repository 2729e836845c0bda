/** Search directives (FT.*). FT.CONFIG exposes them under different names. */
import { integer, oneOf, yesNo } from '../types/scalar.js';

const MAX = 2 ** 31;
const SCORERS = [
  'BM25STD',
  'BM25STD.NORM',
  'BM25STD.TANH',
  'BM25',
  'TFIDF',
  'TFIDF.DOCNORM',
  'DISMAX',
  'DOCSCORE',
  'HAMMING',
];

/** A directive that tunes the threads or the storage of RediSearch, and changes no result. */
const tuning = (fallback: number, what: string) =>
  integer({ min: 0, max: 2 ** 32 }, fallback, { inert: true, about: `In Redis, ${what}.` });
const ON_INDEXING = 'A change applies to the documents that are indexed after it.';

export const searchDirectives = {
  'search-timeout': integer({ min: 0, max: MAX }, 10_000, {
    unit: 'milliseconds',
    about: 'The time limit of a query, in milliseconds. 0 means no limit.',
    note: 'The default in Redis is 500. In respd, a long query does not block other clients.',
  }),
  'search-on-timeout': oneOf(['auto', 'return', 'fail'], 'fail', {
    about:
      'The result of a query that times out: return gives partial results, which only RESP3 ' +
      'marks with a warning, and fail gives an error. auto gives partial results with the ' +
      'warning in RESP3, and an error in RESP2.',
    note: 'Redis has no auto, and its default is return.',
  }),
  'search-default-scorer': oneOf(
    SCORERS,
    'BM25STD',
    { about: 'The scoring function of queries that have no SCORER option.' },
    Object.fromEntries(SCORERS.map((name) => [name.toLowerCase(), name])),
  ),
  'search-bm25std-tanh-factor': integer({ min: 1, max: 10_000 }, 4, {
    about: 'The scorer BM25STD.TANH divides the BM25 score by this number before it applies tanh.',
  }),
  'search-default-dialect': integer({ min: 1, max: 4 }, 1, {
    about: 'The dialect of queries that have no DIALECT option.',
  }),
  'search-min-prefix': integer({ min: 1, max: MAX }, 2, {
    about: 'The minimum length in bytes of a prefix query such as ab*.',
  }),
  'search-max-prefix-expansions': integer({ min: 0, max: MAX }, 0, {
    about:
      'The maximum number of terms that a prefix, wildcard pattern or fuzzy term expands to. ' +
      'A query misses the documents of further terms. 0 means no limit.',
    note: 'The default in Redis is 200.',
  }),
  'search-approximate-ranges': yesNo('no', {
    about:
      'Whether VECTOR_RANGE may search the graph of an HNSW field. That is faster than a scan ' +
      'for a small range, but can miss matches.',
    note: 'Redis does not have this directive, and always uses the graph.',
  }),
  'search-max-search-results': integer({ min: 0, max: MAX }, 1000000, {
    about: 'The maximum LIMIT of FT.SEARCH. No page extends beyond this many results.',
  }),
  'search-max-aggregate-results': integer({ min: 0, max: MAX }, MAX, {
    about: 'The maximum LIMIT of FT.AGGREGATE, and the maximum number of rows without a cursor.',
  }),
  'search-cursor-max-idle': integer({ min: 1, max: MAX }, 300_000, {
    unit: 'milliseconds',
    about: 'The default and the maximum of MAXIDLE: how long an unused cursor is kept.',
  }),
  'search-index-cursor-limit': integer({ min: 0, max: MAX }, 128, {
    about: 'The maximum number of open cursors per index.',
  }),
  'search-min-stem-len': integer({ min: 2, max: 2 ** 32 }, 4, {
    about: `The minimum length in bytes of a word that is stemmed. ${ON_INDEXING}`,
  }),
  // The maximum keeps the positions of the largest document below 2^30.
  'search-multi-text-slop': integer({ min: 0, max: 10_000 }, 100, {
    about: `The distance for phrases and SLOP between the strings of a JSON array. ${ON_INDEXING}`,
    note: 'Redis accepts it only at startup.',
  }),
  'search-workers': tuning(0, 'the number of threads that run queries'),
  'search-min-operation-workers': tuning(4, 'the number of threads that index during a load'),
  'search-bg-index-sleep-gap': tuning(100, 'the iterations of an initial scan between two pauses'),
  'search-max-doctablesize': tuning(1_000_000, 'the number of buckets in the document table'),
  'search-union-iterator-heap': tuning(20, 'the number of terms above which a union uses a heap'),
  'search-tiered-hnsw-buffer-limit': tuning(1024, 'the vectors that may wait for an HNSW graph'),
  'search-vss-max-resize': tuning(0, 'the bytes by which a vector index may grow at once'),
  'search-gc-scan-size': tuning(100, 'the batch size of index garbage collection'),
  'search-fork-gc-run-interval': tuning(30, 'the seconds between index garbage collections'),
  'search-fork-gc-retry-interval': tuning(5, 'the seconds before a failed collection is retried'),
  'search-fork-gc-clean-threshold': tuning(100, 'the deleted documents that start a collection'),
  'search-no-gc': yesNo('no', {
    inert: true,
    about: 'In Redis, disables index garbage collection.',
  }),
};

/** The directives by the names that FT.CONFIG and `loadmodule` use. */
export const SEARCH_OPTIONS = new Map(
  Object.entries({
    TIMEOUT: 'search-timeout',
    ON_TIMEOUT: 'search-on-timeout',
    DEFAULT_DIALECT: 'search-default-dialect',
    DEFAULT_SCORER: 'search-default-scorer',
    BM25STD_TANH_FACTOR: 'search-bm25std-tanh-factor',
    MINPREFIX: 'search-min-prefix',
    MAXEXPANSIONS: 'search-max-prefix-expansions',
    MAXPREFIXEXPANSIONS: 'search-max-prefix-expansions',
    MAXSEARCHRESULTS: 'search-max-search-results',
    MAXAGGREGATERESULTS: 'search-max-aggregate-results',
    CURSOR_MAX_IDLE: 'search-cursor-max-idle',
    INDEX_CURSOR_LIMIT: 'search-index-cursor-limit',
    MINSTEMLEN: 'search-min-stem-len',
    MULTI_TEXT_SLOP: 'search-multi-text-slop',
    WORKERS: 'search-workers',
    MIN_OPERATION_WORKERS: 'search-min-operation-workers',
    BG_INDEX_SLEEP_GAP: 'search-bg-index-sleep-gap',
    MAXDOCTABLESIZE: 'search-max-doctablesize',
    UNION_ITERATOR_HEAP: 'search-union-iterator-heap',
    TIERED_HNSW_BUFFER_LIMIT: 'search-tiered-hnsw-buffer-limit',
    VSS_MAX_RESIZE: 'search-vss-max-resize',
    GCSCANSIZE: 'search-gc-scan-size',
    FORK_GC_RUN_INTERVAL: 'search-fork-gc-run-interval',
    FORK_GC_RETRY_INTERVAL: 'search-fork-gc-retry-interval',
    FORK_GC_CLEAN_THRESHOLD: 'search-fork-gc-clean-threshold',
  } as const),
);

/** Converts such an option's value to the directive's. The result limits take -1 for no limit. */
export function searchOptionValue(directive: string, value: string): string {
  return directive.endsWith('-results') && value === '-1' ? String(MAX) : value;
}
