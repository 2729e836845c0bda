/**
 * Parses the options and the field list of the HEXPIRE commands, HGETEX and HSETEX, and of their
 * counterparts for sets.
 *
 * Options may stand before or after the field list. There are two dialects, which differ also in
 * their errors and in the order of their checks:
 *
 * - Redis 8's applies if `redis-version` is set to 8.x, and always to sets. It allows no repeated expiry
 *   option, and no combination of NX, XX, GT and LT.
 * - The lenient one is the union of Redis 8.8's and Valkey 9.1's, because both propagate these
 *   commands with the client's options. An option may be repeated, and the last time counts.
 */

import { ArgCursor } from '../../resp/arg-cursor.js';
import type { Args } from '../../resp/args.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import {
  type FieldFault,
  listOf,
  MILLISECOND,
  NO_TIME,
  OF_MEMBERS,
  parseFieldExpiry,
  SECOND,
  TIME_OR_KEEPTTL,
  unknownArgument,
} from './field-list.js';

export const FieldOption = {
  NX: 1 << 0,
  XX: 1 << 1,
  GT: 1 << 2,
  LT: 1 << 3,
  FNX: 1 << 4,
  FXX: 1 << 5,
  EX: 1 << 6,
  PX: 1 << 7,
  EXAT: 1 << 8,
  PXAT: 1 << 9,
  KEEPTTL: 1 << 10,
  PERSIST: 1 << 11,
  MNX: 1 << 12,
  MXX: 1 << 13,
} as const;

const { EX, PX, EXAT, PXAT, FNX, FXX, MNX, MXX, KEEPTTL, PERSIST } = FieldOption;
const KEYWORDS = Object.entries(FieldOption).map(([word, bit]) => ({ word, bit }));

/** The options that are followed by a time. */
export const TIMES = EX | PX | EXAT | PXAT;
const CONDITIONS = FNX | FXX | MNX | MXX;
const LIFETIMES = TIMES | KEEPTTL | PERSIST;
const MAX_FIELDS = 2 ** 31 - 1;

const SHORT_LIST = new ReplyError('ERR wrong number of arguments');
const TIME_OR_PERSIST = new ReplyError(
  'ERR Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified',
);
const TWO_TTL_CONDITIONS = new ReplyError('ERR Multiple condition flags specified');

/** The options of one command, and its error replies. */
export interface FieldSyntax {
  /** Bits of FieldOption. */
  readonly accepted: number;
  /** Sets of options that exclude each other, each with its error. */
  readonly exclusive: readonly (readonly [number, ReplyError])[];
  /** Arguments per field: 2 if each field has a value. */
  readonly width: number;
  readonly badCount: ReplyError;
  /** The lenient dialect's error if something is missing, or argument `i` is unexpected. */
  errorFor(fault: FieldFault, call: Call, i: number): ReplyError;
}

export interface FieldRequest {
  /** Bits of FieldOption. */
  readonly bits: number;
  /** The time of EX, PX, EXAT or PXAT in Unix ms, at least 1. It is 0 without these options. */
  readonly atMs: number;
  /** Argument indexes of the first field, and of the first argument after the list. */
  readonly first: number;
  readonly end: number;
}

/** Parses the arguments from index `from` on. @throws ReplyError */
export function parseFieldRequest(call: Call, from: number, syntax: FieldSyntax): FieldRequest {
  const isRedis8 = call.follows.strictFieldExpiry || listOf(call) === OF_MEMBERS;
  return isRedis8 ? parseAsRedis8(call, from, syntax) : parseLeniently(call, from, syntax);
}

