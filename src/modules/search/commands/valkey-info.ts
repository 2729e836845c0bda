/**
 * FT.INFO of valkey-search: nested arrays in both protocols, about the local node only. An index keeps no figures
 * by field, so this reads its documents.
 */
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import { Budget } from '../budget.js';
import { searchOf } from '../engine/part.js';
import { currentIndex } from '../execution/access.js';
import { flavorOf } from '../execution/flavor.js';
import { flattened, type ReplyTree } from '../execution/reply-tree.js';
import type { SearchIndex } from '../indexing/search-index.js';
import type { FieldSpec, VectorSpec } from '../schema.js';
import { spelled } from '../text/words.js';

/** valkey-search's defaults for INITIAL_CAP and BLOCK_SIZE, which respd does not store. */
const CAPACITY = 10_240;
const BLOCK_SIZE = 1024;

/** The documents that have a field, and the bytes of their values. */
interface Usage {
  readonly field: FieldSpec;
  docs: number;
  bytes: number;
}

export function* valkeyInfo(call: Call): Work<ReplyTree> {
  const isOld = flavorOf(call).valkeySeries === '1.0';
  const index = yield* currentIndex(call);
  const usages = yield* usagesOf(call, index);
  const { definition, docs, terms } = index;
  const records = usages.reduce((sum, usage) => sum + usage.docs, 0);
  return flattened({
    index_name: definition.name,
    index_options: isOld ? [] : undefined,
    index_definition: flattened({
      key_type: definition.on,
      prefixes: definition.prefixes,
      default_score: String(definition.score),
    }),
    attributes: usages.map((usage) => attributeOf(usage, isOld)),
    ...(isOld
      ? {
          num_docs: String(docs.size),
          num_terms: String(terms.words),
          num_records: String(records),
        }
      : {
          num_docs: docs.size,
          num_records: records,
          total_term_occurrences: index.length,
          num_terms: terms.words,
        }),
    hash_indexing_failures: String(index.failures),
    // `currentIndex` has waited for the initial scan and for earlier writes.
    backfill_in_progress: '0',
    backfill_complete_percent: '1.000000',
    mutation_queue_size: '0',
    recent_mutations_queue_delay: '0 sec',
    state: 'ready',
    ...(!isOld && textFacts(index)),
  });
}

/** @returns sorted by name */
function* usagesOf(call: Call, index: SearchIndex): Work<Usage[]> {
  const budget = new Budget(call.server.clock);
  const usages = index.definition.fields.map((field) => ({ field, docs: 0, bytes: 0 }));
  for (const key of index.docs.keys()) {
    for (const usage of index.open(searchOf(call).db, key, call.now) === 0 ? [] : usages) {
      const value = index.text(usage.field.name);
      if (value === undefined) continue;
      usage.docs++;
      usage.bytes += value.length;
    }
    if (budget.spend(4 * usages.length)) yield;
  }
  return usages.sort((a, b) => (a.field.name < b.field.name ? -1 : 1));
}

function attributeOf({ bytes, docs, field }: Usage, isOld: boolean): ReplyTree {
  const { isCaseSensitive, name, options, path, separator, type, vector, weight } = field;
  const items = flattened({
    identifier: path,
    attribute: name,
    user_indexed_memory: isOld ? undefined : bytes,
    type,
    index: vector && vectorFacts(vector, docs),
    ...(type === 'TAG' && {
      SEPARATOR: separator,
      CASESENSITIVE: isOld ? undefined : bit(isCaseSensitive),
    }),
    ...(type === 'TEXT' && {
      WITH_SUFFIX_TRIE: bit(options.has('WITHSUFFIXTRIE')),
      NO_STEM: bit(options.has('NOSTEM')),
      WEIGHT: String(weight),
    }),
  });
  if (isOld && isCaseSensitive) items.push('CASESENSITIVE');
  if (type === 'TAG' || type === 'NUMERIC') items.push('size', String(docs));
  return items;
}

function vectorFacts(vector: VectorSpec, size: number): ReplyTree {
  const { algorithm: name, efConstruction, efRuntime, m } = vector;
  return flattened({
    capacity: Math.max(CAPACITY, size),
    dimensions: vector.dimensions,
    distance_metric: vector.metric,
    size: String(size),
    data_type: vector.type,
    algorithm: flattened(
      name === 'FLAT'
        ? { name, block_size: BLOCK_SIZE }
        : { name, m, ef_construction: efConstruction, ef_runtime: efRuntime },
    ),
  });
}

function textFacts({ definition, directives, stopWords }: SearchIndex): object {
  return {
    ...(definition.fields.some(({ type }) => type === 'TEXT') && {
      stop_words: [...stopWords].map(spelled),
      with_offsets: bit(!definition.options.has('NOOFFSETS')),
      min_stem_size: directives['search-min-stem-len'],
    }),
    language: definition.language,
  };
}

function bit(isSet: boolean): string {
  return isSet ? '1' : '0';
}
