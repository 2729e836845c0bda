/**
 * FT.INFO. Some clients read the fields by position, so the order is that of Redis. Figures for
 * structures that respd does not have are 0.
 */

import type { ScatterGather } from '../cluster/scatter-gather.js';
import { uncountedIndexAt } from '../execution/access.js';
import { Double, flattened, type ReplyTree } from '../execution/reply-tree.js';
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
import { combined, type Errors, type Figures, figuresOf, NO_ERRORS } from './index-figures.js';

const NONE = new Double(0);

export const info: ScatterGather<Figures> = {
  *collect(call, isForeign) {
    return [yield* figuresOf(call, uncountedIndexAt(call), isForeign)];
  },

  *merge(call, index, { items, warnings, isOwnIncluded }) {
    const { definition } = index;
    const { counts, dialects, errors, fieldErrors } = combined(items);
    const { indexing } = counts;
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
      ...sizesOf(counts),
      hash_indexing_failures: errors.failures,
      total_indexing_time: new Double(Math.round(counts.indexingMicros) / 1000),
      indexing: Math.min(indexing, 1),
      percent_indexed: new Double(
        indexing === 0 ? 1 : Math.min(0.99, counts.scannedKeys / (counts.keys || 1)),
      ),
      number_of_uses: counts.uses + (isOwnIncluded ? 0 : index.uses),
      cleaning: 0,
      gc_stats: { bytes_collected: NONE, total_ms_run: NONE, total_cycles: NONE },
      cursor_stats: {
        global_idle: counts.allCursors,
        global_total: counts.allCursors,
        index_capacity: counts.cursorCapacity,
        index_total: counts.cursors,
      },
      stopwords_list: definition.stopWords && [...definition.stopWords].map(spelled),
      dialect_stats: new Map([1, 2, 3, 4].map((n) => [`dialect_${n}`, Number(dialects.has(n))])),
      'Index Errors': { ...errorsOf(errors), 'background indexing status': 'OK' },
      'field statistics': definition.fields.map(({ name, path }) => ({
        identifier: path,
        attribute: name,
        'Index Errors': errorsOf(fieldErrors.get(name) ?? NO_ERRORS),
      })),
      warning: warnings.length > 0 ? [...warnings] : undefined,
    };
  },
};

function ruleOf(definition: Definition): ReplyTree {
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

function sizesOf(counts: Figures['counts']) {
  const { bytes, docs, records } = counts;
  const inMb = (n: number) => new Double(n / 2 ** 20);
  return {
    num_docs: docs,
    max_doc_id: counts.added,
    num_terms: counts.words,
    num_records: records,
    inverted_sz_mb: inMb(counts.postingBytes),
    vector_index_sz_mb: inMb(counts.vectorBytes),
    total_inverted_index_blocks: counts.blocks,
    offset_vectors_sz_mb: NONE,
    doc_table_size_mb: inMb(counts.docBytes),
    sortable_values_size_mb: NONE,
    key_table_size_mb: NONE,
    tag_overhead_sz_mb: inMb(counts.tagBytes),
    text_overhead_sz_mb: NONE,
    total_index_memory_sz_mb: inMb(bytes),
    geoshapes_sz_mb: NONE,
    records_per_doc_avg: new Double(records && records / docs),
    bytes_per_record_avg: new Double(records && bytes / records),
    offsets_per_term_avg: NONE,
    offset_bits_per_record_avg: NONE,
  };
}

function errorsOf({ failures, lastFailure }: Errors) {
  return {
    'indexing failures': failures,
    'last indexing error': lastFailure.reason,
    'last indexing error key': lastFailure.key,
  };
}
