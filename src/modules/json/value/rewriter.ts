/**
 * Builds a new container or string from an old one, front to back: keep some children, drop some,
 * add one. Parts that are kept whole are shared with the old value. Neighbours that fit into one
 * part are merged, so parts are at least half full on average.
 */
import { borrowBuffer } from '../../../datastructs/memory/buffer-pool.js';
import { copyBytes } from '../../../datastructs/memory/move-bytes.js';
import {
  ARRAY,
  endAt,
  escapedBytes,
  headBytes,
  OBJECT,
  STRING,
  skipItems,
  writeHead,
} from './item.js';
import { Big, Json, PART_BYTES, Part } from './json.js';
import { Budget } from './limits.js';
import { filterBytes, writeFilter } from './name-filter.js';
import { allocateJson } from './pool.js';

/** The steps that an allocation counts for. */
const ALLOCATION_STEPS = 3;

const NO_SPARE = Json.empty(ARRAY);
const MAX_SPARE_BYTES = 4096;

export class Rewriter {
  private readonly type: number;
  private readonly source: readonly Part[];
  // The position in the source: the current part, the children and bytes consumed of it, and all
  // children consumed.
  private part = 0;
  private passed = 0;
  private offset = 0;
  private index = 0;

  private readonly done: Part[] = [];
  /** The pieces of the part that is being built. */
  private pieces: Part[] = [];
  private length = 0;
  /** Space for added children, free from `spareAt` on. Neighbours there are copied as one piece. */
  private spare = NO_SPARE;
  private spareAt = 0;

  constructor(
    source: Json,
    private readonly budget: Budget,
  ) {
    this.type = source.type;
    this.source = source.parts();
    budget.spend(ALLOCATION_STEPS + (this.source.length >> 2));
  }

  /** Keeps the source's children before `index`; by default all of them. */
  keepUntil(index = Number.POSITIVE_INFINITY): this {
    for (let piece = this.take(index); piece; piece = this.take(index)) this.addPiece(piece);
    return this;
  }

  dropUntil(index = Number.POSITIVE_INFINITY): this {
    while (this.take(index) !== undefined);
    return this;
  }

  /**
   * Keeps the children before `index`, and replaces that child with `value`, or drops it if `value`
   * is undefined.
   */
  replace(index: number, value: Json | undefined): this {
    const { bytes, start } = this.keepUntil(index).take(index + 1)!;
    if (value === undefined) return this;
    return this.add(value, this.type === OBJECT ? Json.at(bytes, start) : undefined);
  }

  add(value: Json, name?: Json): this {
    const nameBytes = name === undefined ? 0 : itemBytes(name);
    const length = nameBytes + (value.big === undefined ? itemBytes(value) : 0);
    if (this.spareAt + length > this.spare.end) {
      const doubled = Math.min(2 * this.spare.size, MAX_SPARE_BYTES);
      this.spare = allocateJson(this.type, Math.max(length, doubled));
      this.spareAt = this.spare.start;
    }
    const { bytes } = this.spare;
    const start = this.spareAt;
    this.spareAt += length;
    this.budget.spend(ALLOCATION_STEPS);
    if (name !== undefined) writeItem(bytes, start, name);
    if (value.big === undefined) writeItem(bytes, start + nameBytes, value);
    this.addPiece(new Part(bytes, start, start + length, 1, value.big));
    return this;
  }

  addPiece(piece: Part): void {
    if (piece.count === 0) return;
    const length = piece.end - piece.start;
    if (piece.big !== undefined || this.length + length > PART_BYTES) this.closePart();
    const { pieces } = this;
    const last = pieces.length > 0 ? pieces[pieces.length - 1] : undefined;
    if (last?.bytes === piece.bytes && last.end === piece.start)
      pieces[pieces.length - 1] = new Part(
        last.bytes,
        last.start,
        piece.end,
        last.count + piece.count,
      );
    else pieces.push(piece);
    this.length += length;
    if (piece.big !== undefined) this.closePart();
  }

  /** Keeps the remaining children, and returns the new value. */
  finish(): Json {
    const { done, length, type } = this.keepUntil();
    if (done.length === 0 && length <= PART_BYTES) {
      const value = allocateJson(type, length);
      this.join(value.bytes, value.start);
      return value;
    }
    this.closePart();
    return Json.of(new Big(type, done));
  }

  /** Consumes the next children of the source, up to `index` or the end of their part. */
  private take(index: number): Part | undefined {
    const part = this.source[this.part];
    if (part === undefined || this.index >= index) return undefined;
    const left = part.count - this.passed;
    const count = Math.min(left, index - this.index) | 0;
    const start = part.start + this.offset;
    this.index += count;
    if (count === left) {
      this.part++;
      this.passed = 0;
      this.offset = 0;
      return count === part.count ? part : new Part(part.bytes, start, part.end, count);
    }
    const end = skipItems(part.bytes, start, this.type === OBJECT ? 2 * count : count);
    this.passed += count;
    this.offset = end - part.start;
    return new Part(part.bytes, start, end, count);
  }

  private closePart(): void {
    const { length, pieces, type } = this;
    if (pieces.length === 0) return;
    this.length = 0;
    if (pieces.length === 1 && pieces[0]!.memoryBytes > 0) {
      this.done.push(pieces.pop()!);
      return;
    }
    const count = pieces.reduce((sum, piece) => sum + piece.count, 0);
    const bytes = borrowBuffer(length + (type === OBJECT ? filterBytes(count) : 0));
    this.join(bytes, 0);
    if (type === OBJECT) writeFilter(bytes, length);
    this.done.push(new Part(bytes, 0, length, count, pieces[0]!.big).own());
    this.pieces = [];
  }

