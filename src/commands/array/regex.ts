/**
 * Matches ARGREP's regular expressions. A pattern is compiled to a nondeterministic automaton
 * (Thompson, 1968), and all of its active states advance together, one byte at a time. So the time
 * is linear in the length of the value, and a long match can yield between two bytes.
 */
import type { ByteRange } from '../../datastructs/memory/byte-store.js';
import type { Work } from '../../datastructs/work.js';
import { ReplyError } from '../../resp/reply-error.js';
import {
  type Assertion,
  type ByteSet,
  PosixParser,
  type Regex,
  WORD_BYTES,
} from './regex-parser.js';

const SIZE_MAX = 2048;
/** The limit on the nodes of a pattern's tree, with each repetition expanded. */
const NODES_MAX = 4 * SIZE_MAX;
/** A match yields after visiting this many states. */
const STEP_VISITS = 4096;
const EMPTY = new ReplyError('ERR regular expression is empty');
const TOO_LONG = new ReplyError(`ERR regular expression is too long, maximum is ${SIZE_MAX} bytes`);

/**
 * A state consumes a byte of `set`, or checks an assertion, or forks to `next` and `other`. The
 * state without `next` accepts.
 */
class State {
  /** The last step of the automaton that reached this state. */
  reachedIn = 0;

  constructor(
    public next: State | undefined,
    readonly other: State | undefined = undefined,
    readonly set: ByteSet | undefined = undefined,
    readonly assertion: Assertion | undefined = undefined,
  ) {}
}

export function regexTest(
  pattern: Buffer,
  nocase: boolean,
): (value: ByteRange) => boolean | Work<boolean> {
  if (pattern.length === 0) throw EMPTY;
  if (pattern.length > SIZE_MAX) throw TOO_LONG;
  const automaton = new Automaton(new PosixParser(pattern.toString('latin1'), nocase).parse());
  return (value) => automaton.finds(value);
}

class Automaton {
  private readonly start: State;
  private readonly firstBytes: Uint8Array;
  private readonly beginsInside: boolean;
  /** The position in the value. */
  private at = 0;
  private nodes = 0;
  private step = 0;
  private visits = 0;
  /** The states to visit at the current position. */
  private pending: State[] = [];
  /** The states to visit at the next position. */
  private advanced: State[] = [];

  constructor(regex: Regex) {
    this.start = this.compile(regex, new State(undefined));
    this.firstBytes = firstBytesOf(this.start);
    this.beginsInside = this.firstBytes.includes(1);
  }

  /** Whether the pattern matches anywhere in the value. A match that must yield copies the value. */
  finds(value: ByteRange): boolean | Work<boolean> {
    const { buf, off, len } = value;
    this.at = 0;
    return this.advance(value) ?? this.finish(new Uint8Array(buf.subarray(off, off + len)));
  }

  private *finish(buf: Uint8Array): Work<boolean> {
    for (;;) {
      yield;
      this.visits = 0;
      const result = this.advance({ buf, off: 0, len: buf.length });
      if (result !== undefined) return result;
    }
  }

  /** @returns undefined if it is time to yield */
  private advance(value: ByteRange): boolean | undefined {
    const { buf, off, len } = value;
    const { firstBytes } = this;
    let { at } = this;
    for (; at <= len && this.visits < STEP_VISITS; at++) {
      if (at > 0 && this.pending.length === 0) {
        if (!this.beginsInside) return false;
        const from = at;
        const end = Math.min(len, at + STEP_VISITS);
        while (at < end && firstBytes[buf[off + at]!] === 0) at++;
        this.visits += (at - from) >> 3;
      }
      if (this.acceptsAt(value, at)) return true;
    }
    this.at = at;
    return at > len ? false : undefined;
  }

  /** Visits the states that are active before byte `at`, and advances those that consume it. */
  private acceptsAt(value: ByteRange, at: number): boolean {
    const { advanced, pending } = this;
    const step = ++this.step;
    const byte = at < value.len ? value.buf[value.off + at]! : -1;
    for (let state: State | undefined = this.start; state; state = pending.pop()) {
      if (state.reachedIn === step) continue;
      state.reachedIn = step;
      this.visits++;
      const { assertion, next, other, set } = state;
      if (next === undefined) {
        pending.length = 0;
        advanced.length = 0;
        return true;
      }
      if (other !== undefined) pending.push(next, other);
      else if (set === undefined) {
        if (holds(assertion!, value, at)) pending.push(next);
      } else if (byte >= 0 && set[byte] === 1) advanced.push(next);
    }
    this.pending = advanced;
    this.advanced = pending;
    return false;
  }

  /** @returns the first state of `regex`, whose matches continue at `next` */
  private compile(regex: Regex, next: State): State {
    if (++this.nodes > NODES_MAX) throw TOO_LONG;
    switch (regex.kind) {
      case 'byte':
        return new State(next, undefined, regex.set);
      case 'assertion':
        return new State(next, undefined, undefined, regex.assertion);
      case 'sequence':
        return regex.items.reduceRight((rest, item) => this.compile(item, rest), next);
      case 'choice':
        return regex.items
          .map((item) => this.compile(item, next))
          .reduce((a, b) => new State(a, b));
      case 'repeat':
        return this.compileRepeat(regex.item, regex.min, regex.max, next);
    }
  }

  private compileRepeat(item: Regex, min: number, max: number, next: State): State {
    let first = next;
    let required = min;
    if (max === Infinity) {
      const loop = new State(undefined, next);
      loop.next = this.compile(item, loop);
      first = required-- > 0 ? loop.next : loop;
    } else for (let i = min; i < max; i++) first = new State(this.compile(item, first), next);
    for (; required > 0; required--) first = this.compile(item, first);
    return first;
  }
}

/** Marks each byte before which a match may begin, other than at the start of the value. */
function firstBytesOf(start: State): Uint8Array {
  const bytes = Buffer.allocUnsafe(256).fill(0);
  const states = new Set([start]);
  for (const { assertion, next, other, set } of states) {
    if (next === undefined) return bytes.fill(1);
    if (set !== undefined) for (let b = 0; b < bytes.length; b++) bytes[b]! |= set[b]!;
    else if (assertion !== '^') states.add(next);
    if (other !== undefined) states.add(other);
  }
  return bytes;
}

/** As in Redis, both ends of the value are word boundaries for `b` and `B`. */
function holds(assertion: Assertion, { buf, off, len }: ByteRange, at: number): boolean {
  const isEnd = at === len;
  if (assertion === '^') return at === 0;
  if (assertion === '$') return isEnd;
  const before = at === 0 ? 0 : WORD_BYTES[buf[off + at - 1]!]!;
  const after = isEnd ? 0 : WORD_BYTES[buf[off + at]!]!;
  if (assertion === '<') return before < after;
  if (assertion === '>') return before > after;
  return (at === 0 || isEnd || before !== after) === (assertion === 'b');
}
