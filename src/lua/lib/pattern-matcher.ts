/**
 * A backtracking matcher for compiled Lua patterns (pattern.ts) that runs a bounded number of steps
 * at a time.
 *
 * PUC Lua's matcher (lstrlib.c) is recursive. This one keeps its backtrack points on an explicit
 * stack, three cells per frame, so that it can pause anywhere. A pattern with catastrophic
 * backtracking, such as (.-.-.-)x, then does not block the event loop.
 *
 *     item    pc         position                         low
 *     a?      the item   where to continue without it
 *     a* a+   the item   the end of the last attempt      the lowest end allowed
 *     a-      the item   the end of the last attempt
 *     ( ()    the item   (undoes opening the capture)
 *     )       the item   the capture's index, to reopen it
 *
 * An item has at most one frame, so the stack is never longer than the pattern. Frames that only
 * undo captures are omitted while there is no backtrack point below them.
 *
 * Hot path: a step allocates nothing, and takes about as long as one Lua operation.
 */
import type { LuaRuntime } from '../runtime.js';
import { OP_SIZE, Op, type Pattern } from './pattern.js';
import { ANY_BYTE } from './pattern-class.js';

/** The result of `search`. */
export const Outcome = { NOT_FOUND: 0, FOUND: 1, PAUSED: 2 } as const;
export type Outcome = (typeof Outcome)[keyof typeof Outcome];

/** The steps tried before a call falls back to a generator, and between two budget checks. */
export const STRIDE = 1000;

const MAX_CAPTURES = 32;
/** Special capture lengths: a capture that is still open, and a position capture. */
const UNFINISHED = -1;
const POSITION = -2;

const FRAME_SIZE = 3;

/** The most bytes that one backtracking step may skip. */
const MAX_SKIP = 32;

export class Matcher {
  /** The start of the match, and the position after its end. */
  start = 0;
  matchEnd = 0;
  /** The number of captures. */
  level = 0;
  /** The unused part of the last `search` budget; negative if it overran slightly. */
  left = 0;

  private source = '';
  private pattern: Pattern | undefined = undefined;
  private readonly captureStart = new Int32Array(MAX_CAPTURES);
  private readonly captureLength = new Int32Array(MAX_CAPTURES);
  private stack = new Int32Array(FRAME_SIZE * 32);
  private top = 0;
  private pc = 0;
  private position = 0;
  /** The progress within the instruction at which the search paused; -1 at its start. */
  private inside = -1;
  private depth = 0;

  constructor(private readonly lua: LuaRuntime) {}

  /** Prepares a search from a 0-based position. */
  begin(source: string, pattern: Pattern, start: number): void {
    this.source = source;
    this.pattern = pattern;
    this.goTo(start);
  }

  /** Prepares another search in the same string. */
  goTo(start: number): void {
    this.start = start;
    this.position = start;
    this.pc = 0;
    this.top = 0;
    this.level = 0;
    this.inside = -1;
  }

  /** Drops the string, so that it can be garbage collected. */
  release(): void {
    this.source = '';
    this.pattern = undefined;
  }

