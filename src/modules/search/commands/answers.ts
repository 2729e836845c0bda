/**
 * Search commands build their reply as a tree of plain values, and this file serializes it. Objects
 * and Maps become RESP maps. Undefined properties are omitted.
 */

import type { Work } from '../../../datastructs/work.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import { type Format, JsonMatches, textOf, type Value } from '../value.js';

export class Double {
  constructor(readonly value: number) {}
}

/** A list that is a set in RESP3. */
export class Unordered {
  constructor(readonly items: Answer[]) {}
}

/** Document properties in FORMAT STRING: numbers and JSON inside are sent as strings. */
export class Shown {
  constructor(readonly value: Value) {}
}

export type Answer =
  | string
  | number
  | null
  | Double
  | Unordered
  | Shown
  | JsonMatches
  | Answer[]
  | Map<string, Answer>
  | { [name: string]: Answer | undefined };

/** Reply elements that are written between two yields. */
const PARTS_AT_ONCE = 1000;
const BYTES_PER_PART = 512;

/** Serializes a tree iteratively, so that it can stop after any element. */
class Writing {
  /** The stack of unfinished aggregates, innermost last. */
  private readonly open: { items: Answer[]; at: number; isShown: boolean }[];

  constructor(
    private readonly reply: ReplyWriter,
    answer: Answer,
  ) {
    this.open = [{ items: [answer], at: 0, isShown: false }];
  }

  /** Writes up to `parts` elements. @returns whether the tree is complete */
  some(parts: number): boolean {
    const { open, reply } = this;
    for (let left = parts; left > 0 && open.length > 0; left--) {
      const list = open[open.length - 1];
      const next = list.items[list.at++];
      const item = list.isShown && next instanceof JsonMatches ? next.json : next;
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

  private begin(item: object): Answer[] {
    if (item instanceof Shown) return [item.value];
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
export function flattened(map: object): Answer[] {
  const items: Answer[] = [];
  for (const [name, value] of map instanceof Map ? map : Object.entries(map))
    if (value !== undefined) items.push(name, value);
  return items;
}

export function send({ reply }: Call, answer: Answer): void {
  new Writing(reply, answer).some(Infinity);
}

export function* replyWith(call: Call, work: Work<Answer>): Work {
  const answer = yield* work;
  yield* call.server.longReads.reply((writer) => write(writer, answer));
}

function* write(writer: ReplyWriter, answer: Answer): Work {
  for (const writing = new Writing(writer, answer); !writing.some(PARTS_AT_ONCE); ) yield;
}

/** Makes a handler that runs `work` as a long read and sends its result. */
export function inSlices(work: (call: Call) => Work<Answer>): (call: Call) => void {
  return (call) => call.server.longReads.run(replyWith(call, work(call)));
}

/** The properties of a result, in the requested format. */
export function formatted(properties: Value, format: Format): Answer {
  return format === 'STRING' ? new Shown(properties) : properties;
}

/** The RESP3 reply of FT.SEARCH and FT.AGGREGATE. */
export function resultMap(
  total: number,
  results: Answer[],
  { warnings }: { readonly warnings: Iterable<string> },
  format: Format,
): Answer {
  return {
    attributes: [],
    warning: [...warnings],
    total_results: total,
    format,
    results,
  };
}
