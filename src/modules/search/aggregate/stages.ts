/**
 * A pipeline as a list of stages, with its implicit loads spelled out. One server chains them all. A cluster
 * runs the first ones on the shards, and the rest on the coordinator (../cluster/aggregate.ts).
 */
import type { Pace } from '../pace.js';
import type { Copied } from './document-copy.js';
import { type Grouping, grouped } from './groups.js';
import { paged, type Row, type Rows, type SortKeys, sorted, visited } from './rows.js';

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

export function chained(input: Rows, stages: readonly Stage[], pace: Pace): Rows {
  return stages.reduce((rows, stage) => {
    if (stage.kind === 'visit') return visited(rows, stage.visit, stage.cost, pace);
    return stage.kind === 'group' ? grouped(rows, stage, pace) : arranged(rows, stage, pace);
  }, input);
}

function arranged(input: Rows, { by, end, readsOn, start, total }: Arrange, pace: Pace): Rows {
  const counted = visited(input, () => ++total.rows > 0, 1, pace);
  const rows = by.length > 0 ? sorted(counted, by, end, pace) : counted;
  return paged(rows, start, end, readsOn ? Infinity : end);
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
