/** The figures of FT.INFO: those of one node, and their combination over the shards of a cluster. */
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import { Budget } from '../budget.js';
import { searchOf } from '../engine/part.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { type IsForeign, ownTotals } from '../query/statistics.js';

/** FT.INFO advances the initial scan by this many steps, which completes it for a small database. */
const SCAN_STEPS = 2048;

export type Errors = Pick<SearchIndex, 'failures' | 'lastFailure'>;
export const NO_ERRORS: Errors = { failures: 0, lastFailure: { reason: 'N/A', key: 'N/A' } };

export interface Figures {
  /** Each of them is a sum over the shards. */
  readonly counts: ReturnType<typeof countsOf>;
  readonly dialects: Set<number>;
  readonly errors: Errors;
  /** By the name of the field. */
  readonly fieldErrors: Map<string, Errors>;
}

export function* figuresOf(call: Call, index: SearchIndex, isForeign: IsForeign): Work<Figures> {
  yield* searchOf(call).catchUp(index, SCAN_STEPS);
  const { size, records } = yield* ownTotals(index, isForeign, new Budget(call.server.clock));
  const errorsOf = ({ failures, lastFailure }: Errors) => ({ failures, lastFailure });
  return {
    counts: countsOf(call, index, size, records),
    dialects: index.dialects,
    errors: errorsOf(index),
    fieldErrors: new Map(index.fields.map((field) => [field.spec.name, errorsOf(field)])),
  };
}

function countsOf(call: Call, index: SearchIndex, docs: number, records: number) {
  const { cursors, db } = searchOf(call);
  const { scan, terms } = index;
  const vectors = index.fields.filter(({ spec }) => spec.type === 'VECTOR');
  return {
    docs,
    records,
    added: index.added,
    words: terms.words,
    blocks: terms.postings.blockCount,
    bytes: index.bytes,
    docBytes: index.docs.records.usedBytes,
    postingBytes: terms.postings.bytes,
    tagBytes: terms.tagBytes,
    vectorBytes: vectors.reduce((sum, field) => sum + field.bytes, 0),
    indexing: scan === undefined ? 0 : 1,
    indexingMicros: index.indexingMicros,
    keys: db.size,
    scannedKeys: scan?.seen ?? db.size,
    uses: index.uses,
    allCursors: cursors.size,
    cursors: cursors.countOf(index.definition),
    cursorCapacity: call.server.config.values['search-index-cursor-limit'],
  };
}

export function combined(shards: readonly Figures[]): Figures {
  return shards.reduce((a, b) => {
    const counts = { ...a.counts };
    for (const name of Object.keys(counts) as (keyof typeof counts)[])
      counts[name] += b.counts[name];
    const fieldErrors = new Map(a.fieldErrors);
    for (const [name, errors] of b.fieldErrors)
      fieldErrors.set(name, bothErrors(fieldErrors.get(name) ?? NO_ERRORS, errors));
    return {
      counts,
      dialects: new Set([...a.dialects, ...b.dialects]),
      errors: bothErrors(a.errors, b.errors),
      fieldErrors,
    };
  });
}

function bothErrors(a: Errors, b: Errors): Errors {
  return { failures: a.failures + b.failures, lastFailure: (a.failures > 0 ? a : b).lastFailure };
}
