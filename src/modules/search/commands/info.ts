/**
 * FT.INFO. Some clients read the fields by position, so the order is that of Redis. Figures for
 * structures that respd does not have are 0.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { searchOf } from '../part.js';
import {
  type Definition,
  FIELD_OPTIONS,
  type FieldOption,
  type FieldSpec,
  INDEX_OPTIONS,
  type IndexOption,
  type VectorSpec,
} from '../schema.js';
import { spelled } from '../text/words.js';
import { indexAt } from './access.js';
import { type Answer, Double, flattened } from './answers.js';

/**
 * FT.INFO advances the initial scan by this many steps, which completes it for a small database.
 */
const SCAN_STEPS = 2048;
const NONE = new Double(0);

export function* info(call: Call): Work<Answer> {
  const search = searchOf(call);
  const index = indexAt(call);
  yield* search.catchUp(index, SCAN_STEPS);
  const { definition, scan } = index;
  const { cursors } = search;
  return {
    index_name: definition.name,
    index_options: Object.keys(INDEX_OPTIONS).filter((name) =>
      definition.options.has(name as IndexOption),
    ),
    index_definition: ruleOf(definition),
    attributes: definition.fields.map((field) => {
      const { flags, ...facts } = attributeOf(field);
      return call.reply.resp3 ? { ...facts, flags } : [...flattened(facts), ...flags];
    }),
    ...sizesOf(index),
    hash_indexing_failures: index.failures,
    total_indexing_time: new Double(Math.round(index.indexingMicros) / 1000),
    indexing: scan === undefined ? 0 : 1,
    percent_indexed: new Double(
      scan === undefined ? 1 : Math.min(0.99, scan.seen / (search.db.size || 1)),
    ),
    number_of_uses: index.uses,
    cleaning: 0,
    gc_stats: { bytes_collected: NONE, total_ms_run: NONE, total_cycles: NONE },
    cursor_stats: {
      global_idle: cursors.size,
      global_total: cursors.size,
      index_capacity: call.server.config.values['search-index-cursor-limit'],
      index_total: cursors.countOf(definition),
    },
    stopwords_list: definition.stopWords && [...definition.stopWords].map(spelled),
    dialect_stats: new Map(
      [1, 2, 3, 4].map((n) => [`dialect_${n}`, Number(index.dialects.has(n))]),
    ),
    'Index Errors': { ...errorsOf(index), 'background indexing status': 'OK' },
    'field statistics': index.fields.map((field) => ({
      identifier: field.spec.path,
      attribute: field.spec.name,
      'Index Errors': errorsOf(field),
    })),
  };
}

function ruleOf(definition: Definition): Answer {
  return {
    key_type: definition.on,
    prefixes: definition.prefixes,
    filter: definition.filter,
    default_language: definition.language === 'english' ? undefined : definition.language,
    language_field: definition.languageField,
    default_score: new Double(definition.score),
    score_field: definition.scoreField,
    payload_field: definition.payloadField,
    indexes_all: String(definition.indexesAll),
  };
}

function attributeOf(field: FieldSpec) {
  const { type, options, vector } = field;
  const flags = Object.keys(FIELD_OPTIONS).filter(
    (name) => name !== 'PHONETIC' && options.has(name as FieldOption),
  );
  return {
    identifier: field.path,
    attribute: field.name,
    type,
    ...(type === 'TEXT' && { WEIGHT: new Double(field.weight) }),
    ...(type === 'TAG' && { SEPARATOR: field.separator }),
    ...(type === 'GEOSHAPE' && { coord_system: field.isSpherical ? 'SPHERICAL' : 'FLAT' }),
    ...(vector && vectorFacts(vector)),
    flags: field.isCaseSensitive ? ['CASESENSITIVE', ...flags] : flags,
  };
}

function vectorFacts({ algorithm, type, dimensions, metric, m, efConstruction }: VectorSpec) {
  return {
    algorithm,
    data_type: type,
    dim: dimensions,
    distance_metric: metric,
    ...(algorithm === 'HNSW' && { M: m, ef_construction: efConstruction }),
    ...(algorithm === 'SVS-VAMANA' && {
      graph_max_degree: 2 * m,
      construction_window_size: efConstruction,
      compression: 'NO_COMPRESSION',
    }),
  };
}

function sizesOf({ docs, added, terms, records, fields, bytes }: SearchIndex) {
  const inMb = (n: number) => new Double(n / 2 ** 20);
  const vectors = fields.filter(({ spec }) => spec.type === 'VECTOR');
  return {
    num_docs: docs.size,
    max_doc_id: added,
    num_terms: terms.words,
    num_records: records,
    inverted_sz_mb: inMb(terms.postings.bytes),
    vector_index_sz_mb: inMb(vectors.reduce((sum, field) => sum + field.bytes, 0)),
    total_inverted_index_blocks: terms.postings.blockCount,
    offset_vectors_sz_mb: NONE,
    doc_table_size_mb: inMb(docs.records.usedBytes),
    sortable_values_size_mb: NONE,
    key_table_size_mb: NONE,
    tag_overhead_sz_mb: inMb(terms.tagBytes),
    text_overhead_sz_mb: NONE,
    total_index_memory_sz_mb: inMb(bytes),
    geoshapes_sz_mb: NONE,
    records_per_doc_avg: new Double(records && records / docs.size),
    bytes_per_record_avg: new Double(records && bytes / records),
    offsets_per_term_avg: NONE,
    offset_bits_per_record_avg: NONE,
  };
}

function errorsOf({ failures, lastFailure }: Pick<SearchIndex, 'failures' | 'lastFailure'>) {
  return {
    'indexing failures': failures,
    'last indexing error': lastFailure.reason,
    'last indexing error key': lastFailure.key,
  };
}
