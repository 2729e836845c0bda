/**
 * GROUPBY. Each group has one accumulator per reducer (reducers.ts). Groups come out in the order of their
 * first rows. In a cluster, each shard groups its own rows, and the coordinator merges the partial groups.
 */

import { SteadyMap } from '../../../datastructs/steady-map.js';
import type { Work } from '../../../datastructs/work.js';
import type { Budget } from '../budget.js';
import { compareTieBreakers, type TieBreaker } from '../indexing/doc.js';
import { topK } from '../top-k.js';
import { bytesOf, plain, revived, textOf, type Value } from '../value.js';
import { type Accumulator, identity, type Reducer } from './reducers.js';
import { Row, type Rows } from './rows.js';

export interface Grouping {
  readonly names: string[];
  readonly reducers: Map<string, Reducer>;
}

/** A shard's share of a group. A large one is sent as several of these. */
export type PartialGroup = readonly [first: TieBreaker, values: Value[], pieces: unknown[][]];

interface Group {
  readonly first: TieBreaker;
  readonly values: Value[];
  readonly accumulators: Accumulator[];
}

const ACCUMULATOR_BYTES = 250;
const PIECES_AT_ONCE = 256;

/** The group keys of a row. A row with a list value belongs to the group of each item. */
function* groupsOf(values: Value[]): Generator<Value[]> {
  const at = values.findIndex(Array.isArray);
  if (at < 0) yield values;
  else {
    const items = values[at] as Value[];
    for (const item of items.length > 0 ? items : [null])
      yield* groupsOf(values.with(at, Array.isArray(item) ? textOf(item) : item));
  }
}

export class Groups {
  private readonly groups = new SteadyMap<string, Group>();

  constructor(
    private readonly grouping: Grouping,
    private readonly budget: Budget,
  ) {}

  *add(rows: Rows): Work {
    const { names } = this.grouping;
    for (const row of rows) {
      if (!(row instanceof Row)) {
        yield;
        continue;
      }
      const values = names.map((name) => row.at(name));
      if (values.some(Array.isArray)) {
        for (const each of groupsOf(values)) if (this.addTo(each, row)) yield;
      } else if (this.addTo(values, row)) yield;
    }
  }

  *partials(): Work<PartialGroup[]> {
    const partials: PartialGroup[] = [];
    for (const { accumulators, first, values } of this.groups.values()) {
      const states: unknown[][] = [];
      for (const accumulator of accumulators) {
        const pieces: unknown[] = [];
        states.push(pieces);
        if (accumulator.prune) yield* accumulator.prune();
        for (const piece of accumulator.state()) {
          pieces.push(piece);
          if (this.budget.spend(2)) yield;
        }
      }
      const most = Math.max(1, ...states.map(({ length }) => length));
      for (let at = 0; at < most; at += PIECES_AT_ONCE) {
        partials.push([first, values, states.map((all) => all.slice(at, at + PIECES_AT_ONCE))]);
        if (this.budget.spend(4 + 4 * states.length)) yield;
      }
    }
    return partials;
  }

  /** @param partials the `partials` of all shards, one after the other */
  *merge(partials: readonly PartialGroup[]): Work {
    const { budget } = this;
    // One row can be the first of several groups. Those stay in their shard's order.
    const byFirstRow = (a: number, b: number) =>
      compareTieBreakers(partials[a][0], partials[b][0]) || a - b;
    for (const at of yield* topK([...partials.keys()], Infinity, byFirstRow, budget)) {
      const [first, sent, pieces] = partials[at];
      const values = sent.map(revived);
      const { accumulators } = this.groupAt(keyOf(values), values, first);
      for (const [i, accumulator] of accumulators.entries())
        for (const piece of pieces[i]) {
          accumulator.merge(piece);
          if (budget.spend(8)) yield;
        }
      if (budget.spend(4)) yield;
    }
  }

  *rows(): Rows {
    const { names, reducers } = this.grouping;
    let order = 0;
    for (const { values, accumulators } of this.groups.values()) {
      const row = new Row(order++);
      for (const accumulator of accumulators) {
        if (accumulator.finish) yield* accumulator.finish();
        values.push(accumulator.result());
      }
      for (const [i, name] of [...names, ...reducers.keys()].entries()) row.set(name, values[i]);
      yield row;
      if (this.budget.spend(4 * values.length)) yield;
    }
  }

  /** @returns whether it is time to yield */
  private addTo(values: Value[], row: Row): boolean {
    const key = keyOf(values);
    const { accumulators } = this.groupAt(key, values, row.order);
    for (const accumulator of accumulators) accumulator.add(row);
    return this.budget.spend(4 + accumulators.length + key.length / 8);
  }

  private groupAt(key: string, values: Value[], first: TieBreaker): Group {
    let group = this.groups.get(key);
    if (group !== undefined) return group;
    const { grouping, budget } = this;
    budget.keep(2 * bytesOf(values) + ACCUMULATOR_BYTES * grouping.reducers.size);
    const accumulators = [...grouping.reducers.values()].map((begin) => begin(budget));
    group = { first, values, accumulators };
    this.groups.set(key, group);
    return group;
  }
}

function keyOf(values: Value[]): string {
  const value = values.length === 1 ? plain(values[0]) : values;
  // The usual key needs no copy.
  return typeof value === 'string' && value[0] !== '\0' ? value : `\0${identity(value)}`;
}

export function* grouped(rows: Rows, grouping: Grouping, budget: Budget): Rows {
  const groups = new Groups(grouping, budget);
  yield* groups.add(rows);
  yield* groups.rows();
}
