/**
 * cjson.decode: parses JSON into Lua values.
 *
 * The parser is a state machine over tokens. Its state is the token that it expects next, and the
 * open tables are on an explicit stack:
 *
 *     { "a" : [ 1 ,        state: an element or ']'      stack: {a = (here)}, {1}
 *
 * It uses a loop instead of recursion so that it can pause anywhere, even inside a long string or
 * number. cjson accepts more than JSON: a number is anything that C's strtod accepts (hexadecimal,
 * infinity, nan, leading zeros), strings may contain control characters, and a NUL byte ends the
 * input. Strings stay bytes, and \u escapes become UTF-8.
 *
 * Error messages use the token names of lua-cjson's enum, such as "T_OBJ_END".
 */
import type { LuaRuntime } from '../runtime.js';
import { type LuaError, LuaTable, type LuaValue, type Userdata } from '../value.js';
import type { ByteSink } from './byte-sink.js';
import { MAX_C_STACK } from './c-stack.js';
import { ARRAY_MARK, type JsonOptions } from './cjson-options.js';
import { JsonTokens, TOKEN_NAMES, Token } from './cjson-tokens.js';

/** Tokens between two budget checks. */
const BATCH = 128;
/** The cost of a token, in steps. */
const STEPS_PER_TOKEN = 3;
/** The memory charged for a table, and for each entry. */
const TABLE_BYTES = 192;
const VALUE_BYTES = 40;

/** The parser's states: what it expects next. */
const VALUE = 0;
const ELEMENT_OR_END = 1;
const KEY_OR_END = 2;
const KEY = 3;
const COLON = 4;
const COMMA_OR_OBJECT_END = 5;
const COMMA_OR_ARRAY_END = 6;
const END = 7;
/** What each state expects, as error messages describe it. */
const EXPECTED = [
  'value',
  'value',
  'object key string',
  'object key string',
  'colon',
  'comma or object end',
  'comma or array end',
  'the end',
];

/** The token that closes a table in each state. Token.More where none may, as after a comma. */
const CLOSING = [
  Token.More,
  Token.ArrayEnd,
  Token.ObjectEnd,
  Token.More,
  Token.More,
  Token.ObjectEnd,
  Token.ArrayEnd,
];

/** A table whose closing bracket has not been read yet. */
class Frame {
  readonly table = new LuaTable();
  /** For an object: the key of the next value. */
  key = '';

  constructor(
    /** For an array: the index of its last element. -1 for an object. */
    public index: number,
    /** The frame of the enclosing table. */
    readonly outer: Frame | undefined,
    readonly depth: number,
  ) {}
}

export class JsonDecoder {
  private readonly tokens: JsonTokens;
  private frame: Frame | undefined = undefined;
  private state = VALUE;
  private result: LuaValue = undefined;
  /** The number of Lua stack slots that lua-cjson would be using. */
  private slots = 1;
  /** Tokens read and bytes allocated since the last budget check. */
  private work = 0;
  private bytes = 0;

  constructor(
    private readonly lua: LuaRuntime,
    private readonly options: JsonOptions,
    sink: ByteSink,
    private readonly nothing: Userdata,
  ) {
    this.tokens = new JsonTokens(sink);
  }

  /** Starts decoding. Call `run` until it returns true, then `finish`. */
  begin(text: string): void {
    this.forget();
    if (text.length >= 2 && (text.charCodeAt(0) === 0 || text.charCodeAt(1) === 0)) {
      throw this.lua.error('JSON parser does not support UTF-16 or UTF-32');
    }
    this.tokens.begin(text, this.options.decodeInvalidNumbers);
    this.state = VALUE;
    this.slots = 1;
    this.work = this.bytes = 0;
  }

  finish(): LuaValue {
    const { result } = this;
    this.lua.charge(this.bytes);
    this.forget();
    return result;
  }

  /** Steps not yet charged to the budget. */
  get steps(): number {
    return this.work * STEPS_PER_TOKEN;
  }

  /** Drops references, including any left by a failed call, so that they can be collected. */
  forget(): void {
    this.frame = undefined;
    this.result = undefined;
    this.tokens.end();
  }

