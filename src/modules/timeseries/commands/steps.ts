/** Work that is cut into short steps, for `longReads`. */

export type Steps<Result = void> = Generator<void, Result, void>;

/** Rows, keys and the like between two yields. */
export const STEP = 256;

/** Visits the items of sorted runs by their rank; of equal ones, that of the earlier run first. */
export function* merge<Rank extends number | string>(
  lengths: readonly number[],
  rankOf: (run: number, at: number) => Rank,
  visit: (run: number, at: number) => void,
): Steps {
  type Head = { run: number; at: number; rank: Rank };
  const isBefore = (a: Head, b: Head) => (a.rank === b.rank ? a.run < b.run : a.rank < b.rank);
  const heap: Head[] = [];
  for (const [run, length] of lengths.entries()) {
    if (length === 0) continue;
    const head = { run, at: 0, rank: rankOf(run, 0) };
    let i = heap.length;
    for (; i > 0 && isBefore(head, heap[(i - 1) >> 1]!); i = (i - 1) >> 1)
      heap[i] = heap[(i - 1) >> 1]!;
    heap[i] = head;
    if (heap.length % STEP === 0) yield;
  }
  for (let n = 1; heap.length > 0; n++) {
    let head = heap[0]!;
    visit(head.run, head.at++);
    if (head.at < lengths[head.run]!) head.rank = rankOf(head.run, head.at);
    else head = heap.pop()!;
    let i = 0;
    for (let child = 1; child < heap.length; i = child, child = 2 * i + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (isBefore(head, heap[child]!)) break;
      heap[i] = heap[child]!;
    }
    if (heap.length > 0) heap[i] = head;
    if (n % STEP === 0) yield;
  }
}

export function* sorted(texts: Iterable<string>): Steps<string[]> {
  let run: string[] = [];
  const runs = [];
  for (const text of texts) {
    if (run.push(text) < STEP) continue;
    runs.push(run.sort());
    run = [];
    yield;
  }
  const all = [...runs, run.sort()];
  const result: string[] = [];
  const textAt = (i: number, at: number) => all[i]![at]!;
  yield* merge(
    all.map(({ length }) => length),
    textAt,
    (i, at) => result.push(textAt(i, at)),
  );
  return result;
}
