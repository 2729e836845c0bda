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

export class LabelIndex<Item extends Labelled> {
  /** Increases when a series loses its labels. */
  version = 0;
  /** All series that have at least one label. */
  private readonly all = new Set<Item>();
  private readonly byName = new Map<string, SteadyMap<string, Set<Item>>>();

  add(item: Item): void {
    for (const [name, value] of item.labels) {
      const byValue = this.byName.get(name) ?? new SteadyMap<string, Set<Item>>();
      byValue.set(value, (byValue.get(value) ?? new Set<Item>()).add(item));
      this.byName.set(name, byValue);
      this.all.add(item);
    }
  }

  remove(item: Item): void {
    this.version++;
    this.all.delete(item);
    for (const [name, value] of item.labels) {
      const byValue = this.byName.get(name);
      const items = byValue?.get(value);
      if (items?.delete(item) && items.size === 0) byValue!.delete(value);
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
      const sets = [...values].flatMap((value) => this.byName.get(name)?.get(value) ?? []);
      const count = sets.reduce((sum, { size }) => sum + size, 0);
      if (count <= fewest) [best, fewest, passed] = [sets, count, filter];
    }
    return {
      lists: best.map((items) => [...items]),
      others: filters.filter((filter) => filter !== passed),
    };
  }
}

export function passes({ labels }: Labelled, { name, values, isWanted }: LabelFilter): boolean {
  return labels.some((label) => label[0] === name && (values?.has(label[1]) ?? true)) === isWanted;
}
