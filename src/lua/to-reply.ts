/**
 * Converts a script's return value to a RESP reply (luaReplyToRedisReply in Redis's script_lua.c).
 *
 *     "foo"          bulk string           {err = "ERR no"}        error
 *     5.9            integer 5             {ok = "fine"}           status
 *     true           1; true in RESP3      {double = 1.5}          double
 *     false, nil     null                  {map = {k = v}}         map
 *     {1, 2, nil, 4} array of 1 and 2      {set = {m = true}}      set
 *
 * Tables can nest arbitrarily deep, so the conversion uses an explicit stack instead of recursion.
 * Where Redis would overflow its Lua stack (MAX_STACK_SLOTS values), an error is written in place
 * of the value. A reply that exceeds MAX_BYTES, as a table that contains itself twice does, is
 * replaced by an error.
 */
import type { ReplyWriter } from '../resp/reply-writer.js';
import { untilNul } from '../text/c-string.js';
import { LuaTable, type LuaValue } from './value.js';

/** The capacity of PUC Lua's C stack, and the free slots that a conversion needs. */
const MAX_STACK_SLOTS = 8000;
const NEEDED_SLOTS = 4;
/** The slots in use when the conversion starts. */
const INITIAL_SLOTS = 2;
/** The largest reply, in bytes. */
const MAX_BYTES = 512 * 1024 * 1024;
const TOO_DEEP = 'ERR reached lua stack limit';
const TOO_LARGE = 'ERR the reply of the script is too large';
/** Doubles in [-INT64_LIMIT, INT64_LIMIT) fit in a 64-bit integer. */
const INT64_LIMIT = 2 ** 63;
/** The result of C's cast for all other doubles on x86-64. */
const NOT_AN_INT64 = -(2n ** 63n);

type Kind = 'array' | 'map' | 'set';
/** The Lua stack slots that Redis holds for an aggregate while it converts an element. */
const KEY_SLOTS = { array: 1, map: 4, set: 3 } as const;
const VALUE_SLOTS = 3;

/** A table whose conversion is in progress. */
class Open {
  /** The next iteration position (`seek`), or the next array index. */
  position: number;
  /** For a map: the key has been written and its value is next. */
  isAtValue = false;

  constructor(
    readonly table: LuaTable,
    readonly kind: Kind,
    readonly stackSlots: number,
    /** For an array: the number of elements left. */
    public left: number,
  ) {
    this.position = kind === 'array' ? 1 : 0;
  }
}

export class ReplyMaker {
  private readonly open: Open[] = [];
  private reply: ReplyWriter = undefined!;
  /** Whether the script has selected RESP3 with redis.setresp. */
  private resp3 = false;

  write(value: LuaValue, reply: ReplyWriter, resp3: boolean): void {
    this.reply = reply;
    this.resp3 = resp3;
    const { size } = reply;
    this.value(value, INITIAL_SLOTS);
    if (this.open.length > 0) this.writeOpen(size);
  }

  private writeOpen(start: number): void {
    const { open, reply } = this;
    while (open.length > 0) {
      if (reply.isAbandoned || reply.size - start > MAX_BYTES) {
        open.length = 0;
        if (reply.isAbandoned) return;
        reply.truncate(start);
        reply.error(TOO_LARGE);
        return;
      }
      const last = open[open.length - 1]!;
      if (last.kind === 'array') this.nextElement(last);
      else this.nextPair(last);
    }
  }

  private nextElement(array: Open): void {
    if (array.left-- === 0) {
      this.open.pop();
      return;
    }
    this.value(array.table.getIndex(array.position++), array.stackSlots + KEY_SLOTS.array);
  }

  private nextPair(pairs: Open): void {
    const { kind, stackSlots, table } = pairs;
    if (pairs.isAtValue) {
      pairs.isAtValue = false;
      this.value(table.valueAt(pairs.position++), stackSlots + VALUE_SLOTS);
      return;
    }
    pairs.position = table.seek(pairs.position);
    if (pairs.position < 0) {
      this.open.pop();
      return;
    }
    const key = table.keyAt(pairs.position);
    if (kind === 'map') pairs.isAtValue = true;
    else pairs.position++;
    this.value(key, stackSlots + KEY_SLOTS[kind]);
  }