  private join(target: Uint8Array, from: number): void {
    let at = from;
    for (const { bytes, start, end } of this.pieces) {
      copyBytes(bytes, start, end - start, target, at);
      at += end - start;
    }
    this.budget.spend(ALLOCATION_STEPS, at - from);
  }
}

/**
 * Replaces one child of a container, or drops it if `value` is undefined. While everything is
 * small, as it is for most matches of a path, this takes one allocation and no `Rewriter`.
 */
export function withChild(
  container: Json,
  index: number,
  value: Json | undefined,
  budget: Budget,
): Json {
  const { bytes, end, start, type } = container;
  const added = value === undefined ? 0 : itemBytes(value);
  if (container.big !== undefined || value?.big !== undefined || end - start + added > PART_BYTES)
    return new Rewriter(container, budget).replace(index, value).finish();
  const member = skipItems(bytes, start, type === OBJECT ? 2 * index : index);
  const item = type === OBJECT ? endAt(bytes, member) : member;
  const before = (value === undefined ? member : item) - start;
  const rest = endAt(bytes, item);
  const out = allocateJson(type, before + added + end - rest);
  budget.spend(3 * ALLOCATION_STEPS, out.size);
  copyBytes(bytes, start, before, out.bytes, out.start);
  if (value !== undefined) writeItem(out.bytes, out.start + before, value);
  copyBytes(bytes, rest, end - rest, out.bytes, out.start + before + added);
  return out;
}

/** Inserts values into an array before `index`, or appends them if it is undefined. */
export function withElements(
  array: Json,
  index: number | undefined,
  values: readonly Json[],
  budget: Budget,
): Json {
  const { bytes, end, start } = array;
  let length = end - start;
  for (const value of values) length += value.big === undefined ? itemBytes(value) : PART_BYTES + 1;
  if (array.big !== undefined || length > PART_BYTES) {
    const rewriter = new Rewriter(array, budget).keepUntil(index);
    for (const value of values) rewriter.add(value);
    return rewriter.finish();
  }
  const gap = index === undefined ? end : skipItems(bytes, start, index);
  const out = allocateJson(ARRAY, length);
  budget.spend(ALLOCATION_STEPS * (1 + values.length), length);
  copyBytes(bytes, start, gap - start, out.bytes, out.start);
  let at = out.start + gap - start;
  for (const value of values) {
    writeItem(out.bytes, at, value);
    at += itemBytes(value);
  }
  copyBytes(bytes, gap, end - gap, out.bytes, at);
  return out;
}

/** The elements of an array from `first` up to `end`, which must not exceed their number. */
export function sliceOf(array: Json, first: number, end: number, budget: Budget): Json {
  if (array.big !== undefined)
    return new Rewriter(array, budget).dropUntil(first).keepUntil(end).dropUntil().finish();
  const { bytes } = array;
  const start = skipItems(bytes, array.start, first);
  budget.spend(ALLOCATION_STEPS);
  return detach(new Json(ARRAY, bytes, start, skipItems(bytes, start, end - first)));
}

/** The size of a small value, including its head. */
export function itemBytes({ type, start, end }: Json): number {
  return headBytes(type, end - start) + end - start;
}

export function writeItem(target: Uint8Array, at: number, { type, bytes, start, end }: Json): void {
  copyBytes(bytes, start, end - start, target, writeHead(target, at, type, end - start));
}

/**
 * Copies a value, so that it no longer depends on the bytes that it is a view of. A long one is
 * split into parts.
 */
export function detach(value: Json): Json {
  const { bytes, end, start, type } = value;
  if (value.big !== undefined) return value;
  if (end - start > PART_BYTES) return type === STRING ? cutString(value) : cutContainer(value);
  const copy = allocateJson(type, end - start);
  copyBytes(bytes, start, end - start, copy.bytes, copy.start);
  return copy;
}

function cutString({ bytes, start, end }: Json): Json {
  const out = new Rewriter(Json.empty(STRING), new Budget());
  for (let at = start; at < end;) {
    const first = at;
    const stop = Math.min(end, at + PART_BYTES);
    let count = 0;
    for (; at < stop; count++) at += escapedBytes(bytes, at);
    out.addPiece(new Part(bytes, first, at, count));
  }
  return out.finish();
}

function cutContainer({ type, bytes, start, end }: Json): Json {
  const out = new Rewriter(Json.empty(type), new Budget());
  let first = start;
  let count = 0;
  for (let at = start, next = 0; at < end; at = next) {
    const value = type === ARRAY ? at : endAt(bytes, at);
    next = endAt(bytes, value);
    if (next - first > PART_BYTES) {
      out.addPiece(new Part(bytes, first, at, count));
      first = at;
      count = 0;
    }
    if (next - at <= PART_BYTES) count++;
    else {
      out.add(detach(Json.at(bytes, value)), type === ARRAY ? undefined : Json.at(bytes, at));
      first = next;
    }
  }
  out.addPiece(new Part(bytes, first, end, count));
  return out.finish();
}

export function joinStrings(first: Json, second: Json, budget: Budget): Json {
  const length = first.size + second.size;
  if (first.big === undefined && second.big === undefined && length <= PART_BYTES) {
    const joined = allocateJson(STRING, length);
    budget.spend(2 * ALLOCATION_STEPS, length);
    copyBytes(first.bytes, first.start, first.size, joined.bytes, joined.start);
    copyBytes(second.bytes, second.start, second.size, joined.bytes, joined.start + first.size);
    return joined;
  }
  const out = new Rewriter(first, budget).keepUntil();
  for (const part of second.parts()) out.addPiece(part);
  return out.finish();
}
