/**
 * An inverted index of the series of one database: label name → value → series. Strings are latin1.
 */
import { SteadyMap } from '../../datastructs/steady-map.js';

export type Label = readonly [name: string, value: string];

export interface Labelled {
  readonly labels: readonly Label[];
}

export interface LabelFilter {
  readonly name: string;
  /** Undefined matches any value. */
  readonly values: ReadonlySet<string> | undefined;
  /** Whether a series must have such a label, or must not have it. */
  readonly isWanted: boolean;
}

/**
 * The series with one label. A label such as an ID has only one, which needs no collection. Several
 * are not in a Set, because TS.ALTER removes and adds the same series repeatedly.
 */
type Holders<Item extends Labelled> = Item | SteadyMap<Item, Item>;

export class LabelIndex<Item extends Labelled> {
  /** Increases when a series loses its labels. */
  version = 0;
  /** All series that have at least one label. */
  private readonly all = new SteadyMap<Item, Item>();
  private readonly byName = new SteadyMap<string, SteadyMap<string, Holders<Item>>>();

  add(item: Item): void {
    if (item.labels.length > 0) this.all.set(item, item);
    for (const [name, value] of item.labels) {
      const byValue = this.byName.get(name) ?? new SteadyMap<string, Holders<Item>>();
      const holders = byValue.get(value);
      byValue.set(value, holders === undefined ? item : asMap(holders).set(item, item));
      this.byName.set(name, byValue);
    }
  }

  remove(item: Item): void {
    this.version++;
    this.all.delete(item);
    for (const [name, value] of item.labels) {
      const byValue = this.byName.get(name);
      const holders = byValue?.get(value);
      const wasLast =
        holders instanceof SteadyMap
          ? holders.delete(item) && holders.size === 0
          : holders === item;
      if (wasLast) byValue!.delete(value);
      if (byValue?.size === 0) this.byName.delete(name);
    }
  }

  /**
   * The series that pass the most selective filter. The caller tests the other filters. They are
   * copied, because new labels could move a series to a set that the caller has already read.
   */
  candidates(filters: readonly LabelFilter[]): { lists: Item[][]; others: LabelFilter[] } {
    let passed: LabelFilter | undefined;
    let best = [this.all];
    let fewest = this.all.size;
    for (const filter of filters) {
      const { name, values, isWanted } = filter;
      if (!isWanted || values === undefined) continue;
      const byValue = this.byName.get(name);
      const sets = [...values].flatMap((value) => byValue?.get(value) ?? []).map(asMap<Item>);
      const count = sets.reduce((sum, { size }) => sum + size, 0);
      if (count <= fewest) [best, fewest, passed] = [sets, count, filter];
    }
    return {
      lists: best.map((items) => [...items.values()]),
      others: filters.filter((filter) => filter !== passed),
    };
  }
}

function asMap<Item extends Labelled>(holders: Holders<Item>): SteadyMap<Item, Item> {
  return holders instanceof SteadyMap ? holders : new SteadyMap<Item, Item>().set(holders, holders);
}

export function passes({ labels }: Labelled, { name, values, isWanted }: LabelFilter): boolean {
  return labels.some((label) => label[0] === name && (values?.has(label[1]) ?? true)) === isWanted;
}
