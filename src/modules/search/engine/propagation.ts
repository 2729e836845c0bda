/**
 * The commands that replicas and the AOF get for a change of definitions. They have the `_FT.` names under which
 * Redis 8 runs a command on one node only. A schema is written anew from its parsed form, so that both grammars
 * (../commands/schema.ts) read it alike: options are in RediSearch's order, and a field that is named like an
 * option starts a command of its own.
 */
import type { Call } from '../../../server/api/call.js';
import {
  DEFAULT_EPSILON,
  type Definition,
  FIELD_OPTIONS,
  type FieldOption,
  type FieldSpec,
  INT_MAX,
  isWide,
  type VectorSpec,
} from '../schema.js';

const FIELD_KEYWORDS = new Set([
  ...Object.keys(FIELD_OPTIONS),
  'WEIGHT',
  'SEPARATOR',
  'CASESENSITIVE',
  'FLAT',
  'SPHERICAL',
]);
const SWITCH_ORDER: FieldOption[] = [
  'NOSTEM',
  'WITHSUFFIXTRIE',
  'INDEXEMPTY',
  'INDEXMISSING',
  'SORTABLE',
  'UNF',
  'NOINDEX',
];

export function propagate(call: Call, ...commands: string[][]): void {
  if (!call.propagating) return;
  for (const words of commands)
    call.propagateRequest(words.map((word) => Buffer.from(word, 'latin1')));
}

export function createCommands(definition: Definition): string[][] {
  const { fields, language, name, on, prefixes, score, skipsScan, stopWords } = definition;
  const [first, ...others] = runsOf(fields);
  const options = new Set(definition.options);
  // Redis widens an index by itself in FT.CREATE only.
  if (others.length > 0 && isWide(fields) && !options.has('NOFIELDS')) options.add('MAXTEXTFIELDS');
  const create = [
    ...['_FT._CREATEIFNX', name, 'ON', on, 'PREFIX', String(prefixes.length), ...prefixes],
    ...wordsOf({
      FILTER: definition.filter,
      LANGUAGE: language !== 'english' && language,
      LANGUAGE_FIELD: definition.languageField,
      SCORE: score !== 1 && score,
      SCORE_FIELD: definition.scoreField,
      PAYLOAD_FIELD: definition.payloadField,
      TEMPORARY: definition.temporaryMs > 0 && definition.temporaryMs / 1000,
      INDEXALL: definition.indexesAll && 'ENABLE',
      SKIPINITIALSCAN: skipsScan,
      STOPWORDS: stopWords?.size,
    }),
    ...(stopWords ?? []),
    ...options,
    'SCHEMA',
    ...first.flatMap(fieldWords),
  ];
  return [create, ...alterCommands(name, others.flat(), skipsScan)];
}

export function alterCommands(name: string, fields: FieldSpec[], skipsScan: boolean): string[][] {
  const head = [
    '_FT._ALTERIFNX',
    name,
    ...wordsOf({ SKIPINITIALSCAN: skipsScan }),
    'SCHEMA',
    'ADD',
  ];
  return runsOf(fields).map((run) => [...head, ...run.flatMap(fieldWords)]);
}

/** Splits a schema before each field that could be taken for an option of the previous one. */
function runsOf(fields: FieldSpec[]): FieldSpec[][] {
  const runs: FieldSpec[][] = [];
  for (const field of fields) {
    if (runs.length === 0 || FIELD_KEYWORDS.has(field.path.toUpperCase())) runs.push([]);
    runs.at(-1)!.push(field);
  }
  return runs;
}

/** Each keyword with its value. True gives the keyword alone; false and undefined give nothing. */
function wordsOf(options: Record<string, string | number | boolean | undefined>): string[] {
  return Object.entries(options).flatMap(([keyword, value = false]) => {
    if (typeof value === 'boolean') return value ? [keyword] : [];
    return [keyword, String(value)];
  });
}

function fieldWords(field: FieldSpec): string[] {
  const { name, options, path, separator, type, vector, weight } = field;
  return [
    path,
    ...wordsOf({
      AS: name !== path && name,
      [type]: true,
      WEIGHT: weight !== 1 && weight,
      // Neither server stores the language of the matcher.
      PHONETIC: options.has('PHONETIC') && 'dm:en',
      SEPARATOR: separator !== '' && separator,
      CASESENSITIVE: field.isCaseSensitive,
      FLAT: !field.isSpherical,
    }),
    ...(vector ? vectorWords(vector) : []),
    ...SWITCH_ORDER.filter((option) => options.has(option)),
  ];
}

function vectorWords(spec: VectorSpec): string[] {
  const { algorithm, efConstruction, efRuntime, epsilon, m } = spec;
  const words = wordsOf({
    TYPE: spec.type,
    DIM: spec.dimensions,
    DISTANCE_METRIC: spec.metric,
    ...(algorithm === 'HNSW' && { M: m, EF_CONSTRUCTION: efConstruction, EF_RUNTIME: efRuntime }),
    ...(algorithm === 'SVS-VAMANA' && {
      GRAPH_MAX_DEGREE: Math.min(2 * m, INT_MAX),
      CONSTRUCTION_WINDOW_SIZE: efConstruction,
      SEARCH_WINDOW_SIZE: efRuntime,
    }),
    EPSILON: epsilon !== DEFAULT_EPSILON && epsilon,
  });
  return [algorithm, String(words.length), ...words];
}
