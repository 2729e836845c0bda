/** Writes samples and labels as replies. */

import type { Work } from '../../../datastructs/work.js';
import { atOnce } from '../../../datastructs/work.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import { DOUBLE_TEXT, DOUBLE_TEXT_BYTES, printDouble } from '../../../text/double.js';
import type { Sample } from '../aggregate.js';
import type { Time } from '../time.js';
import type { Rows } from './rows.js';
import { STEP } from './steps.js';

export type ShownLabel = readonly [name: string, value: string | undefined];

/** Scratch space for a simple string. Only its leading `+` is kept between calls. */
const STATUS = Buffer.alloc(DOUBLE_TEXT_BYTES + 3, '+');
/** Below this, `printDouble` formats numbers of up to four decimals as these replies need. */
const SHORT_BELOW = 65_536;

/** RedisTimeSeries has its own number format in RESP2: 0.25 is `2.5E-1`. */
function spell(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  const [mantissa = '', power] = value.toExponential().split('e');
  const exponent = Number(power);
  const digits = mantissa.replace(/[-.]/g, '').length;
  return exponent >= 0 && exponent < digits ? String(value) : `${mantissa}E${exponent}`;
}

function replyValue(reply: ReplyWriter, value: number): void {
  const size = Math.abs(value);
  if (reply.resp3) reply.double(value);
  else if (size >= 2 ** 52 || !(size >= 1 || size === 0)) reply.status(spell(value));
  else if (
    Number.isInteger(size) ||
    (size < SHORT_BELOW && Math.round(size * 1e4) / 1e4 === size)
  ) {
    const end = 1 + printDouble(value);
    for (let i = 1; i < end; i++) STATUS[i] = DOUBLE_TEXT[i - 1]!;
    STATUS[end] = 13;
    STATUS[end + 1] = 10;
    reply.raw(STATUS, 0, end + 2);
  } else reply.status(String(value));
}

export function replyTime(reply: ReplyWriter, time: Time): void {
  if (typeof time === 'number') reply.int(time);
  else reply.int64(time);
}

export function replySample(reply: ReplyWriter, sample: Sample | undefined): void {
  reply.array(sample === undefined ? 0 : 2);
  if (sample === undefined) return;
  replyTime(reply, sample.time);
  replyValue(reply, sample.value);
}

/** @param shape `[time, a, b]` or `[time, [a, b]]` */
export function* replyRows(
  reply: ReplyWriter,
  rows: Rows,
  shape: 'flat' | 'nested' = 'flat',
): Work {
  const { length, width } = rows;
  const step = Math.ceil((4 * STEP) / width);
  reply.array(length);
  for (let from = 0; from < length; from += step) {
    replySome(reply, rows, from, Math.min(from + step, length), shape);
    yield;
  }
}

function replySome(reply: ReplyWriter, rows: Rows, from: number, to: number, shape: string): void {
  const { width } = rows;
  for (let row = from; row < to; row++) {
    reply.array(shape === 'flat' ? width : 2);
    replyTime(reply, rows.time(row));
    if (shape !== 'flat') reply.array(width - 1);
    for (let column = 1; column < width; column++) replyValue(reply, rows.get(row, column));
  }
}

/** Begins a map. In RESP2 it is an array of arrays, each of which begins with its name. */
export function beginNamed(reply: ReplyWriter, count: number): void {
  if (reply.resp3) reply.map(count);
  else reply.array(count);
}

/** Begins one entry of such a map, with `parts` values. */
export function beginEntry(reply: ReplyWriter, name: string, parts: number): void {
  if (!reply.resp3) reply.array(1 + parts);
  reply.bulkText(name);
  if (reply.resp3 && parts > 1) reply.array(parts);
}

export function replyLabels(reply: ReplyWriter, labels: readonly ShownLabel[]): void {
  beginNamed(reply, labels.length);
  for (const [name, value] of labels) {
    beginEntry(reply, name, 1);
    if (value === undefined) reply.nil();
    else reply.bulkText(value);
  }
}

/** Writes the reply of a long read. A short one is written without a pause. @param items its approximate size */
export function* replyInSteps(
  call: Call,
  items: number,
  write: (reply: ReplyWriter) => Work,
): Work {
  if (items <= 16 * STEP) return atOnce(write(call.reply));
  yield* call.server.longReads.reply(write);
}
