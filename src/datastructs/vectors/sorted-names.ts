/** Things in the order of their names: sorted chunks, none of them empty. No change moves more than one chunk. */

const MAX_CHUNK = 512;

export class SortedNames<Item extends { readonly name: string }> {
  private readonly chunks: Item[][] = [];

  get(name: string): Item | undefined {
    const [chunk, at] = this.locate(name);
    const item = this.chunks[chunk]?.at(at);
    return item?.name === name ? item : undefined;
  }

  /** @param item with a new name */
  add(item: Item): void {
    const { chunks } = this;
    const [chunk, at] = this.locate(item.name);
    chunks[chunk] ??= [];
    chunks[chunk].splice(at, 0, item);
    if (chunks[chunk].length > MAX_CHUNK)
      chunks.splice(chunk + 1, 0, chunks[chunk].splice(MAX_CHUNK / 2));
  }

  /** @param item one that is there */
  remove(item: Item): void {
    const [chunk, at] = this.locate(item.name);
    this.chunks[chunk].splice(at, 1);
    if (this.chunks[chunk].length === 0) this.chunks.splice(chunk, 1);
  }

  /** Those with this name or a later one. Nothing may change meanwhile. */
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
  for (let high = sorted.length; low < high; ) {
    const middle = (low + high) >> 1;
    if (leads(sorted[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}
