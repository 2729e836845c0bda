/** A collection sorted by name, stored as non-empty chunks so that a change shifts only one. */

const MAX_CHUNK = 512;

export class SortedNames<Item extends { readonly name: string }> {
  private readonly chunks: Item[][] = [];

  get(name: string): Item | undefined {
    const [chunk, at] = this.locate(name);
    const item = this.chunks[chunk]?.at(at);
    return item?.name === name ? item : undefined;
  }

  /** @param item its name must not exist yet */
  add(item: Item): void {
    const { chunks } = this;
    const [chunk, at] = this.locate(item.name);
    chunks[chunk] ??= [];
    chunks[chunk].splice(at, 0, item);
    if (chunks[chunk].length > MAX_CHUNK)
      chunks.splice(chunk + 1, 0, chunks[chunk].splice(MAX_CHUNK / 2));
  }

  /** @param item must be in the collection */
  remove(item: Item): void {
    const [chunk, at] = this.locate(item.name);
    this.chunks[chunk].splice(at, 1);
    if (this.chunks[chunk].length === 0) this.chunks.splice(chunk, 1);
  }

  /** Iterates in order, starting at `name`. The collection must not change during iteration. */
  *from(name: string): Generator<Item> {
    const { chunks } = this;
    for (let [chunk, at] = this.locate(name); chunk < chunks.length; chunk++, at = 0)
      while (at < chunks[chunk].length) yield chunks[chunk][at++];
  }

  private locate(name: string): [chunk: number, at: number] {
    const chunk = Math.max(0, countLeading(this.chunks, (items) => items[0].name <= name) - 1);
    return [chunk, countLeading(this.chunks[chunk] ?? [], (item) => item.name < name)];
  }
}

function countLeading<T>(sorted: readonly T[], leads: (one: T) => boolean): number {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1;
    if (leads(sorted[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}