function parseAsRedis8(call: Call, from: number, syntax: FieldSyntax): FieldRequest {
  const { args } = call;
  const list = listOf(call);
  const takesTime = (syntax.accepted & TIMES) !== 0;
  let bits = 0;
  let atMs = 0;
  let first = 0;
  let end = 0;
  for (const cursor = new ArgCursor(args, from); cursor.hasNext;) {
    if (cursor.take(list.keyword)) {
      if (first !== 0) throw list.repeated;
      if (!takesTime && cursor.at + 2 > args.count) throw list.empty;
      if (!cursor.hasNext) throw wrongArity(call.command.fullName);
      const count = cursor.intWithin(1, MAX_FIELDS, takesTime ? list.badCount : syntax.badCount);
      first = cursor.next(count * syntax.width, SHORT_LIST);
      end = cursor.at;
      continue;
    }
    const i = cursor.next();
    const option = optionAt(args, i, syntax.accepted);
    if (option === 0) throw unknownArgument(args, i);
    if ((option & LIFETIMES) !== 0 && (bits & LIFETIMES) !== 0)
      throw (syntax.accepted & PERSIST) === 0 ? TIME_OR_KEEPTTL : TIME_OR_PERSIST;
    if ((option & CONDITIONS) !== 0 && (bits & CONDITIONS) !== 0) throw list.twoConditions;
    bits |= option;
    if ((option & TIMES) !== 0) atMs = expiryAt(call, cursor.next(1, NO_TIME), option);
  }
  if (first === 0) throw list.missing;
  if (!takesTime && hasSeveral(bits)) throw TWO_TTL_CONDITIONS;
  // Valkey's NX and XX of HSETEX are accepted in this dialect too.
  checkExclusive(syntax, bits);
  return { bits, atMs, first, end };
}

function parseLeniently(call: Call, from: number, syntax: FieldSyntax): FieldRequest {
  const { args } = call;
  let bits = 0;
  let timeAt = 0;
  let first = 0;
  let end = 0;
  for (let i = from; i < args.count; i++) {
    if (first === 0 && args.is(i, listOf(call).keyword)) {
      first = i + 2;
      end = listEnd(call, i + 1, syntax);
      i = end - 1;
      continue;
    }
    const option = optionAt(args, i, syntax.accepted);
    if (option === 0)
      throw syntax.errorFor(first === 0 ? 'unknown option' : 'count mismatch', call, i);
    // Valkey rewrites only the last of repeated times: `EX 1 EX 2` is propagated as `EX 1 PXAT …`.
    if (call.isReplayed && (option & TIMES) !== 0) bits &= ~TIMES;
    bits |= option;
    checkExclusive(syntax, bits);
    if ((option & TIMES) === 0) continue;
    timeAt = ++i;
    if (i === args.count) throw syntax.errorFor('no time', call, i);
  }
  const atMs = timeAt === 0 ? 0 : expiryAt(call, timeAt, bits);
  if (first === 0) throw syntax.errorFor('no fields', call, args.count);
  return { bits, atMs, first, end };
}

/** @param bits of FieldOption */
export function keywordsOf(bits: number): string[] {
  return KEYWORDS.filter(({ bit }) => (bits & bit) !== 0).map(({ word }) => word);
}

/** The bit of the keyword at index `i`, or 0 if it is not an accepted option. */
function optionAt(args: Args, i: number, accepted: number): number {
  for (const { word, bit } of KEYWORDS) if ((bit & accepted) !== 0 && args.is(i, word)) return bit;
  return 0;
}

function checkExclusive(syntax: FieldSyntax, bits: number): void {
  if (!hasSeveral(bits)) return;
  for (const [options, error] of syntax.exclusive) if (hasSeveral(bits & options)) throw error;
}

function hasSeveral(bits: number): boolean {
  return (bits & (bits - 1)) !== 0;
}

/** @param i the argument index of `numfields` */
function listEnd(call: Call, i: number, syntax: FieldSyntax): number {
  const { args } = call;
  const { badCount, width } = syntax;
  if (i + width > args.count) throw syntax.errorFor('no count', call, i);
  const end = i + 1 + width * args.intWithin(i, 1, Number.POSITIVE_INFINITY, badCount, badCount);
  if (end > args.count) throw syntax.errorFor('count mismatch', call, i);
  return end;
}

/** Parses the time in argument `i`. @param bits include its option */
function expiryAt(call: Call, i: number, bits: number): number {
  const unitMs = (bits & (EX | EXAT)) !== 0 ? SECOND : MILLISECOND;
  return parseFieldExpiry(call, i, unitMs, (bits & (EX | PX)) !== 0 ? call.now : 0);
}