  /** Writes a scalar, or the header of an aggregate whose elements `writeOpen` writes later. */
  private value(value: LuaValue, stackSlots: number): void {
    const { reply } = this;
    if (typeof value === 'string') reply.bulkText(value);
    else if (typeof value === 'number') writeInteger(reply, value);
    else if (stackSlots + NEEDED_SLOTS > MAX_STACK_SLOTS) reply.error(TOO_DEEP);
    else if (typeof value === 'boolean') this.boolean(value);
    else if (value instanceof LuaTable) this.table(value, stackSlots);
    else reply.nil();
  }

  private boolean(value: boolean): void {
    if (this.resp3) this.reply.bool(value);
    else if (value) this.reply.int(1);
    else this.reply.nil();
  }

  private table(table: LuaTable, stackSlots: number): void {
    // Most tables are arrays with an empty hash part.
    const hasNames = table.seek(table.arraySize) >= 0;
    if (hasNames && this.named(table, stackSlots)) return;
    let length = 0;
    while (table.getIndex(length + 1) !== undefined) length++;
    this.reply.array(length);
    if (length > 0) this.open.push(new Open(table, 'array', stackSlots, length));
  }

  /** Handles {err = …}, {ok = …} and similar tables. @returns false for an ordinary array */
  private named(table: LuaTable, stackSlots: number): boolean {
    const { reply } = this;
    const err = table.getString('err');
    if (typeof err === 'string') {
      if (table.getString('ignore_error_stats_update') === true) reply.repeatedError(untilNul(err));
      else reply.error(untilNul(err));
      return true;
    }
    const ok = table.getString('ok');
    if (typeof ok === 'string') {
      reply.status(onOneLine(untilNul(ok)));
      return true;
    }
    const double = table.getString('double');
    if (typeof double === 'number') {
      reply.double(double);
      return true;
    }
    const digits = table.getString('big_number');
    if (typeof digits === 'string') {
      reply.bigNumber(onOneLine(digits));
      return true;
    }
    if (this.verbatim(table.getString('verbatim_string'))) return true;
    return this.aggregate(table, 'map', stackSlots) || this.aggregate(table, 'set', stackSlots);
  }

  private verbatim(value: LuaValue): boolean {
    if (!(value instanceof LuaTable)) return false;
    const format = value.getString('format');
    const text = value.getString('string');
    if (typeof format !== 'string' || typeof text !== 'string') return false;
    const { reply } = this;
    if (!reply.resp3) {
      reply.bulkText(text);
      return true;
    }
    const letters = untilNul(format).slice(0, 3).padEnd(3);
    const bytes = Buffer.from(`=${text.length + 4}\r\n${letters}:${text}\r\n`, 'latin1');
    reply.raw(bytes, 0, bytes.length);
    return true;
  }

  private aggregate(table: LuaTable, kind: 'map' | 'set', stackSlots: number): boolean {
    const inner = table.getString(kind);
    if (!(inner instanceof LuaTable)) return false;
    let count = 0;
    for (let at = inner.seek(0); at >= 0; at = inner.seek(at + 1)) count++;
    if (kind === 'map') this.reply.map(count);
    else this.reply.set(count);
    if (count > 0) this.open.push(new Open(inner, kind, stackSlots, 0));
    return true;
  }
}

/** Truncates a number to an integer, as C's cast does. */
function writeInteger(reply: ReplyWriter, n: number): void {
  const whole = Math.trunc(n);
  if (Number.isSafeInteger(whole)) reply.int(whole === 0 ? 0 : whole);
  else if (whole >= -INT64_LIMIT && whole < INT64_LIMIT) reply.int64(BigInt(whole));
  else reply.int64(NOT_AN_INT64);
}

function onOneLine(text: string): string {
  return /[\r\n]/.test(text) ? text.replace(/[\r\n]/g, ' ') : text;
}
