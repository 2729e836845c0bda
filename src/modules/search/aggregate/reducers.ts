/**
 * GROUPBY and its REDUCE functions. Each group has one accumulator per reducer, which sees the
 * group's rows one by one.
 */

import type { Work } from '../../../datastructs/work.js';
import { best, type Pace } from '../pace.js';
import { bytesOf, JsonMatches, numberOf, textOf, type Value } from '../value.js';
import { Row, type Rows, rowOrder, type SortKeys } from './rows.js';

interface Accumulator {
  add(row: Row): unknown;
  /** Optional long work, such as sorting, between the last row and `result`. */
  finish?(): Work;
  result(): Value;
}

export type Reducer = (pace: Pace) => Accumulator;

const ACCUMULATOR_BYTES = 250;

function itemsOf(value: Value): Value[] {
  if (value === null) return [];
  return Array.isArray(value) ? value : [value];
}

/** A Map key that is the same for equal values. */
function identity(value: Value): string {
  if (value instanceof JsonMatches) return identity(value.first);
  return typeof value === 'string' ? `"${value}` : JSON.stringify(value, forJson);
}

/** JSON has no maps, and would write null for inf, -inf and nan. */
function forJson(_name: string, part: Value): unknown {
  if (part instanceof JsonMatches) return part.first;
  if (part instanceof Map) return [...part];
  return typeof part === 'number' && !Number.isFinite(part) ? { number: String(part) } : part;
}

/**
 * Count, sum, extremes and variance in one pass. Welford's algorithm keeps the variance numerically
 * stable.
 */
class Statistics implements Accumulator {
  count = 0;
  sum = 0;
  min = Infinity;
  max = -Infinity;
  squares = 0;
  private mean = 0;

  constructor(
    private readonly name: string,
    private readonly pick: (all: Statistics) => number,
  ) {}

  add(row: Row): void {
    for (const n of itemsOf(row.at(this.name)).map(numberOf)) {
      if (Number.isNaN(n)) continue;
      const apart = n - this.mean;
      this.mean += apart / ++this.count;
      this.squares += apart * (n - this.mean);
      this.sum += n;
      this.min = Math.min(this.min, n);
      this.max = Math.max(this.max, n);
    }
  }

  result(): number {
    return this.pick(this);
  }
}

const statistic = (pick: (all: Statistics) => number) => (name: string) => () =>
  new Statistics(name, pick);

const distinct =
  (pick: (all: Map<string, Value>) => Value) =>
  (name: string): Reducer =>
  (pace) => {
    const all = new Map<string, Value>();
    return {
      add(row) {
        for (const item of itemsOf(row.at(name))) {
          const before = all.size;
          if (all.set(identity(item), item).size > before) pace.keep(2 * bytesOf(item));
        }
      },
      result: () => pick(all),
    };
  };

/** The reducers whose only argument is one property. */
export const PLAIN_REDUCERS: Readonly<Record<string, (name: string) => Reducer>> = {
  SUM: statistic(({ count, sum }) => (count === 0 ? Number.NaN : sum)),
  AVG: statistic(({ count, sum }) => sum / count),
  MIN: statistic(({ min }) => min),
  MAX: statistic(({ max }) => max),
  STDDEV: statistic(({ count, squares }) => (count < 2 ? 0 : Math.sqrt(squares / (count - 1)))),
  COUNT_DISTINCT: distinct(({ size }) => size),
  COUNT_DISTINCTISH: distinct(({ size }) => size),
  TOLIST: distinct((all) => [...all.values()]),
};

export const counter: Reducer = () => {
  let count = 0;
  return { add: () => count++, result: () => count };
};

export function quantile(name: string, part: number): Reducer {
  return (pace) => {
    let numbers: number[] = [];
    return {
      add(row) {
        for (const n of itemsOf(row.at(name)).map(numberOf)) {
          if (!Number.isNaN(n)) numbers.push(n);
          pace.keep(Float64Array.BYTES_PER_ELEMENT);
        }
      },
      *finish() {
        numbers = yield* best(
          numbers,
          Math.ceil(numbers.length * part) || 1,
          (a, b) => a - b,
          pace,
        );
      },
      result: () => numbers.at(-1) ?? Number.NaN,
    };
  };
}

export function firstValue(name: string, by: SortKeys): Reducer {
  const compare = rowOrder(by);
  return (pace) => {
    let first: Row | undefined;
    return {
      add(row) {
        if (first === undefined) pace.keep(row.bytes);
        if (first === undefined || (by.length > 0 && compare(row, first) < 0)) first = row;
      },
      result: () => first?.at(name) ?? null,
    };
  };
}

export function randomSample(name: string, size: number, random: () => number): Reducer {
  return (pace) => {
    const sample: Value[] = [];
    let seen = 0;
    return {
      add(row) {
        const value = row.at(name);
        if (value === null) return;
        const place = seen++ < size ? sample.length : Math.floor(random() * seen);
        if (seen <= size) pace.keep(bytesOf(value));
        if (place < size) sample[place] = value;
      },
      result: () => sample,
    };
  };
}

/** The COLLECT reducer. @param names the properties to keep; undefined for all */
export function collect(
  names: string[] | undefined,
  by: SortKeys,
  offset: number,
  count: number,
): Reducer {
  return (pace) => {
    const rows: Row[] = [];
    const result: Value[] = [];
    return {
      add(row) {
        pace.keep(2 * row.bytes);
        rows.push(row);
      },
      *finish() {
        for (const row of (yield* best(rows, offset + count, rowOrder(by), pace)).slice(offset)) {
          result.push(
            names === undefined
              ? row
              : new Map(names.filter((name) => row.has(name)).map((name) => [name, row.at(name)])),
          );
          if (pace.spend(2 * row.size)) yield;
        }
      },
      result: () => result,
    };
  };
}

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

export function* grouped(
  rows: Rows,
  names: string[],
  reducers: Map<string, Reducer>,
  pace: Pace,
): Rows {
  const groups = new Map<string, { values: Value[]; accumulators: Accumulator[] }>();
  for (const row of rows) {
    if (!(row instanceof Row)) {
      yield;
      continue;
    }
    for (const values of groupsOf(names.map((name) => row.at(name)))) {
      const key = identity(values.length === 1 ? values[0] : values);
      if (!groups.has(key)) {
        pace.keep(2 * bytesOf(values) + ACCUMULATOR_BYTES * reducers.size);
        groups.set(key, {
          values,
          accumulators: [...reducers.values()].map((begin) => begin(pace)),
        });
      }
      for (const accumulator of groups.get(key)!.accumulators) accumulator.add(row);
      if (pace.spend(4 + reducers.size + key.length / 8)) yield;
    }
  }
  let order = 0;
  for (const { values, accumulators } of groups.values()) {
    const row = new Row(order++);
    for (const accumulator of accumulators) {
      if (accumulator.finish) yield* accumulator.finish();
      values.push(accumulator.result());
    }
    for (const [i, name] of [...names, ...reducers.keys()].entries()) row.set(name, values[i]);
    yield row;
    if (pace.spend(4 * values.length)) yield;
  }
}
