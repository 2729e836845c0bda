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
import type { Chunk, Chunks, Column } from './chunks.js';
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
  /** The cost of adding a row. */
  readonly steps: number;
}

/** The column of each reducer. */
type Inputs = (Column | undefined)[];

/** The same for equal values. */
type Key = string | number | null;

const ACCUMULATOR_BYTES = 250;
const PIECES_AT_ONCE = 256;
/** Codes pay off for values that repeat. For unique ones, their maps would outgrow the groups. */
const CODES_MAX = 4096;
const RUN_STEPS = 200;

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
  private readonly groups = new SteadyMap<Key, Group>();
  private readonly reducers: Reducer[];
  /** Serial numbers for the parts of a key with several properties. */
  private readonly codes: Map<Key, number>[] = [];

  constructor(
    private readonly grouping: Grouping,
    private readonly budget: Budget,
  ) {
    this.reducers = [...grouping.reducers.values()];
  }

  *add(chunks: Chunks): Work {
    const { budget, grouping } = this;
    for (const chunk of chunks) {
      if (chunk === undefined) {
        yield;
        continue;
      }
      const keys = grouping.names.map((name) => chunk.column(name));
      const inputs: Inputs = [];
      for (const { input } of this.reducers) {
        inputs.push(input === undefined ? undefined : chunk.column(input));
        if (budget.spend(chunk.length / 16)) yield;
      }
      for (let i = 0; i < chunk.length;) {
        const from = i;
        i = this.addRun(chunk, from, keys, inputs);
        if (i === from) {
          for (const values of groupsOf(keys.map((column) => column[from] ?? null)))
            if (budget.spend(4 + this.addTo(values, chunk, from, inputs))) yield;
          i++;
        } else if (budget.spend(0)) yield;
      }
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
      const { accumulators } = this.groupAt(values, first);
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
    const all = [...names, ...reducers.keys()];
    let order = 0;
    for (const { values, accumulators } of this.groups.values()) {
      const row = new Row(order++);
      let at = 0;
      for (const value of values) row.set(all[at++], value);
      for (const accumulator of accumulators) {
        if (accumulator.finish) yield* accumulator.finish();
        row.set(all[at++], accumulator.result());
      }
      yield row;
      if (this.budget.spend(4 * all.length)) yield;
    }
  }

  /** Adds rows for `RUN_STEPS`, or up to one with a list in its key. @returns the next row */
  private addRun(chunk: Chunk, from: number, keys: Column[], inputs: Inputs): number {
    const values: Value[] = [];
    let steps = 0;
    let i = from;
    for (const { length } = chunk; i < length && steps < RUN_STEPS; i++) {
      let hasList = false;
      for (let at = 0; at < keys.length; at++) {
        values[at] = keys[at][i] ?? null;
        hasList ||= Array.isArray(values[at]);
      }
      if (hasList) break;
      steps += this.addTo(values, chunk, i, inputs);
    }
    this.budget.owe(steps);
    return i;
  }

  /** @returns the steps that it has taken */
  private addTo(values: Value[], chunk: Chunk, i: number, inputs: Inputs): number {
    const { accumulators, steps } = this.groupAt(values, chunk.orderAt(i));
    for (let at = 0; at < inputs.length; at++)
      accumulators[at].add(inputs[at]?.[i] ?? null, chunk, i);
    return steps;
  }

  private groupAt(values: Value[], first: TieBreaker): Group {
    const key = this.keyOfAll(values);
    return this.groups.get(key) ?? this.newGroup(key, values, first);
  }

  private keyOfAll(values: Value[]): Key {
    let key = values.length === 0 ? null : keyOf(values[0]);
    for (let i = 1; i < values.length; i++) {
      const a = this.codeOf(2 * i - 2, key);
      const b = this.codeOf(2 * i - 1, keyOf(values[i]));
      if (a < 0 || b < 0) return values.map(keyOf).map(keyText).join();
      // Each pair gets another number.
      key = a < b ? b * b + a : a * a + a + b;
    }
    return key;
  }

  /** @returns -1, now and later, for a key that has found no room */
  private codeOf(part: number, key: Key): number {
    const codes = (this.codes[part] ??= new Map());
    return codes.get(key) ?? (codes.size < CODES_MAX ? codes.set(key, codes.size).size - 1 : -1);
  }

  private newGroup(key: Key, values: Value[], first: TieBreaker): Group {
    const { budget, reducers } = this;
    const bytes = bytesOf(values);
    budget.keep(2 * bytes + ACCUMULATOR_BYTES * reducers.length);
    budget.owe(4 * values.length);
    const accumulators = reducers.map(({ begin }) => begin(budget));
    const steps = Math.max(1, bytes >> 6) + reducers.length;
    const group = { first, values: values.slice(), accumulators, steps };
    this.groups.set(key, group);
    return group;
  }
}

function keyOf(stored: Value): Key {
  const value = plain(stored);
  if (typeof value === 'number' || value === null) return value;
  // The usual key needs no copy.
  return typeof value === 'string' && value[0] !== '\0' ? value : `\0${identity(value)}`;
}

function keyText(key: Key): string {
  return typeof key === 'string' ? JSON.stringify(key) : String(key);
}

export function* grouped(chunks: Chunks, grouping: Grouping, budget: Budget): Rows {
  const groups = new Groups(grouping, budget);
  yield* groups.add(chunks);
  yield* groups.rows();
}
