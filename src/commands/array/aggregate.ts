/**
 * AROP: an aggregate over a range of an array. As in Redis, the arithmetic uses long doubles and
 * skips elements that are not numbers.
 */

import type { ArrayElement } from '../../keyspace/array/sparse-array.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import { layOut } from '../../text/format-g.js';
import type { LongDouble } from '../../text/longdouble.js';
import { addLongDouble, isBelow, readLongDouble } from '../../text/longdouble.js';
import { parseEnds, readArray } from './lookup.js';

const UNKNOWN = new ReplyError('ERR unknown operation');
const NO_VALUE = new ReplyError('ERR MATCH requires a value argument');
const DIGITS = 17;
const STEP_ELEMENTS = 32;

interface Aggregate {
  add(value: Buffer): void;
  answer(reply: ReplyWriter): void;
}

const OPERATIONS = Object.entries<(operand: Buffer) => Aggregate>({
  SUM: () => folding(numberOf, addLongDouble, replyNumber),
  MIN: () => folding(numberOf, (a, b) => (isBelow(b, a) ? b : a), replyNumber),
  MAX: () => folding(numberOf, (a, b) => (isBelow(a, b) ? b : a), replyNumber),
  AND: () => bitwise((a, b) => a & b),
  OR: () => bitwise((a, b) => a | b),
  XOR: () => bitwise((a, b) => a ^ b),
  USED: () => counting(() => true),
  MATCH: (operand) => counting((value) => value.equals(operand)),
});

export function arop(call: Call): void {
  const { args } = call;
  const [from, to] = parseEnds(args);
  const [name, begin] = OPERATIONS.find(([word]) => args.is(4, word)) ?? [];
  if (begin === undefined) throw UNKNOWN;
  if (name === 'MATCH' && args.count !== 6) throw NO_VALUE;
  if (name !== 'MATCH' && args.count !== 5) throw wrongArity('arop');
  const aggregate = begin(args.bytes(args.count - 1));
  call.server.longReads.run(addAll(call, readArray(call).elements(from, to), aggregate));
}

function* addAll(call: Call, elements: Iterable<ArrayElement>, aggregate: Aggregate) {
  let n = 0;
  for (const [, value] of elements) {
    aggregate.add(value);
    if (++n % STEP_ELEMENTS === 0) yield;
  }
  aggregate.answer(call.reply);
}

function counting(counts: (value: Buffer) => boolean): Aggregate {
  let count = 0;
  return {
    add(value) {
      if (counts(value)) count++;
    },
    answer: (reply) => reply.int(count),
  };
}

function folding<T>(
  parse: (value: Buffer) => T | undefined,
  join: (a: T, b: T) => T,
  answer: (reply: ReplyWriter, result: T) => void,
): Aggregate {
  let result: T | undefined;
  return {
    add(value) {
      const n = parse(value);
      if (n !== undefined) result = result === undefined ? n : join(result, n);
    },
    answer: (reply) => (result === undefined ? reply.nil() : answer(reply, result)),
  };
}

function bitwise(join: (a: bigint, b: bigint) => bigint): Aggregate {
  return folding(wholePartOf, join, (reply, n) => reply.int64(n));
}

function numberOf(value: Buffer): LongDouble | undefined {
  return readLongDouble(value, 0, value.length);
}

function wholePartOf(value: Buffer): bigint | undefined {
  const n = numberOf(value);
  if (n?.kind !== 'finite') return undefined;
  const whole = (n.significand << BigInt(n.exponent)) * (n.negative ? -1n : 1n);
  return whole === BigInt.asIntN(64, whole) ? whole : undefined;
}

function replyNumber(reply: ReplyWriter, n: LongDouble): void {
  if (n.kind === 'nan') reply.bulkText('nan');
  else reply.bulkText((n.negative ? '-' : '') + (n.kind === 'finite' ? digitsOf(n) : 'inf'));
}

/** Formats like C's `%.17Lg`. */
function digitsOf({ significand, exponent }: LongDouble): string {
  if (significand === 0n) return '0';
  const places = Math.max(0, -exponent);
  const exact = String((significand << BigInt(exponent + places)) * 5n ** BigInt(places));
  const head = BigInt(exact.slice(0, DIGITS).padEnd(DIGITS, '0'));
  const rest = exact.slice(DIGITS);
  const roundsUp = /^50*$/.test(rest) ? head % 2n === 1n : rest > '5';
  const digits = String(roundsUp ? head + 1n : head);
  const power = exact.length - places - 1 + digits.length - DIGITS;
  return layOut(`${digits[0]}.${digits.slice(1, DIGITS)}e${power < 0 ? '' : '+'}${power}`, DIGITS);
}
