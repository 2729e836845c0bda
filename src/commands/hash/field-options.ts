/**
 * Parses the options and the field list of the HEXPIRE commands, HGETEX and HSETEX, and of their
 * counterparts for sets.
 *
 * The syntax is the union of Redis 8.8's and Valkey 9.1's, because both propagate these commands
 * with the client's options. Options may stand before or after the field list (Redis). An option
 * may be repeated, and the last time counts (Valkey).
 */

import type { Args } from '../../resp/args.js';
import type { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { type FieldFault, listOf, MILLISECOND, parseFieldExpiry, SECOND } from './field-list.js';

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

const { EX, PX, EXAT, PXAT } = FieldOption;
const KEYWORDS = Object.entries(FieldOption).map(([word, bit]) => ({ word, bit }));

/** The options that are followed by a time. */
export const TIMES = EX | PX | EXAT | PXAT;

/** The options of one command, and its error replies. */
export interface FieldSyntax {
  /** Bits of FieldOption. */
  readonly accepted: number;
  /** Sets of options that exclude each other, each with its error. */
  readonly exclusive: readonly (readonly [number, ReplyError])[];
  /** Arguments per field: 2 if each field has a value. */
  readonly width: number;
  readonly badCount: ReplyError;
  /** The error for a request in which something is missing, or argument `i` is unexpected. */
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
    if (bits !== 0) checkExclusive(syntax, bits, option);
    bits |= option;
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
export function optionAt(args: Args, i: number, accepted: number): number {
  for (const { word, bit } of KEYWORDS) if ((bit & accepted) !== 0 && args.is(i, word)) return bit;
  return 0;
}

/** @param bits the options before `option` */
function checkExclusive(syntax: FieldSyntax, bits: number, option: number): void {
  for (const [options, error] of syntax.exclusive) {
    if ((option & options) !== 0 && (bits & options & ~option) !== 0) throw error;
  }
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
export function expiryAt(call: Call, i: number, bits: number): number {
  const unitMs = (bits & (EX | EXAT)) !== 0 ? SECOND : MILLISECOND;
  return parseFieldExpiry(call, i, unitMs, (bits & (EX | PX)) !== 0 ? call.now : 0);
}
