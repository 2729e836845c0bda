/** Serializes values as JSON text: compact, or with JSON.GET's INDENT, NEWLINE and SPACE. */
import { borrowBuffer, returnBuffer } from '../../../datastructs/memory/buffer-pool.js';
import { copyBytes } from '../../../datastructs/memory/move-bytes.js';
import type { Work } from '../../../datastructs/work.js';
import { ARRAY, bodyAt, endAt, OBJECT, type Span, STRING, typeAt } from './item.js';
import { Cursor, type Json, NO_BYTES } from './json.js';
import { type Budget, checkReplyBytes } from './limits.js';

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const CHUNK_BYTES = 256 * 1024;

/**
 * An upper bound on the compact text of a packed body. The worst case is the empty string, which
 * takes one byte and prints as `"",`.
 */
export function maxTextBytes(length: number): number {
  return 3 * length + 2;
}

function opener(type: number): number {
  return type === STRING ? QUOTE : type === ARRAY ? 0x5b : 0x7b;
}

function closer(type: number): number {
  return type === STRING ? QUOTE : type === ARRAY ? 0x5d : 0x7d;
}

/** Writes the compact text of a small value to `out` at `to`. Allocates nothing. @returns its end */
export function printSmall(
  type: number,
  bytes: Uint8Array,
  start: number,
  end: number,
  out: Uint8Array,
  to: number,
): number {
  let at = to;
  if (type >= STRING) out[at++] = opener(type);
  at = printBody(type, bytes, start, end, out, at);
  if (type >= STRING) out[at++] = closer(type);
  return at;
}

function printBody(
  type: number,
  bytes: Uint8Array,
  start: number,
  end: number,
  out: Uint8Array,
  to: number,
): number {
  if (type < ARRAY) {
    copyBytes(bytes, start, end - start, out, to);
    return to + end - start;
  }
  let at = to;
  for (let item = start, i = 0; item < end; i++) {
    const next = endAt(bytes, item);
    if (i > 0) out[at++] = type === OBJECT && (i & 1) === 1 ? COLON : COMMA;
    at = printSmall(typeAt(bytes, item), bytes, bodyAt(bytes, item), next, out, at);
    item = next;
  }
  return at;
}

export interface Layout {
  indent: Uint8Array;
  newline: Uint8Array;
  space: Uint8Array;
}

/** A value, or an array or object of values that exists only for printing. */
export type Printable = Json | Json[] | Map<Json, Printable>;

/** Collects bytes in chunks, so that no single copy is long. */
class Output {
  protected bytes: Buffer = NO_BYTES;
  protected at = 0;
  private chunks: Buffer[] = [];
  private readonly borrowed: Buffer[] = [];
  private total = 0;

  /** @param maxBytes the limit on all that is ever written to it */
  constructor(
    readonly budget: Budget,
    private readonly maxBytes = Number.POSITIVE_INFINITY,
  ) {}

  append(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    copyBytes(bytes, 0, bytes.length, this.bytes, this.at);
    this.at += bytes.length;
    this.budget.spend(0, bytes.length);
  }

  /** The bytes written since the last call. They are valid until `release`. */
  *take(): Work<Buffer> {
    const last = this.closeChunk();
    const { chunks } = this;
    this.chunks = [];
    this.bytes = this.bytes.subarray(last.length);
    if (chunks.length <= 1) return chunks[0] ?? last;
    const whole = this.borrow(chunks.reduce((sum, chunk) => sum + chunk.length, 0));
    let at = 0;
    for (const chunk of chunks) {
      whole.set(chunk, at);
      at += chunk.length;
      if (this.budget.shouldYield(1, chunk.length >> 2)) yield;
    }
    return whole;
  }

  /** Returns its buffers to the pool. All that was written must have been taken and used. */
  release(): void {
    this.bytes = NO_BYTES;
    while (this.borrowed.length > 0) returnBuffer(this.borrowed.pop()!);
  }

  protected reserve(more: number): void {
    if (this.at + more <= this.bytes.length) return;
    this.closeChunk();
    this.bytes = this.borrow(Math.max(more, CHUNK_BYTES));
  }

  private borrow(length: number): Buffer {
    const buffer = borrowBuffer(length);
    this.borrowed.push(buffer);
    return buffer;
  }

  private closeChunk(): Buffer {
    const chunk = this.bytes.subarray(0, this.at);
    if (this.at > 0) this.chunks.push(chunk);
    this.total += this.at;
    this.at = 0;
    checkReplyBytes(this.total, this.maxBytes);
    return chunk;
  }
}

export class Printer extends Output {
  /** Undefined for compact output. */
  layout: Layout | undefined = undefined;

  *text(value: Printable): Work<Buffer> {
    yield* this.print(value, 0);
    return yield* this.take();
  }

  private print(value: Printable, depth: number): Work {
    if (value instanceof Map) return this.laidOut(OBJECT, value, depth);
    if (Array.isArray(value)) return this.laidOut(ARRAY, value.entries(), depth);
    if (this.layout === undefined || !value.isContainer)
      return this.compact(value.type, value.big?.parts ?? [value]);
    return this.laidOut(value.type, entriesOf(value), depth);
  }

  private *compact(type: number, parts: readonly (Span & Pick<Json, 'big'>)[]): Work {
    if (type >= STRING) this.byte(opener(type));
    for (let i = 0; i < parts.length; i++) {
      const { big, bytes, start, end } = parts[i]!;
      if (i > 0 && type !== STRING) this.byte(COMMA);
      this.reserve(maxTextBytes(end - start));
      this.at = printBody(type, bytes, start, end, this.bytes, this.at);
      if (this.budget.shouldYield(1, end - start)) yield;
      if (big === undefined) continue;
      if (type === OBJECT) this.byte(COLON);
      yield* this.compact(big.type, big.parts);
    }
    if (type >= STRING) this.byte(closer(type));
  }

  private *laidOut(
    type: number,
    entries: Iterable<[Json | number, Printable]>,
    depth: number,
  ): Work {
    const { layout } = this;
    let count = 0;
    this.byte(opener(type));
    for (const [key, value] of entries) {
      if (count++ > 0) this.byte(COMMA);
      if (layout !== undefined) yield* this.newLine(layout, depth + 1);
      if (typeof key !== 'number') {
        yield* this.print(key, depth);
        this.byte(COLON);
        if (layout !== undefined) this.append(layout.space);
      }
      yield* this.print(value, depth + 1);
    }
    if (layout !== undefined && count > 0) yield* this.newLine(layout, depth);
    this.byte(closer(type));
  }

  private *newLine({ indent, newline }: Layout, depth: number): Work {
    for (let i = 0; i <= depth; i++) {
      this.append(i === 0 ? newline : indent);
      if (this.budget.shouldYield(1)) yield;
    }
  }

  private byte(c: number): void {
    this.reserve(1);
    this.bytes[this.at++] = c;
  }
}

function* entriesOf(container: Json): Generator<[Json | number, Json]> {
  const cursor = new Cursor(container);
  for (let child = cursor.next(); child; child = cursor.next())
    yield [container.type === OBJECT ? cursor.name : child.index, child];
}