  /** @returns false if it is time to pause, or the error for an unexpected token */
  run(): boolean | LuaError {
    for (;;) {
      const token = this.tokens.next();
      if (token === Token.More) this.work = BATCH;
      else if (this.state === END) return token === Token.End || this.unexpected(token);
      else if (!this.accept(token)) return this.unexpected(token);
      if (++this.work < BATCH) continue;
      const { steps, bytes } = this;
      this.work = this.bytes = 0;
      this.lua.charge(bytes);
      if (this.lua.spend(steps)) return false;
    }
  }

  /** @returns false if the token cannot stand here */
  private accept(token: number): boolean {
    const { state } = this;
    if (token === CLOSING[state]) this.close(this.frame!);
    else if (state === VALUE || state === ELEMENT_OR_END) return this.value(token);
    else if (state === KEY || state === KEY_OR_END) return this.beginPair(token);
    else if (token === (state === COLON ? Token.Colon : Token.Comma)) {
      this.state = state === COMMA_OR_OBJECT_END ? KEY : VALUE;
    } else return false;
    return true;
  }

  private beginPair(token: number): boolean {
    if (token !== Token.String) return false;
    this.frame!.key = this.lua.storable(this.tokens.string);
    this.state = COLON;
    return true;
  }

  private value(token: number): boolean {
    const { tokens } = this;
    if (token === Token.String) this.put(this.lua.storable(tokens.string));
    else if (token === Token.Number) this.put(tokens.number);
    else if (token === Token.ObjectBegin) this.open(3, -1, KEY_OR_END);
    else if (token === Token.ArrayBegin) this.open(2, 0, ELEMENT_OR_END);
    else if (token === Token.Boolean) this.put(tokens.boolean);
    else if (token === Token.Null) this.put(this.nothing);
    else return false;
    return true;
  }

  /** Stores a completed value in the enclosing table, or as the result. */
  private put(value: LuaValue): void {
    const { frame } = this;
    this.bytes += VALUE_BYTES;
    if (frame === undefined) {
      this.result = value;
      this.state = END;
    } else if (frame.index < 0) {
      frame.table.setString(frame.key, value);
      this.state = COMMA_OR_OBJECT_END;
    } else {
      frame.table.setIndex(++frame.index, value);
      this.state = COMMA_OR_ARRAY_END;
    }
  }

  /** @param slots the free Lua stack slots that lua-cjson requires here */
  private open(slots: number, index: number, state: number): void {
    const { frame } = this;
    if (frame !== undefined) this.slots += slotsWithin(frame);
    const depth = frame === undefined ? 1 : frame.depth + 1;
    if (depth > this.options.decodeMaxDepth || this.slots + slots > MAX_C_STACK) {
      const message = `Found too many nested data structures (${depth})`;
      throw this.lua.error(`${message} at character ${this.tokens.at}`);
    }
    this.bytes += TABLE_BYTES;
    this.frame = new Frame(index, frame, depth);
    this.state = state;
    if (index === 0 && this.options.decodeArrayWithMark) this.markAsArray(this.frame.table);
  }

  /** As in Redis, each array gets its own read-only metatable. */
  private markAsArray(table: LuaTable): void {
    const metatable = new LuaTable();
    metatable.setString(ARRAY_MARK, true);
    metatable.isReadonly = true;
    table.metatable = metatable;
    this.bytes += TABLE_BYTES + VALUE_BYTES;
  }

  private close(frame: Frame): void {
    this.frame = frame.outer;
    if (frame.outer !== undefined) this.slots -= slotsWithin(frame.outer);
    this.put(frame.table);
  }

  private unexpected(token: number): LuaError {
    const { tokens } = this;
    const found = token === Token.Error ? tokens.error : TOKEN_NAMES[token];
    const message = `Expected ${EXPECTED[this.state]} but found ${found}`;
    return this.lua.error(`${message} at character ${tokens.index + 1}`);
  }
}

/** The stack slots that lua-cjson holds for an enclosing table: the table, and an object's key. */
function slotsWithin(frame: Frame): number {
  return frame.index < 0 ? 2 : 1;
}
