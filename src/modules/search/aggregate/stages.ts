/**
 * A pipeline as a list of stages, with its implicit loads spelled out. One server chains them all. A cluster
 * runs the first ones on the shards, and the rest on the coordinator (../cluster/aggregate.ts).
 *
 * A row passes from stage to stage without a pause, so they all read the same version of its key. Only a sort
 * holds rows back. If later stages read their documents, it renews the rows whose keys have changed.
 */
import type { Pace } from '../pace.js';
import { type Copied, copiedBytes } from './document-copy.js';
import { type Grouping, grouped } from './groups.js';
import {
  paged,
  type Renew,
  type Renewal,
  type Row,
  type Rows,
  renewed,
  type SortKeys,
  sorted,
  visited,
} from './rows.js';

/** LOAD, APPLY or FILTER. */
export interface Visit {
  readonly kind: 'visit';
  readonly cost: number;
  /** May change the row. @returns whether to keep it */
  visit(row: Row): boolean;
  /** Present if `visit` reads the row's document: copies what it reads. */
  readonly copy?: ((row: Row, into: Copied) => void) | undefined;
}

/** SORTBY, LIMIT, or both. */
export interface Arrange {
  readonly kind: 'arrange';
  readonly by: SortKeys;
  /** The page is [start, end). */
  readonly start: number;
  readonly end: number;
  /** Whether to read on after the page is full, to complete `total`. */
  readonly readsOn: boolean;
  /** Counts the rows that reach this stage. */
  readonly total: { rows: number };
}

export type Stage = Visit | Arrange | ({ readonly kind: 'group' } & Grouping);

/**
 * A sort for up to this many rows copies their documents as it goes. For more, that would cost too much time
 * and memory, so a row is renewed as it leaves the sort.
 */
const DETACHED_ROWS_MAX = 100;

/**
 * @param renew for input rows whose documents can change
 * @param later the stages that the coordinator will run on the output
 */
export function chained(
  input: Rows,
  stages: readonly Stage[],
  pace: Pace,
  renew?: Renew,
  later: readonly Stage[] = [],
): Rows {
  return stages.reduce((rows, stage, i) => {
    if (stage.kind === 'visit') return visited(rows, stage.visit, stage.cost, pace);
    if (stage.kind === 'group') return grouped(rows, stage, pace);
    return arranged(rows, stage, pace, renew && renewalAt([...stages, ...later], i, renew));
  }, input);
}

/** Takes a renewed input row through the stages before `at`. @returns undefined if there is no need */
function renewalAt(stages: readonly Stage[], at: number, renewInput: Renew): Renewal | undefined {
  const before = stages.slice(0, at);
  const copy = copierFor(stages.slice(at));
  if (copy === undefined || before.some(({ kind }) => kind === 'group')) return undefined;
  const renew: Renew = (old) => {
    const row = renewInput(old);
    if (row === old || row === undefined) return row;
    return before.every((stage) => stage.kind !== 'visit' || stage.visit(row)) ? row : undefined;
  };
  return { renew, copy };
}

function arranged(
  input: Rows,
  { by, end, readsOn, start, total }: Arrange,
  pace: Pace,
  renewal?: Renewal,
): Rows {
  const counted = visited(input, () => ++total.rows > 0, 1, pace);
  const page = (rows: Rows) => paged(rows, start, end, readsOn ? Infinity : end);
  if (by.length === 0) return page(counted);
  if (renewal === undefined) return page(sorted(counted, by, end, pace));
  const detaches = end <= DETACHED_ROWS_MAX;
  const renew: Renew = (old) => {
    const row = renewal.renew(old);
    if (row === undefined) total.rows--;
    else if (detaches) pace.keep(copiedBytes(row.detach(renewal.copy)));
    return row;
  };
  if (detaches) return page(sorted(counted, by, end, pace, renew));
  return page(renewed(sorted(counted, by, end, pace), by, { ...renewal, renew }));
}

/** @returns a function that copies what the stages read of a row's document; undefined if they read nothing */
export function copierFor(stages: readonly Stage[]): ((row: Row) => Copied) | undefined {
  const group = stages.findIndex(({ kind }) => kind === 'group');
  const copies = stages
    .slice(0, group < 0 ? undefined : group)
    .flatMap((stage) => (stage.kind === 'visit' && stage.copy) || []);
  if (copies.length === 0) return undefined;
  return (row) => {
    const copied = {};
    for (const copy of copies) copy(row, copied);
    return copied;
  };
}
