/**
 * Search commands build their reply as a tree of plain values, and this file serializes it. Objects
 * and Maps become RESP maps. Undefined properties are omitted.
 */

import type { Work } from '../../../datastructs/work.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import { type Format, JsonMatches, textOf, type Value, Verbatim } from '../value.js';

export class Double {
  constructor(readonly value: number) {}
}

/** A list that is a set in RESP3. */
export class Unordered {
  constructor(readonly items: ReplyTree[]) {}
}

/** Document properties in FORMAT STRING: numbers and JSON inside are sent as strings. */
export class Shown {
  /** @param isFlat whether a map is sent as an array in RESP3 too */
  constructor(
    readonly value: Value,
    readonly isFlat = false,
  ) {}
}

export type ReplyTree =
  | string
  | number
  | null
  | Double
  | Unordered
  | Shown
  | Verbatim
  | ReplyTree[]
  | Map<string, ReplyTree>
  | { [name: string]: ReplyTree | undefined };

/** Reply elements that are written between two yields. */
const PARTS_AT_ONCE = 1000;
const BYTES_PER_PART = 512;

/** Serializes a tree iteratively, so that it can stop after any element. */
class Writing {
  /** The stack of unfinished aggregates, innermost last. */
  private readonly open: { items: ReplyTree[]; at: number; isShown: boolean }[];

  constructor(
    private readonly reply: ReplyWriter,
    tree: ReplyTree,
  ) {
    this.open = [{ items: [tree], at: 0, isShown: false }];
  }

  /** Writes up to `parts` elements. @returns whether the tree is complete */
  some(parts: number): boolean {
    const { open, reply } = this;
    for (let left = parts; left > 0 && open.length > 0; left--) {
      const list = open[open.length - 1];
      const next = list.items[list.at++];
      const item = list.isShown && next instanceof Verbatim ? next.text : next;
      if (item === undefined) open.pop();
      else if (typeof item === 'string') {
        reply.bulkText(item);
        left -= item.length / BYTES_PER_PART;
      } else if (item === null) reply.nil();
      else if (item instanceof Double) reply.double(item.value);
      else if (typeof item === 'object')
        open.push({
          items: this.begin(item),
          at: 0,
          isShown: list.isShown || item instanceof Shown,
        });
      else if (list.isShown) reply.bulkText(textOf(item));
      else if (Number.isSafeInteger(item)) reply.int(item);
      else reply.double(item);
    }
    return open.length === 0;
  }

  private begin(item: object): ReplyTree[] {
    if (item instanceof Shown)
      return [item.isFlat && item.value instanceof Map ? flattened(item.value) : item.value];
    if (item instanceof JsonMatches) return this.begin(item.expanded());
    if (item instanceof Unordered) {
      this.reply.set(item.items.length);
      return item.items;
    }
    if (Array.isArray(item)) {
      this.reply.array(item.length);
      return item;
    }
    const items = flattened(item);
    this.reply.map(items.length / 2);
    return items;
  }
}

/** Names and values, alternating. */
export function flattened(map: object): ReplyTree[] {
  const items: ReplyTree[] = [];
  for (const [name, value] of map instanceof Map ? map : Object.entries(map))
    if (value !== undefined) items.push(name, value);
  return items;
}

export function send({ reply }: Call, tree: ReplyTree): void {
  new Writing(reply, tree).some(Infinity);
}

export function* replyWith(call: Call, work: Work<ReplyTree>): Work {
  const tree = yield* work;
  yield* call.server.longReads.reply((writer) => write(writer, tree));
}

function* write(writer: ReplyWriter, tree: ReplyTree): Work {
  for (const writing = new Writing(writer, tree); !writing.some(PARTS_AT_ONCE);) yield;
}

/** Makes a handler that runs `work` as a long read and sends its result. */
export function inSlices(work: (call: Call) => Work<ReplyTree>): (call: Call) => void {
  return (call) => call.server.longReads.run(replyWith(call, work(call)));
}

/** The properties of a result, in the requested format. */
export function formatted(properties: Value, format: Format, hasMaps: boolean): ReplyTree {
  return format === 'STRING' ? new Shown(properties, !hasMaps) : properties;
}

/** The RESP3 reply of FT.SEARCH and FT.AGGREGATE. */
export function resultMap(
  total: number,
  results: ReplyTree[],
  { warnings }: { readonly warnings: Iterable<string> },
  format: Format,
): ReplyTree {
  return {
    attributes: [],
    warning: [...warnings],
    total_results: total,
    format,
    results,
  };
}
