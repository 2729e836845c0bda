/**
 * Compiles Lua patterns. A pattern is a sequence of items, and each item becomes one instruction.
 *
 *     pattern   "^(%a+)%s*=%s*(.-)$"           (the ^ is not compiled: `isAnchored`)
 *     code      OPEN  PLUS %a  CLOSE  STAR %s  CHAR =  STAR %s  OPEN  MINUS any  CLOSE  AT_END
 *
 * Patterns have neither alternation nor repeated groups, so the code has no jumps, and the matcher
 * needs at most one backtrack point per item (pattern-matcher.ts).
 *
 * Lua 5.1 interprets a pattern while matching, so a malformed item is an error only when the
 * matcher reaches it: "b[" finds nothing in "aaa" but fails in "b". Errors are therefore compiled
 * as instructions. Compilation is also lazy, with MORE standing for the uncompiled rest, so a
 * pattern of a megabyte costs nothing until it is used.
 *
 * A pattern ends at its first NUL byte, like a C string. A character class is a table of 256 flags.
 * The behaviour follows section 5.4.1 of the Lua 5.1 reference manual, and lua5.1 itself where the
 * manual is silent.
 */
import { CappedCache } from '../../platform/capped-cache.js';
import { ownString } from '../../text/own-string.js';
import { ANY_BYTE, addClass, byteSet } from './pattern-class.js';

/** The opcodes. Each is followed by one operand cell, which is unused unless described here. */
export const Op = {
  /** A literal byte. Operand: its code. */
  CHAR: 0,
  /** Any byte. */
  ANY: 1,
  /** A byte of a class. Operand, also for the quantifiers below: an index into `sets`. */
  SET: 2,
  /** A class followed by ?, *, + or -. */
  OPTIONAL: 3,
  STAR: 4,
  PLUS: 5,
  MINUS: 6,
  /** Opens a capture. */
  OPEN: 7,
  /** A position capture: (). */
  POSITION: 8,
  /** Closes the innermost open capture. */
  CLOSE: 9,
  /** %bxy. Operand: x * 256 + y. */
  BALANCE: 10,
  /** %f[set]. Operand: an index into `sets`. */
  FRONTIER: 11,
  /** %1 … %9. Operand: the 0-based index of the capture. */
  BACK_REFERENCE: 12,
  /** $ at the end of the pattern. */
  AT_END: 13,
  /** The end of the pattern. */
  MATCHED: 14,
  /** The pattern is malformed here. Operand: an index into `messages`. */
  ERROR: 15,
  /** The rest is not compiled yet. */
  MORE: 16,
} as const;

/** Cells per instruction. */
export const OP_SIZE = 2;

/** The number of instructions compiled at a time. */
const STEP = 64;