  /**
   * Searches for the first match, or resumes the search after PAUSED.
   * @param budget the most steps to take
   * @throws LuaError for a malformed pattern
   */
  search(budget: number): Outcome {
    const pattern = this.pattern!;
    const { source } = this;
    const { sets } = pattern;
    const end = source.length;
    let { code } = pattern;
    let { pc, position, inside } = this;
    let left = budget;

    for (;;) {
      if (--left < 0) return this.pause(pc, position, inside);
      const operand = code[pc + 1]!;
      switch (code[pc]) {
        case Op.CHAR:
          if (position < end && source.charCodeAt(position) === operand) {
            position++;
            pc += OP_SIZE;
            continue;
          }
          break;
        case Op.ANY:
          if (position < end) {
            position++;
            pc += OP_SIZE;
            continue;
          }
          break;
        case Op.SET:
          if (position < end && sets[operand]![source.charCodeAt(position)] !== 0) {
            position++;
            pc += OP_SIZE;
            continue;
          }
          break;
        case Op.OPTIONAL:
          if (position < end && sets[operand]![source.charCodeAt(position)] !== 0) {
            this.push(pc, position, 0);
            position++;
          }
          pc += OP_SIZE;
          continue;
        case Op.STAR:
        case Op.PLUS: {
          const set = sets[operand]!;
          const from = inside < 0 ? position : inside;
          if (set === ANY_BYTE) position = end;
          else {
            const limit = left < end - position ? position + left : end;
            left -= limit - position;
            while (position < limit && set[source.charCodeAt(position)] !== 0) position++;
            left += limit - position;
            if (position === limit && limit < end) return this.pause(pc, position, from);
          }
          inside = -1;
          const low = code[pc] === Op.PLUS ? from + 1 : from;
          if (position < low) break;
          pc += OP_SIZE;
          // No backtrack point is needed if the match cannot get shorter or the pattern ends here.
          if (position === low || code[pc] === Op.AT_END || code[pc] === Op.MATCHED) continue;
          this.push(pc - OP_SIZE, position, low);
          continue;
        }
        case Op.MINUS:
          this.push(pc, position, 0);
          pc += OP_SIZE;
          continue;
        case Op.OPEN:
        case Op.POSITION: {
          const { level } = this;
          if (level === MAX_CAPTURES) throw this.lua.error('too many captures');
          this.captureStart[level] = position;
          this.captureLength[level] = code[pc] === Op.OPEN ? UNFINISHED : POSITION;
          this.level = level + 1;
          if (this.top > 0) this.push(pc, 0, 0);
          pc += OP_SIZE;
          continue;
        }
        case Op.CLOSE: {
          const index = this.openCapture();
          this.captureLength[index] = position - this.captureStart[index]!;
          if (this.top > 0) this.push(pc, index, 0);
          pc += OP_SIZE;
          continue;
        }
        case Op.BALANCE: {
          if (inside < 0) {
            if (position >= end || source.charCodeAt(position) !== operand >> 8) break;
            this.depth = 1;
            position++;
          }
          const limit = left < end - position ? position + left : end;
          left -= limit - position;
          position = this.balance(position, limit, operand);
          if (this.depth > 0 && limit < end) return this.pause(pc, position, 0);
          inside = -1;
          if (this.depth > 0) break;
          pc += OP_SIZE;
          continue;
        }
        case Op.FRONTIER: {
          const set = sets[operand]!;
          const before = position === 0 ? 0 : source.charCodeAt(position - 1);
          const here = position === end ? 0 : source.charCodeAt(position);
          if (set[before] !== 0 || set[here] === 0) break;
          pc += OP_SIZE;
          continue;
        }
        case Op.BACK_REFERENCE: {
          const length = this.finishedLength(operand);
          if (length < 0 || length > end - position) break;
          const done = inside < 0 ? 0 : inside;
          const limit = left < length - done ? done + left : length;
          left -= limit - done;
          inside = -1;
          if (!this.isEqual(this.captureStart[operand]!, position, done, limit)) break;
          if (limit < length) return this.pause(pc, position, limit);
          position += length;
          pc += OP_SIZE;
          continue;
        }
        case Op.AT_END:
          if (position !== end) break;
          return this.found(position, left);
        case Op.MATCHED:
          return this.found(position, left);
        case Op.MORE:
          pattern.compileMore();
          code = pattern.code;
          continue;
        default:
          throw this.lua.error(pattern.message(operand));
      }
      // The item failed: backtrack to the last item that has an alternative.
      pc = this.backtrack(code, sets, end);
      if (pc >= 0) {
        position = this.position;
        continue;
      }
      if (pattern.isAnchored || this.start >= end) {
        this.left = left;
        return Outcome.NOT_FOUND;
      }
      position = this.nextStart(pattern.first, end, left);
      left -= position - this.start;
      if (position === end && pattern.first !== undefined) {
        this.left = left;
        return Outcome.NOT_FOUND;
      }
      this.start = position;
      this.level = 0;
      pc = 0;
    }
  }

  /** The matched text. */
  whole(): string {
    return this.lua.storable(this.source.substring(this.start, this.matchEnd));
  }

  /**
   * A capture, or the whole match if the pattern has none.
   * @param index 0-based
   */
  capture(index: number): string | number {
    if (index >= this.level) {
      if (index > 0) throw this.lua.error('invalid capture index');
      return this.whole();
    }
    const length = this.captureLength[index]!;
    if (length === UNFINISHED) throw this.lua.error('unfinished capture');
    const start = this.captureStart[index]!;
    return length === POSITION
      ? start + 1
      : this.lua.storable(this.source.substring(start, start + length));
  }

  /** The captures as string.match returns them: the whole match if there are none. */
  captures(): string | number | (string | number)[] {
    if (this.level <= 1) return this.capture(0);
    const all: (string | number)[] = [];
    for (let i = 0; i < this.level; i++) all.push(this.capture(i));
    return all;
  }

