/**
 * Parses the arguments of FT.CREATE and FT.ALTER into a `Definition` and its fields.
 *
 * respd accepts a field's options in any order. RediSearch has a fixed order, and takes an option that is out of
 * place for the name of the next field, as in `name TEXT SORTABLE weight NUMERIC`. A schema that is invalid by
 * the first grammar is parsed again by the second.
 */
import { ReplyError } from '../../../resp/reply-error.js';
import { type Options, Tokens } from '../execution/tokens.js';
import { jsonPathOf } from '../indexing/source.js';
import { checkLimit } from '../limits.js';
import {
  ALGORITHMS,
  Definition,
  FIELD_TYPES,
  type FieldOption,
  FieldSpec,
  INDEX_OPTIONS,
  INT_MAX,
  type IndexOption,
  METRICS,
  NUMBER_TYPES,
  VectorSpec,
} from '../schema.js';
import { folded } from '../text/words.js';

const COMPRESSIONS = [
  'NO_COMPRESSION',
  'LVQ4',
  'LVQ8',
  'LVQ4X4',
  'LVQ4X8',
  'LEANVEC4X8',
  'LEANVEC8X8',
];

function switches<Name extends string>(set: Set<Name>, ...names: Name[]): Options {
  return Object.fromEntries(names.map((name) => [name, () => set.add(name)]));
}

/** For the numbers that RediSearch accepts without a range check. */
function clamped(n: number, max: number): number {
  return Math.min(Math.max(n, 0), max);
}

export function parseDefinition(tokens: Tokens): Definition {
  const definition = new Definition(tokens.text());
  tokens.options(switches(definition.options, ...(Object.keys(INDEX_OPTIONS) as IndexOption[])), {
    ON: () => (definition.on = tokens.oneOf(['HASH', 'JSON'])),
    PREFIX: () => (definition.prefixes = tokens.texts()),
    FILTER: () => (definition.filter = tokens.text()),
    LANGUAGE: () => (definition.language = tokens.language()),
    LANGUAGE_FIELD: () => (definition.languageField = tokens.text()),
    SCORE: () => (definition.score = tokens.number(0, 1)),
    SCORE_FIELD: () => (definition.scoreField = tokens.text()),
    PAYLOAD_FIELD: () => (definition.payloadField = tokens.text()),
    TEMPORARY: () =>
      (definition.temporaryMs = clamped(tokens.integer(-Infinity, Infinity), INT_MAX) * 1000),
    STOPWORDS: () => (definition.stopWords = new Set(tokens.texts().map(folded))),
    SKIPINITIALSCAN: () => (definition.skipsScan = true),
    NOSCOREIDX() {},
    ASYNC() {},
    INDEXALL: () => (definition.indexesAll = tokens.oneOf(['ENABLE', 'DISABLE']) === 'ENABLE'),
  });
  if (!tokens.take('SCHEMA')) {
    tokens.end();
    throw new ReplyError('No schema found');
  }
  if (definition.prefixes.length === 0) definition.prefixes = [''];
  if (definition.options.has('NOOFFSETS')) definition.options.add('NOHL');
  definition.fields = parseFields(tokens, definition);
  return definition;
}

export function parseFields(tokens: Tokens, { on }: Definition): FieldSpec[] {
  if (!tokens.hasNext) throw new ReplyError('Fields arguments are missing');
  const first = new Tokens(tokens.texts(tokens.remaining), 'SCHEMA');
  const second = first.rewound();
  try {
    return parseFieldsWith(optionsInAnyOrder, first, on);
  } catch (firstError) {
    try {
      return parseFieldsWith(optionsInRedisOrder, second, on);
    } catch (secondError) {
      throw second.remaining < first.remaining ? secondError : firstError;
    }
  }
}

function parseFieldsWith(
  parseOptions: (tokens: Tokens, field: FieldSpec) => void,
  tokens: Tokens,
  on: Definition['on'],
): FieldSpec[] {
  let count = 0;
  return tokens.each(() => {
    checkLimit('fields', ++count);
    const path = tokens.text();
    const name = tokens.take('AS') ? tokens.text() : path;
    if (!tokens.hasNext) throw new ReplyError(`Field \`${name}\` does not have a type`);
    const type = FIELD_TYPES.find((each) => tokens.take(each));
    if (type === undefined) throw new ReplyError(`Invalid field type for field \`${name}\``);
    if (on === 'JSON' && jsonPathOf(path) === undefined)
      throw new ReplyError(`Invalid JSONPath '${path}' in attribute '${name}'`);
    const field = new FieldSpec(name, path, type);
    if (type === 'TAG' && on === 'HASH') field.separator = ',';
    if (type === 'VECTOR') field.vector = parseVector(tokens);
    parseOptions(tokens, field);
    const keepsForm = on === 'JSON' || type === 'NUMERIC' || field.isCaseSensitive;
    if (keepsForm && field.options.has('SORTABLE')) field.options.add('UNF');
    return field;
  });
}

function optionsInAnyOrder(tokens: Tokens, field: FieldSpec): void {
  const { options, type } = field;
  const tables = optionsOfType(tokens, field);
  if (type === 'GEOSHAPE') tables.push(switches(options, 'NOINDEX'));
  else if (type !== 'VECTOR') tables.push(switches(options, 'SORTABLE', 'UNF', 'NOINDEX'));
  tokens.options(...tables);
}

function optionsInRedisOrder(tokens: Tokens, field: FieldSpec): void {
  const { options, type } = field;
  if (type === 'GEOSHAPE') field.isSpherical = tokens.take('SPHERICAL') || !tokens.take('FLAT');
  if (type === 'TEXT' || type === 'TAG') tokens.options(...optionsOfType(tokens, field));
  else if (tokens.take('INDEXMISSING')) options.add('INDEXMISSING');
  if (type === 'VECTOR') return;
  tokens.options(switches(options, 'NOINDEX'), {
    SORTABLE() {
      const keepsForm = tokens.take('UNF');
      if (type === 'GEOSHAPE') return; // Shapes have no sort key.
      options.add('SORTABLE');
      if (keepsForm) options.add('UNF');
    },
  });
}

function optionsOfType(tokens: Tokens, field: FieldSpec): Options[] {
  const allow = (...names: FieldOption[]) => switches(field.options, 'INDEXMISSING', ...names);
  switch (field.type) {
    case 'TEXT':
      return [
        allow('NOSTEM', 'WITHSUFFIXTRIE', 'INDEXEMPTY'),
        {
          WEIGHT: () =>
            (field.weight = clamped(
              tokens.number(-Number.MAX_VALUE, Number.MAX_VALUE),
              Number.MAX_SAFE_INTEGER,
            )),
          PHONETIC() {
            tokens.oneOf(['DM:EN', 'DM:FR', 'DM:PT', 'DM:ES']);
            field.options.add('PHONETIC');
          },
        },
      ];
    case 'TAG':
      return [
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
        allow(),
        { FLAT: () => (field.isSpherical = false), SPHERICAL: () => (field.isSpherical = true) },
      ];
    default:
      return [allow()];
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
