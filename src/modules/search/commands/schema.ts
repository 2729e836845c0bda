/** Parses the arguments of FT.CREATE and FT.ALTER into a `Definition` and its fields. */
import { ReplyError } from '../../../resp/reply-error.js';
import { jsonPathOf } from '../indexing/source.js';
import { checkLimit } from '../limits.js';
import {
  ALGORITHMS,
  Definition,
  FIELD_TYPES,
  type FieldOption,
  FieldSpec,
  INDEX_OPTIONS,
  type IndexOption,
  METRICS,
  NUMBER_TYPES,
  VectorSpec,
} from '../schema.js';
import { folded } from '../text/words.js';
import type { Options, Tokens } from './tokens.js';

const COMPRESSIONS = [
  'NO_COMPRESSION',
  'LVQ4',
  'LVQ8',
  'LVQ4X4',
  'LVQ4X8',
  'LEANVEC4X8',
  'LEANVEC8X8',
];
const INT_MAX = 2 ** 31 - 1;

function switches<Name extends string>(set: Set<Name>, ...names: Name[]): Options {
  return Object.fromEntries(names.map((name) => [name, () => set.add(name)]));
}

export function parseDefinition(tokens: Tokens): { definition: Definition; scans: boolean } {
  const definition = new Definition(tokens.text());
  let scans = true;
  tokens.options(switches(definition.options, ...(Object.keys(INDEX_OPTIONS) as IndexOption[])), {
    ON: () => (definition.on = tokens.oneOf(['HASH', 'JSON'])),
    PREFIX: () => (definition.prefixes = tokens.texts()),
    FILTER: () => (definition.filter = tokens.text()),
    LANGUAGE: () => (definition.language = tokens.language()),
    LANGUAGE_FIELD: () => (definition.languageField = tokens.text()),
    SCORE: () => (definition.score = tokens.number(0, 1)),
    SCORE_FIELD: () => (definition.scoreField = tokens.text()),
    PAYLOAD_FIELD: () => (definition.payloadField = tokens.text()),
    TEMPORARY: () => (definition.temporaryMs = tokens.integer(1, INT_MAX) * 1000),
    STOPWORDS: () => (definition.stopWords = new Set(tokens.texts().map(folded))),
    SKIPINITIALSCAN: () => (scans = false),
    INDEXALL: () => (definition.indexesAll = tokens.oneOf(['ENABLE', 'DISABLE']) === 'ENABLE'),
  });
  if (!tokens.take('SCHEMA')) {
    tokens.end();
    throw new ReplyError('No schema found');
  }
  if (definition.prefixes.length === 0) definition.prefixes = [''];
  if (definition.options.has('NOOFFSETS')) definition.options.add('NOHL');
  definition.fields = parseFields(tokens, definition);
  return { definition, scans };
}

export function parseFields(tokens: Tokens, { on }: Definition): FieldSpec[] {
  if (!tokens.hasMore) throw new ReplyError('Fields arguments are missing');
  let count = 0;
  return tokens.each(() => {
    checkLimit('fields', ++count);
    const path = tokens.text();
    const name = tokens.take('AS') ? tokens.text() : path;
    if (!tokens.hasMore) throw new ReplyError(`Field \`${name}\` does not have a type`);
    const type = FIELD_TYPES.find((each) => tokens.take(each));
    if (type === undefined) throw new ReplyError(`Invalid field type for field \`${name}\``);
    if (on === 'JSON' && jsonPathOf(path) === undefined)
      throw new ReplyError(`Invalid JSONPath '${path}' in attribute '${name}'`);
    const field = new FieldSpec(name, path, type);
    if (type === 'TAG' && on === 'HASH') field.separator = ',';
    if (type === 'VECTOR') field.vector = parseVector(tokens);
    tokens.options(...fieldOptions(tokens, field));
    const keepsForm = on === 'JSON' || type === 'NUMERIC' || field.isCaseSensitive;
    if (keepsForm && field.options.has('SORTABLE')) field.options.add('UNF');
    return field;
  });
}

function fieldOptions(tokens: Tokens, field: FieldSpec): Options[] {
  const allow = (...names: FieldOption[]) => switches(field.options, 'INDEXMISSING', ...names);
  const sortable = allow('SORTABLE', 'UNF', 'NOINDEX');
  switch (field.type) {
    case 'TEXT':
      return [
        sortable,
        allow('NOSTEM', 'WITHSUFFIXTRIE', 'INDEXEMPTY'),
        {
          WEIGHT: () => (field.weight = tokens.number()),
          PHONETIC() {
            tokens.oneOf(['DM:EN', 'DM:FR', 'DM:PT', 'DM:ES']);
            field.options.add('PHONETIC');
          },
        },
      ];
    case 'TAG':
      return [
        sortable,
        allow('WITHSUFFIXTRIE', 'INDEXEMPTY'),
        {
          CASESENSITIVE: () => (field.isCaseSensitive = true),
          SEPARATOR() {
            field.separator = tokens.text();
            if (field.separator.length !== 1)
              throw tokens.bad('Tag separator must be a single character');
          },
        },
      ];
    case 'GEOSHAPE':
      return [
        allow('NOINDEX'),
        { FLAT: () => (field.isSpherical = false), SPHERICAL: () => (field.isSpherical = true) },
      ];
    default:
      return [field.type === 'VECTOR' ? allow() : sortable];
  }
}

function parseVector(tokens: Tokens): VectorSpec {
  const spec = new VectorSpec();
  spec.algorithm = tokens.oneOf(ALGORITHMS);
  const list = tokens.list();
  const size = () => list.integer(1, INT_MAX);
  /** These options tune Redis's memory layout. They are validated and ignored. */
  const hint = () => list.integer();
  const building = () => (spec.efConstruction = size());
  const searching = () => (spec.efRuntime = size());
  const EPSILON = () => (spec.epsilon = list.number());
  const required = {
    TYPE: () => (spec.type = list.oneOf(NUMBER_TYPES)),
    DIM: () => (spec.dimensions = size()),
    DISTANCE_METRIC: () => (spec.metric = list.oneOf(METRICS)),
  };
  const others = {
    FLAT: { INITIAL_CAP: hint, BLOCK_SIZE: hint },
    HNSW: {
      INITIAL_CAP: hint,
      M: () => (spec.m = size()),
      EF_CONSTRUCTION: building,
      EF_RUNTIME: searching,
      EPSILON,
    },
    'SVS-VAMANA': {
      GRAPH_MAX_DEGREE: () => (spec.m = Math.ceil(size() / 2)),
      CONSTRUCTION_WINDOW_SIZE: building,
      SEARCH_WINDOW_SIZE: searching,
      EPSILON,
      COMPRESSION: () => list.oneOf(COMPRESSIONS),
      TRAINING_THRESHOLD: hint,
      REDUCE: hint,
    },
  };
  list.options(required, others[spec.algorithm]).end();
  const missing = Object.keys(required).find(
    (name) => !list.all.some((word) => word.toUpperCase() === name),
  );
  if (missing === undefined) return spec;
  throw new ReplyError(
    `Missing mandatory parameter: cannot create ${spec.algorithm} index without specifying ${missing} argument`,
  );
}