  private pause(pc: number, position: number, inside: number): Outcome {
    this.pc = pc;
    this.position = position;
    this.inside = inside;
    this.left = 0;
    return Outcome.PAUSED;
  }

  private found(position: number, left: number): Outcome {
    this.matchEnd = position;
    this.left = left;
    return Outcome.FOUND;
  }

  private push(pc: number, position: number, low: number): void {
    const { top } = this;
    if (top === this.stack.length) {
      const longer = new Int32Array(top * 2);
      longer.set(this.stack);
      this.stack = longer;
    }
    const { stack } = this;
    stack[top] = pc;
    stack[top + 1] = position;
    stack[top + 2] = low;
    this.top = top + FRAME_SIZE;
  }

  /** @returns the pc to continue at, with `position` set; -1 if no alternative is left */
  private backtrack(code: Int32Array, sets: Uint8Array[], end: number): number {
    const { stack } = this;
    let { top } = this;
    while (top > 0) {
      const pc = stack[top - 3]!;
      const position = stack[top - 2]!;
      switch (code[pc]) {
        case Op.OPTIONAL:
          this.position = position;
          this.top = top - FRAME_SIZE;
          return pc + OP_SIZE;
        case Op.STAR:
        case Op.PLUS: {
          const low = stack[top - 1]!;
          let shorter = position - 1;
          if (code[pc + OP_SIZE] === Op.CHAR) shorter = this.skipBack(shorter, low, code[pc + 3]!);
          this.position = shorter;
          stack[top - 2] = shorter;
          this.top = shorter > low ? top : top - FRAME_SIZE;
          return pc + OP_SIZE;
        }
        case Op.MINUS:
          if (position < end && sets[code[pc + 1]!]![this.source.charCodeAt(position)] !== 0) {
            this.position = position + 1;
            stack[top - 2] = position + 1;
            this.top = top;
            return pc + OP_SIZE;
          }
          break;
        case Op.CLOSE:
          this.captureLength[position] = UNFINISHED;
          break;
        default:
          this.level--;
      }
      top -= FRAME_SIZE;
    }
    this.top = 0;
    return -1;
  }

  /** Skips back toward the previous occurrence of `byte`, past positions that cannot match. */
  private skipBack(position: number, low: number, byte: number): number {
    const { source } = this;
    const limit = Math.max(low, position - MAX_SKIP);
    let at = position;
    while (at > limit && source.charCodeAt(at) !== byte) at--;
    return at;
  }

  /** The next position where a match could start, scanning at most `steps` bytes. */
  private nextStart(first: Uint8Array | undefined, end: number, steps: number): number {
    const { source } = this;
    let start = this.start + 1;
    if (first === undefined) return start;
    const limit = steps < end - start ? start + steps : end;
    while (start < limit && first[source.charCodeAt(start)] === 0) start++;
    return start;
  }

  /** Scans to the end of a %b item, or to `limit`. `depth` is 0 if the end was found. */
  private balance(from: number, limit: number, operand: number): number {
    const { source } = this;
    const open = operand >> 8;
    const close = operand & 255;
    let { depth } = this;
    let position = from;
    while (position < limit && depth > 0) {
      const byte = source.charCodeAt(position++);
      if (byte === close) depth--;
      else if (byte === open) depth++;
    }
    this.depth = depth;
    return position;
  }

  private openCapture(): number {
    for (let index = this.level - 1; index >= 0; index--) {
      if (this.captureLength[index] === UNFINISHED) return index;
    }
    throw this.lua.error('invalid pattern capture');
  }

  /** The length of the capture for a back-reference (%1 … %9); negative for a position capture. */
  private finishedLength(index: number): number {
    if (index < 0 || index >= this.level || this.captureLength[index] === UNFINISHED) {
      throw this.lua.error('invalid capture index');
    }
    return this.captureLength[index]!;
  }

  private isEqual(a: number, b: number, from: number, to: number): boolean {
    const { source } = this;
    for (let i = from; i < to; i++) {
      if (source.charCodeAt(a + i) !== source.charCodeAt(b + i)) return false;
    }
    return true;
  }
}

/** The most idle matchers kept for reuse. */
const POOL_LIMIT = 8;

/** A pool of matchers. One is not enough, because a callback can start another match. */
export class MatcherPool {
  private readonly free: Matcher[] = [];

  constructor(private readonly lua: LuaRuntime) {}

  take(): Matcher {
    return this.free.pop() ?? new Matcher(this.lua);
  }

  give(matcher: Matcher): void {
    matcher.release();
    if (this.free.length < POOL_LIMIT) this.free.push(matcher);
  }
}
