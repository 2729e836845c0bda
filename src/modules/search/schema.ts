/**
 * The definition of an index, as given to FT.CREATE. The flag bits and the order of the lists are
 * those of the RDB format.
 *
 * Here and everywhere in search, strings are latin1: one character per byte.
 */
import { Synonyms, WordSet } from './words.js';

export const FIELD_TYPES = ['TEXT', 'NUMERIC', 'GEO', 'TAG', 'VECTOR', 'GEOSHAPE'] as const;
export const NUMBER_TYPES = ['FLOAT32', 'FLOAT64', 'BFLOAT16', 'FLOAT16', 'INT8', 'UINT8'] as const;
export const METRICS = ['L2', 'IP', 'COSINE'] as const;
export const ALGORITHMS = ['FLAT', 'HNSW', 'SVS-VAMANA'] as const;

/** In the order of FT.INFO. */
export const FIELD_OPTIONS = {
  SORTABLE: 0x1,
  UNF: 0x20,
  NOSTEM: 0x2,
  NOINDEX: 0x4,
  PHONETIC: 0x8,
  WITHSUFFIXTRIE: 0x40,
  INDEXEMPTY: 0x100,
  INDEXMISSING: 0x200,
} as const;
/** In an RDB file, the bit of a NO… option is set when the option is absent. */
export const INDEX_OPTIONS = {
  NOFREQS: 0x10,
  NOFIELDS: 0x2,
  NOOFFSETS: 0x1,
  NOHL: 0x40,
  MAXTEXTFIELDS: 0x80,
} as const;

export type FieldType = (typeof FIELD_TYPES)[number];
export type FieldOption = keyof typeof FIELD_OPTIONS;
export type IndexOption = keyof typeof INDEX_OPTIONS;

export const DEFAULT_EF_RUNTIME = 10;
export const DEFAULT_EPSILON = 0.01;
/** The largest value of a vector field's sizes, and of TEMPORARY. */
export const INT_MAX = 2 ** 31 - 1;

export class VectorSpec {
  algorithm: (typeof ALGORITHMS)[number] = 'FLAT';
  type: (typeof NUMBER_TYPES)[number] = 'FLOAT32';
  metric: (typeof METRICS)[number] = 'L2';
  dimensions = 0;
  m = 16;
  efConstruction = 200;
  efRuntime = DEFAULT_EF_RUNTIME;
  epsilon = DEFAULT_EPSILON;
}

export class FieldSpec {
  options = new Set<FieldOption>();
  weight = 1;
  /** The separator of a TAG field. If it is empty, a value is one tag. */
  separator = '';
  isCaseSensitive = false;
  isSpherical = true;
  vector: VectorSpec | undefined = undefined;

  /** @param path a hash field, or a JSONPath */
  constructor(
    readonly name: string,
    readonly path: string,
    readonly type: FieldType,
  ) {}
}

export class Definition {
  on: 'HASH' | 'JSON' = 'HASH';
  prefixes = [''];
  fields: FieldSpec[] = [];
  options = new Set<IndexOption>();
  filter: string | undefined = undefined;
  language = 'english';
  languageField: string | undefined = undefined;
  score = 1;
  scoreField: string | undefined = undefined;
  payloadField: string | undefined = undefined;
  /**
   * TEMPORARY: the index and its documents are deleted after this long without use. 0 for never.
   */
  temporaryMs = 0;
  indexesAll = false;
  /** SKIPINITIALSCAN, until an FT.ALTER scans the keys. */
  skipsScan = false;
  stopWords: Set<string> | undefined = undefined;
  /** The synonym groups of each word. */
  readonly synonyms = new Synonyms();
  aliases = new WordSet();

  constructor(readonly name: string) {}
}

/** Redis needs MAXTEXTFIELDS for an index with more TEXT fields than this. */
const NARROW_FIELDS = 32;

export function isWide(fields: readonly FieldSpec[]): boolean {
  return fields.filter(({ type }) => type === 'TEXT').length > NARROW_FIELDS;
}
