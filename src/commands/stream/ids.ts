/**
 * Parses stream IDs: `1526919030474-55`, or just the time part. Ranges also accept `-` and `+` for
 * the lowest and highest ID, and a `(` prefix for an exclusive bound.
 *
 * Each part is parsed like C's strtoull, which also accepts whitespace, a plus and leading zeros.
 */
import { StreamId } from '../../keyspace/stream/stream-id.js';
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { parseUint64 } from '../../text/uint64.js';

export const INVALID_ID = new ReplyError(
  'ERR Invalid stream ID specified as stream command argument',
);
const INVALID_START = new ReplyError('ERR invalid start ID for the interval');
const INVALID_END = new ReplyError('ERR invalid end ID for the interval');

/** The default for an omitted sequence number. */
export const FIRST_SEQ = 0;
export const LAST_SEQ = 1;

/** Longest text that may be an ID. */
const TEXT_MAX = 127;
/** Digits of a part that a number holds exactly. */
const EXACT_DIGITS = 15;
const WORD = 0x100000000;

const DASH = 45;
const PLUS = 43;
const OPEN = 40;
const STAR = 42;
const ZERO = 48;

/** Argument `i` as an ID. @throws ReplyError also for `-` and `+` */
export function parseId(call: Call, i: number, id = new StreamId()): StreamId {
  if (!tryId(call, i, id)) throw INVALID_ID;
  return id;
}

export function parseIdList(call: Call, first: number, count: number): StreamId[] {
  const ids: StreamId[] = [];
  for (let i = first; i < first + count; i++) ids.push(parseId(call, i));
  return ids;
}

/** Parses argument `i` into `id`. @returns whether it is a valid ID */
export function tryId(call: Call, i: number, id: StreamId): boolean {
  const { args } = call;
  return readId(call, args.off(i), args.len(i), FIRST_SEQ, id);
}

/** Like `parseId`, where `-` and `+` stand for the least and the greatest ID. */
export function parseAnyId(call: Call, i: number, id: StreamId): StreamId {
  return readAny(call, i, FIRST_SEQ, id);
}

/**
 * Parses XADD's ID, whose sequence number may be `*`.
 * @returns whether the sequence number is explicit
 */
export function parseNewId(call: Call, i: number, id: StreamId): boolean {
  const { args } = call;
  const { buf } = args;
  const off = args.off(i);
  const len = args.len(i);
  if (len > 2 && len <= TEXT_MAX && buf[off + len - 1] === STAR && buf[off + len - 2] === DASH) {
    if (buf.indexOf(DASH, off) === off + len - 2) {
      if (!readMs(buf, off, len - 2, id)) throw INVALID_ID;
      id.seqHigh = 0;
      id.seqLow = 0;
      return false;
    }
  }
  parseId(call, i, id);
  return true;
}

/** Argument `i` as the lower end of a range. */
export function parseStart(call: Call, i: number, id: StreamId): StreamId {
  const { args } = call;
  if (!isExclusive(args, i)) return readAny(call, i, FIRST_SEQ, id);
  if (!readId(call, args.off(i) + 1, args.len(i) - 1, FIRST_SEQ, id)) throw INVALID_ID;
  if (!id.increment()) throw INVALID_START;
  return id;
}

/** Argument `i` as the upper end of a range. */
export function parseEnd(call: Call, i: number, id: StreamId): StreamId {
  const { args } = call;
  if (!isExclusive(args, i)) return readAny(call, i, LAST_SEQ, id);
  if (!readId(call, args.off(i) + 1, args.len(i) - 1, LAST_SEQ, id)) throw INVALID_ID;
  if (!id.decrement()) throw INVALID_END;
  return id;
}

export function isExclusive(args: Args, i: number): boolean {
  return args.len(i) > 1 && args.buf[args.off(i)] === OPEN;
}

function readAny(call: Call, i: number, missingSeq: number, id: StreamId): StreamId {
  const { args } = call;
  const { buf } = args;
  const off = args.off(i);
  if (args.len(i) === 1) {
    if (buf[off] === DASH) return id.setZero();
    if (buf[off] === PLUS) return id.setMax();
  }
  if (!readId(call, off, args.len(i), missingSeq, id)) throw INVALID_ID;
  return id;
}

/** Parses an ID. @returns whether it is valid */
function readId(call: Call, off: number, len: number, missingSeq: number, id: StreamId): boolean {
  if (len > TEXT_MAX) return false;
  const { buf } = call.args;
  let dash = off;
  while (dash < off + len && buf[dash] !== DASH && buf[dash] !== 0) dash++;
  if (!readMs(buf, off, dash - off, id)) return false;
  if (dash === off + len || buf[dash] === 0) {
    id.seqHigh = missingSeq === LAST_SEQ ? WORD - 1 : 0;
    id.seqLow = id.seqHigh;
    return true;
  }
  const seqLen = off + len - dash - 1;
  const seq = readDigits(buf, dash + 1, seqLen);
  if (seq >= 0) {
    id.seqLow = seq % WORD;
    id.seqHigh = (seq - id.seqLow) / WORD;
    return true;
  }
  const big = parseUint64(buf, dash + 1, seqLen, call.isReplayed);
  if (big !== undefined) id.setSeq(big);
  return big !== undefined;
}

function readMs(buf: Uint8Array, off: number, len: number, id: StreamId): boolean {
  const ms = readDigits(buf, off, len);
  if (ms >= 0) {
    id.msLow = ms % WORD;
    id.msHigh = (ms - id.msLow) / WORD;
    return true;
  }
  const big = parseUint64(buf, off, len, false);
  if (big !== undefined) id.setMs(big);
  return big !== undefined;
}

/** Fast path for a short run of digits; -1 for anything else. */
function readDigits(buf: Uint8Array, off: number, len: number): number {
  if (len === 0 || len > EXACT_DIGITS) return -1;
  let value = 0;
  for (let i = off; i < off + len; i++) {
    const digit = buf[i]! - ZERO;
    if (digit < 0 || digit > 9) return -1;
    value = value * 10 + digit;
  }
  return value;
}
