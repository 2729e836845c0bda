/**
 * A JSON value. A small one is a view of packed bytes (item.ts). A big string, array or object is a
 * list of parts:
 *
 *     [ items 0..799 ] [ items 800..1499 ] [ item 1500, big itself ] [ items 1501..1720 ]
 *
 * This is a persistent data structure: parts are immutable, and a change builds a new value that
 * shares all parts but one at each level (rewriter.ts). So a small change is cheap, a failed write
 * has changed nothing, and a long read keeps the version that it began with.
 */
import { blockBytes } from '../../../datastructs/memory/arena.js';
import {
  ARRAY,
  bodyAt,
  endAt,
  escapedBytes,
  hasBody,
  OBJECT,
  quickHash,
  type Span,
  STRING,
  skipItems,
  typeAt,
} from './item.js';
import type { Budget } from './limits.js';
import { mayHaveName } from './name-filter.js';

/** The maximum size of a small value, and of a part that has more than one child. */
export const PART_BYTES = 16 * 1024;
export const NO_BYTES = Buffer.alloc(0);
/** The heap overhead of a part. */
const PART_OVERHEAD = 280;

/** A run of consecutive children, or a piece of a string. */
export class Part implements Span {
  /** Its memory usage. 0 marks a view of other bytes, which a big value must not keep. */
  memoryBytes = 0;
  /** See ../stored-parts.ts. The address is 0 outside the arena. */
  references = 0;
  address = 0;

  /**
   * @param count the number of children, or of bytes of the string
   * @param big the part's only child, if that is big; `bytes` then hold only its name
   */
  constructor(
    readonly bytes: Uint8Array,
    readonly start: number,
    readonly end: number,
    readonly count: number,
    readonly big: Big | undefined = undefined,
  ) {}

  /** Marks the part as the owner of its bytes. */
  own(): this {
    this.memoryBytes = PART_OVERHEAD + this.bytes.length + (this.big?.memoryBytes ?? 0);
    return this;
  }
}

export class Big {
  readonly count: number = 0;
  readonly memoryBytes: number = 0;
  references = 0;
  /** How many of its bytes are in the arena, and the size of their blocks. */
  readonly placedBytes: number = 0;
  readonly blockBytes: number = 0;

  constructor(
    readonly type: number,
    readonly parts: readonly Part[],
  ) {
    for (const part of parts) {
      this.count += part.count;
      this.memoryBytes += part.memoryBytes;
      const placed = part.address === 0 ? 0 : part.bytes.length;
      this.placedBytes += placed + (part.big?.placedBytes ?? 0);
      this.blockBytes += blockBytes(placed) + (part.big?.blockBytes ?? 0);
    }
  }
}

export class Json implements Span {
  /** Its location, set during a lookup: it is child number `index` of `parent`. */
  parent: Json | undefined = undefined;
  index = 0;

  /** The span is the body of a small value. */
  constructor(
    readonly type: number,
    readonly bytes: Uint8Array,
    readonly start: number,
    readonly end: number,
    readonly big: Big | undefined = undefined,
  ) {}

  static at(bytes: Uint8Array, at: number): Json {
    return new Json(typeAt(bytes, at), bytes, bodyAt(bytes, at), endAt(bytes, at));
  }

  static of(big: Big): Json {
    return new Json(big.type, NO_BYTES, 0, 0, big);
  }

  static empty(type: number): Json {
    return new Json(type, NO_BYTES, 0, 0);
  }

  get isContainer(): boolean {
    return this.type >= ARRAY;
  }

  get size(): number {
    return this.big?.memoryBytes ?? this.end - this.start;
  }

  /** The number of containers around it. */
  get depth(): number {
    return this.parent === undefined ? 0 : this.parent.depth + 1;
  }

  /** The number of children of a container, or of unescaped bytes in a string. */
  count(): number {
    const { big, bytes, end, type } = this;
    if (big !== undefined) return big.count;
    let count = 0;
    for (let at = this.start; at < end; count++)
      at = type === STRING ? at + escapedBytes(bytes, at) : endAt(bytes, at);
    return type === OBJECT ? count / 2 : count;
  }