const SPECIALS = /[\^$*+?.([%-]/;

const PERCENT = 37;
const OPEN_PAREN = 40;
const CLOSE_PAREN = 41;
const MINUS_SIGN = 45;
const ZERO = 48;
const NINE = 57;
const OPEN_BRACKET = 91;
const CLOSE_BRACKET = 93;
const CARET = 94;
const DOLLAR = 36;
const LOWER_B = 98;
const LOWER_F = 102;

const messages = [
  "malformed pattern (ends with '%')",
  "malformed pattern (missing ']')",
  'unbalanced pattern',
  "missing '[' after '%f' in pattern",
] as const;
const ENDS_WITH_PERCENT = 0;
const MISSING_BRACKET = 1;
const UNBALANCED = 2;
const MISSING_OPEN_BRACKET = 3;

const QUANTIFIERS = new Map<string, number>([
  ['?', Op.OPTIONAL],
  ['*', Op.STAR],
  ['+', Op.PLUS],
  ['-', Op.MINUS],
]);

export class Pattern {
  /** Whether it starts with ^, and so matches only at the initial position. */
  readonly isAnchored: boolean;
  /** Whether it has no special characters, so that string.find does a plain substring search. */
  readonly isPlain: boolean;
  /** Whether every byte matches itself. Stricter than `isPlain`, which allows a lone `)`. */
  readonly isLiteral: boolean;
  /** The pattern up to its first NUL byte. */
  readonly text: string;
  code = new Int32Array(16);
  readonly sets: Uint8Array[] = [];
  /** The set of bytes that can start a match; undefined if unknown. */
  first: Uint8Array | undefined;

  /** The compiler's position in `text`, and the length of the code so far. */
  private at: number;
  private codeLength = 0;
  private readonly setsByText = new Map<string, number>();

  constructor(pattern: string) {
    const zero = pattern.indexOf('\0');
    this.text = zero < 0 ? pattern : pattern.slice(0, zero);
    this.isPlain = !SPECIALS.test(this.text);
    this.isLiteral = this.isPlain && this.text !== '' && !this.text.includes(')');
    this.isAnchored = this.text.charCodeAt(0) === CARET;
    this.at = this.isAnchored ? 1 : 0;
    this.compileMore();
    this.first = this.firstBytes();
  }

  /** The message for the operand of an ERROR instruction. */
  message(index: number): string {
    return messages[index]!;
  }

  /** Compiles the next batch of items, replacing the trailing MORE. */
  compileMore(): void {
    if (this.codeLength > 0) this.codeLength -= OP_SIZE;
    for (let i = 0; i < STEP; i++) {
      if (!this.compileItem()) return;
    }
    this.emit(Op.MORE, 0);
  }

  /** @returns whether more items follow */
  private compileItem(): boolean {
    const { text, at } = this;
    if (at >= text.length) return this.emitLast(Op.MATCHED, 0);
    switch (text.charCodeAt(at)) {
      case OPEN_PAREN: {
        const isPosition = text.charCodeAt(at + 1) === CLOSE_PAREN;
        this.at += isPosition ? 2 : 1;
        return this.emit(isPosition ? Op.POSITION : Op.OPEN, 0);
      }
      case CLOSE_PAREN:
        this.at++;
        return this.emit(Op.CLOSE, 0);
      case DOLLAR:
        if (at + 1 === text.length) return this.emitLast(Op.AT_END, 0);
        return this.compileSingle();
      case PERCENT:
        return this.compileEscape(text.charCodeAt(at + 1));
      default:
        return this.compileSingle();
    }
  }

  /** Compiles an item that starts with %. @param next the next byte, or NaN at the end */
  private compileEscape(next: number): boolean {
    const { text, at } = this;
    if (next === LOWER_B) {
      if (at + 4 > text.length) return this.emitLast(Op.ERROR, UNBALANCED);
      this.at += 4;
      return this.emit(Op.BALANCE, text.charCodeAt(at + 2) * 256 + text.charCodeAt(at + 3));
    }
    if (next === LOWER_F) {
      if (text.charCodeAt(at + 2) !== OPEN_BRACKET) {
        return this.emitLast(Op.ERROR, MISSING_OPEN_BRACKET);
      }
      const end = this.setEnd(at + 2);
      if (end < 0) return this.emitLast(Op.ERROR, MISSING_BRACKET);
      this.at = end;
      return this.emit(Op.FRONTIER, this.setIndex(text.slice(at + 2, end)));
    }
    if (next >= ZERO && next <= NINE) {
      this.at += 2;
      return this.emit(Op.BACK_REFERENCE, next - ZERO - 1);
    }
    if (at + 1 >= text.length) return this.emitLast(Op.ERROR, ENDS_WITH_PERCENT);
    return this.compileSingle();
  }

  /** Compiles a single byte or class, with its optional quantifier. */
  private compileSingle(): boolean {
    const { text, at } = this;
    const first = text.charCodeAt(at);
    const end = first === OPEN_BRACKET ? this.setEnd(at) : first === PERCENT ? at + 2 : at + 1;
    if (end < 0) return this.emitLast(Op.ERROR, MISSING_BRACKET);
    const single = text.slice(at, end);
    const quantifier = QUANTIFIERS.get(text[end] ?? '');
    this.at = end;
    if (quantifier !== undefined) {
      this.at++;
      return this.emit(quantifier, this.setIndex(single));
    }
    if (single === '.') return this.emit(Op.ANY, 0);
    if (single.length === 1) return this.emit(Op.CHAR, first);
    return this.emit(Op.SET, this.setIndex(single));
  }

  /** The position after the ] that closes the set at `at`, or -1 if there is none. */
  private setEnd(at: number): number {
    const { text } = this;
    let i = at + 1;
    if (text.charCodeAt(i) === CARET) i++;
    // A ] in first position is a member of the set.
    do {
      if (i >= text.length) return -1;
      i += text.charCodeAt(i) === PERCENT && i + 1 < text.length ? 2 : 1;
    } while (text.charCodeAt(i) !== CLOSE_BRACKET);
    return i + 1;
  }

  /** The index in `sets` of the class for an item's text, without its quantifier. */
  private setIndex(single: string): number {
    return this.setsByText.getOrInsertComputed(single, () => this.sets.push(bytesOf(single)) - 1);
  }

  private firstBytes(): Uint8Array | undefined {
    const operand = this.code[1]!;
    switch (this.code[0]) {
      case Op.CHAR:
        return byteSet(operand);
      case Op.SET:
      case Op.PLUS:
        return this.sets[operand];
      default:
        return undefined;
    }
  }

  private emit(op: number, operand: number): true {
    if (this.codeLength === this.code.length) {
      const longer = new Int32Array(this.code.length * 2);
      longer.set(this.code);
      this.code = longer;
    }
    this.code[this.codeLength++] = op;
    this.code[this.codeLength++] = operand;
    return true;
  }

  private emitLast(op: number, operand: number): false {
    this.emit(op, operand);
    return false;
  }
}

/** The bytes that a single item matches: `x`, `.`, `%a` or `[^a-z%d]`. */
function bytesOf(single: string): Uint8Array {
  if (single === '.') return ANY_BYTE;
  if (single.charCodeAt(0) === OPEN_BRACKET && single.length > 1) return bytesOfSet(single);
  if (single.length === 1) return byteSet(single.charCodeAt(0));
  const bytes = new Uint8Array(256);
  addClass(bytes, single.charCodeAt(1));
  return bytes;
}

function bytesOfSet(set: string): Uint8Array {
  const bytes = new Uint8Array(256);
  const isComplement = set.charCodeAt(1) === CARET;
  const end = set.length - 1;
  for (let i = isComplement ? 2 : 1; i < end; i++) {
    const byte = set.charCodeAt(i);
    if (byte === PERCENT) addClass(bytes, set.charCodeAt(++i));
    else if (set.charCodeAt(i + 1) === MINUS_SIGN && i + 2 < end) {
      i += 2;
      bytes.fill(1, byte, Math.max(byte, set.charCodeAt(i) + 1));
    } else bytes[byte] = 1;
  }
  if (isComplement) for (let byte = 0; byte < 256; byte++) bytes[byte]! ^= 1;
  return bytes;
}

/** The capacity of the pattern cache. */
const CACHE_LIMIT = 200;
/** Longer patterns are not cached. */
const CACHED_LENGTH_LIMIT = 100;

/** A cache of compiled patterns: scripts use a few patterns many times. */
export class PatternCache {
  private readonly patterns = new CappedCache<string, Pattern>(CACHE_LIMIT);

  get(text: string): Pattern {
    return this.patterns.get(text) ?? this.compile(text);
  }

  private compile(text: string): Pattern {
    if (text.length > CACHED_LENGTH_LIMIT) return new Pattern(text);
    const own = ownString(text);
    return this.patterns.offer(own, new Pattern(own));
  }
}
