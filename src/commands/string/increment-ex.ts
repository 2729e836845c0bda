/**
 * INCREX: a counter with bounds and a TTL, as needed for rate limiting.
 *
 * A result outside the bounds changes nothing, or with SATURATE is clamped to the bound. The reply
 * is the new value and the increment actually applied. The command is propagated as a SET of the
 * result.
 */
import { EventClass } from '../../keyspace/event-classes.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { LongDouble } from '../../text/longdouble.js';
import { TIME_ARGS } from '../expiry-args.js';
import { oneKey } from '../key-specs.js';
import { type Arithmetic, FLOATS, INTEGERS } from './arithmetic.js';
import { expiresAt, GETEX_OPTIONS, optionAt, SetOption } from './options.js';
import { expireAtOnce, expireKey, propagateSet } from './store.js';

const INFINITE_STEP = new ReplyError('ERR BYFLOAT increment cannot be Infinity');
const INFINITE_VALUE = new ReplyError('ERR value cannot be Infinity');
const CROSSED_BOUNDS = new ReplyError("ERR LBOUND can't be greater than UBOUND");
const ENX_ALONE = new ReplyError('ERR ENX flag requires an expiration');

export const increx: CommandSpec = {
  name: 'increx',
  summary: "Increments a key's number within optional bounds, and can set its TTL.",
  since: '8.8.0',
  group: 'string',
  complexity: 'O(1)',
  arity: -2,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'access', 'update'])],
  args:
    'key [increment: BYFLOAT float:double|BYINT integer:int] [SATURATE] [LBOUND lowerbound] ' +
    `[UBOUND upperbound] [expiration: ${TIME_ARGS}|PERSIST] [ENX]`,
  reply: { oneOf: [{ tuple: ['integer', 'integer'] }, { tuple: ['double', 'double'] }] },
  run(call: Call) {
    const options = new IncrexOptions(call.args);
    const { step = 1n } = options;
    if (typeof step === 'bigint') increment(call, INTEGERS, step, options);
    else increment(call, FLOATS, step, options);
  },
};

/** INCREX's options. Unlike SET's, they may not be repeated. */
class IncrexOptions {
  step: bigint | LongDouble | undefined = undefined;
  saturates = false;
  /** ENX: an existing TTL is kept. */
  keepsTtl = false;
  /** A bit of SetOption, or 0. */
  lifetime = 0;
  // Argument indexes; 0 if the option is absent.
  timeAt = 0;
  lowerAt = 0;
  upperAt = 0;

  /** @throws ReplyError */
  constructor(args: Args) {
    for (let i = 2; i < args.count; i++) {
      if (!this.saturates && args.is(i, 'SATURATE')) this.saturates = true;
      else if (!this.keepsTtl && args.is(i, 'ENX')) this.keepsTtl = true;
      else if (this.lifetime === 0 && args.is(i, 'PERSIST')) this.lifetime = SetOption.Persist;
      else this.takePair(args, i++);
      if (this.keepsTtl && this.lifetime === SetOption.Persist) throw SYNTAX_ERROR;
    }
  }

  private takePair(args: Args, i: number): void {
    if (i + 1 === args.count) throw SYNTAX_ERROR;
    if (this.step === undefined && args.is(i, 'BYINT')) {
      this.step = argument(INTEGERS, args, i + 1, 'Increment');
    } else if (this.step === undefined && args.is(i, 'BYFLOAT')) {
      this.step = argument(FLOATS, args, i + 1, 'Increment');
      if (!FLOATS.fits(this.step)) throw INFINITE_STEP;
    } else if (this.lowerAt === 0 && args.is(i, 'LBOUND')) this.lowerAt = i + 1;
    else if (this.upperAt === 0 && args.is(i, 'UBOUND')) this.upperAt = i + 1;
    else {
      const unit = optionAt(args, i) & GETEX_OPTIONS;
      if (unit === 0 || this.lifetime !== 0) throw SYNTAX_ERROR;
      this.lifetime = unit;
      this.timeAt = i + 1;
    }
  }
}

function increment<T>(call: Call, numbers: Arithmetic<T>, step: T, options: IncrexOptions): void {
  const { args, db } = call;
  const { keepsTtl, lifetime, lowerAt, timeAt, upperAt } = options;
  const lower = lowerAt === 0 ? numbers.min : argument(numbers, args, lowerAt, 'LBOUND');
  const upper = upperAt === 0 ? numbers.max : argument(numbers, args, upperAt, 'UBOUND');
  if (numbers.isLess(upper, lower)) throw CROSSED_BOUNDS;
  if (keepsTtl && timeAt === 0) throw ENX_ALONE;
  const wantedMs = timeAt === 0 ? 0 : expiresAt(call, timeAt, lifetime);
  const e = call.writeString(1);
  const before = storedNumber(call, numbers, e);

  let after = numbers.add(before, step);
  if (!numbers.fits(after) || numbers.isLess(after, lower) || numbers.isLess(upper, after)) {
    if (!options.saturates) {
      replyPair(call, numbers, before, numbers.zero);
      return;
    }
    after = numbers.isLess(lower, after) ? upper : lower;
  }
  const made = numbers.subtract(after, before);
  if (!numbers.fits(made)) throw numbers.overflow;
  replyPair(call, numbers, after, made);
  const atMs = keepsTtl && e !== 0 && db.isVolatile(e) ? 0 : wantedMs;
  if (atMs !== 0 && call.isPast(atMs)) expireAtOnce(call, e, 'lazyfree-lazy-expire');
  else store(call, e, numbers, after, atMs, lifetime);
}

/** @param atMs the new expiry time; 0 keeps the TTL, or with PERSIST removes it */
function store<T>(
  call: Call,
  e: number,
  numbers: Arithmetic<T>,
  value: T,
  atMs: number | bigint,
  lifetime: number,
): void {
  const { db } = call;
  const text = Buffer.from(numbers.format(value), 'latin1');
  const kind = numbers.kind(text.length);
  const keepsTtl = lifetime !== SetOption.Persist;
  const losesTtl = !keepsTtl && e !== 0 && db.isVolatile(e);
  if (e !== 0) db.setString(e, text, 0, text.length, keepsTtl, kind);
  const stored = e || call.addString(1, text, 0, text.length, kind);
  call.changed(1, EventClass.String, numbers.event);
  if (atMs !== 0) expireKey(call, 1, stored, atMs);
  if (losesTtl) call.notify(1, EventClass.Generic, 'persist');
  if (call.propagating) propagateSet(call, 1, text, atMs, keepsTtl);
}

function storedNumber<T>({ db }: Call, numbers: Arithmetic<T>, e: number): T {
  if (e === 0) return numbers.zero;
  db.open(e);
  const value = numbers.parse(db.buf, db.off, db.len);
  if (value === undefined) throw new ReplyError(`ERR value is not ${numbers.noun}`);
  if (!numbers.fits(value)) throw INFINITE_VALUE;
  return value;
}

/** @param name of argument `i`, in an error */
function argument<T>(numbers: Arithmetic<T>, args: Args, i: number, name: string): T {
  const value = numbers.parse(args.buf, args.off(i), args.len(i));
  if (value === undefined) throw new ReplyError(`ERR ${name} is not ${numbers.noun}`);
  return value;
}

function replyPair<T>({ reply }: Call, numbers: Arithmetic<T>, value: T, step: T): void {
  reply.array(2);
  numbers.reply(reply, value);
  numbers.reply(reply, step);
}