  parts(): readonly Part[] {
    return this.big?.parts ?? [new Part(this.bytes, this.start, this.end, this.count())];
  }

  /** @param key a name, or an index; a negative index counts from the end */
  child(key: Json | number, budget: Budget): Json | undefined {
    budget.spend(1 + ((this.big?.parts.length ?? 0) >> 3), this.end - this.start);
    if (typeof key !== 'number') return this.type === OBJECT ? this.member(key, budget) : undefined;
    if (this.type !== ARRAY) return undefined;
    if (this.big !== undefined) budget.spend(0, PART_BYTES);
    const index = key < 0 ? key + this.count() : key;
    return index < 0 ? undefined : new Cursor(this).skip(index).next();
  }

  /** Records that `child` is child number `index` of this value. */
  adopt(child: Json, index: number): Json {
    child.parent = this;
    child.index = index;
    return child;
  }

  private member(name: Json, budget: Budget): Json | undefined {
    if (this.big === undefined) return this.memberIn(this, name, 0);
    const hash = quickHash(name.bytes, name.start, name.end);
    let index = 0;
    for (const part of this.big.parts) {
      if (mayHaveName(part.bytes, part.end, hash)) {
        budget.spend(part.count >> 4);
        const found = this.memberIn(part, name, index);
        if (found !== undefined) return found;
      }
      index += part.count;
    }
    return undefined;
  }

  private memberIn(
    { big, bytes, start, end }: Part | Json,
    name: Json,
    first: number,
  ): Json | undefined {
    for (let at = start, index = first; at < end; index++) {
      const value = endAt(bytes, at);
      if (hasBody(bytes, at, value, name))
        return this.adopt(big === undefined ? Json.at(bytes, value) : Json.of(big), index);
      at = big === undefined ? endAt(bytes, value) : end;
    }
    return undefined;
  }
}

/** Iterates over the children of an array or object. */
export class Cursor {
  private bytes: Uint8Array;
  private at: number;
  private end: number;
  private big: Big | undefined = undefined;
  private nextPart = 0;
  private index = 0;
  private nameAt = 0;

  constructor(private readonly container: Json) {
    this.bytes = container.bytes;
    this.at = container.start;
    this.end = container.end;
  }

  /** The name of the member that `next` returned. A name is always a view, however long it is. */
  get name(): Json {
    return Json.at(this.bytes, this.nameAt);
  }

  next(): Json | undefined {
    if (this.at >= this.end && !this.enterPart()) return undefined;
    const { big, bytes, container } = this;
    this.nameAt = this.at;
    if (container.type === OBJECT) this.at = endAt(bytes, this.at);
    const child = big === undefined ? Json.at(bytes, this.at) : Json.of(big);
    if (big === undefined) this.at = child.end;
    return container.adopt(child, this.index++);
  }

  /** Like `next`, but first skips the scalars up to the next container or the end of the part. */
  nextContainer(budget: Budget): Json | undefined {
    const { bytes, end, index } = this;
    const isObject = this.container.type === OBJECT;
    while (this.big === undefined && this.at < end) {
      const value = isObject ? endAt(bytes, this.at) : this.at;
      if (typeAt(bytes, value) >= ARRAY) break;
      this.at = endAt(bytes, value);
      this.index++;
    }
    budget.spend(this.index - index);
    return this.next();
  }

  skip(count: number): this {
    const goal = this.index + count;
    const width = this.container.type === OBJECT ? 2 : 1;
    while (this.index < goal) {
      if (this.at < this.end) {
        this.at = skipItems(this.bytes, this.at, width);
        this.index++;
        continue;
      }
      const part = this.container.big?.parts[this.nextPart];
      if (part === undefined) break;
      if (this.index + part.count > goal) this.enterPart();
      else {
        this.index += part.count;
        this.nextPart++;
      }
    }
    return this;
  }

  private enterPart(): boolean {
    const part = this.container.big?.parts[this.nextPart];
    if (part === undefined) return false;
    this.nextPart++;
    this.bytes = part.bytes;
    this.at = part.start;
    this.end = part.end;
    this.big = part.big;
    return true;
  }
}
