/** The CMS.* commands. */

import type { Handler } from '../../../commands/declare/declare.js';
import { valueChanged } from '../../../commands/declare/lookup.js';
import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { INT64_MIN } from '../../../text/int64.js';
import { CountMin, isCellBytes, USUAL_CELL_BYTES, type Weighted } from '../count-min.js';
import { allocate } from '../sizes.js';
import {
  checkSteps,
  existing,
  limitBytes,
  replyInfo,
  replyItemError,
  SIZE_RULE,
  store,
} from './shared.js';

const error = (text: string) => new ReplyError(`CMS: ${text}`);
const MISSING = error('key does not exist');
const NOT_A_NUMBER = error('Cannot parse number');
const BAD_CELL_SIZE = error('CELL_SIZE must be 1, 2, 4 or 8');
const OVERFLOW = error('INCRBY overflow');
const UNDERFLOW = error('INCRBY underflow');
/** The steps for merging a counter of 8 bytes, which is a bigint. */
const WIDE_CELL_STEPS = 4;

type Size = [width: number, depth: number];

function sizeGiven(args: Args): Size {
  const positive = (i: number, wrong: ReplyError) => args.intWithin(i, 1, Infinity, wrong, wrong);
  return [positive(2, error('invalid width')), positive(3, error('invalid depth'))];
}

function sizeForError(args: Args): Size {
  const share = (i: number, wrong: ReplyError) => {
    const value = args.double(i, wrong);
    if (value <= 0 || value >= 1) throw wrong;
    return value;
  };
  const width = Math.ceil(2 / share(2, error('invalid overestimation value')));
  // Redis computes this in single precision.
  const log = (n: number) => Math.fround(Math.log10(Math.fround(n)));
  const depth = Math.ceil(Math.fround(log(share(3, error('invalid prob value'))) / log(0.5)));
  if (depth < 1 || width * depth >= 2 ** 63) throw error('invalid init arguments');
  return [width, depth];
}

function cellBytesGiven(args: Args): number {
  if (args.count === 4) return USUAL_CELL_BYTES;
  if (!args.is(4, 'CELL_SIZE')) throw error('unknown argument');
  const bytes = args.int(5, BAD_CELL_SIZE);
  if (!isCellBytes(bytes)) throw BAD_CELL_SIZE;
  return bytes;
}

function create(call: Call, sizeOf: (args: Args) => Size): void {
  if (call.args.count !== 4 && call.args.count !== 6) throw call.args.arityError();
  if (call.write(1) !== 0) throw error('key already exists');
  const [width, depth] = sizeOf(call.args);
  const bytes = allocate(cellBytesGiven(call.args) * width * depth, limitBytes(call));
  if (bytes === undefined) throw error(`Insufficient memory to create the key: ${SIZE_RULE}`);
  store(call, new CountMin(width, depth, bytes));
  call.reply.ok();
}

/**
 * The sketch for a command that looks up items, after checking the step limit. Each row hashes each
 * item, at four bytes per step.
 */
function sketchForItems(call: Call, e: number): CountMin {
  const sketch = existing(call, e, CountMin, MISSING);
  checkSteps(call, sketch.depth * (call.args.count + call.args.span / 4));
  return sketch;
}

/** Whether the sketch behaves as in Redis 8.12. No earlier version has other cell sizes. */
function isChecked(call: Call, sketch: CountMin): boolean {
  return call.follows.checkedCountMin || sketch.cellBytes !== USUAL_CELL_BYTES;
}

function replyCount({ reply }: Call, count: number | bigint): void {
  if (typeof count === 'number') reply.int(count);
  else reply.int64(count);
}

function incrementBy(call: Call): void {
  const { args, reply } = call;
  if (args.count % 2 !== 0) throw call.args.arityError();
  const sketch = sketchForItems(call, call.write(1));
  let checks = isChecked(call, sketch);
  for (let i = 3; i < args.count; i += 2) {
    if (args.int(i, NOT_A_NUMBER) >= 0) continue;
    if (!checks && !call.isReplayed) throw error('Number cannot be negative');
    if (args.int64(i) === INT64_MIN) throw error('invalid increment');
    checks = true;
  }
  reply.array(args.count / 2 - 1);
  let rejected: Set<number> | undefined;
  for (let i = 2; i < args.count; i += 2) {
    const near = args.int(i + 1);
    const amount = Number.isSafeInteger(near) ? near : args.int64(i + 1);
    if (checks && !sketch.fits(args.buf, args.off(i), args.len(i), BigInt(amount))) {
      replyItemError(call, amount < 0 ? UNDERFLOW : OVERFLOW);
      rejected = (rejected ?? new Set<number>()).add(i + 1);
      continue;
    }
    sketch.total = BigInt.asUintN(64, sketch.total + BigInt(amount));
    const estimate = sketch.raise(args.buf, args.off(i), args.len(i), amount);
    if (!checks && estimate === sketch.maxCount) replyItemError(call, OVERFLOW);
    else replyCount(call, estimate);
  }
  valueChanged(call, 1, sketch);
  // A rejected increment becomes 0, because a replay would saturate the counters.
  if (rejected !== undefined && call.propagating)
    call.propagateRequest(
      Array.from({ length: args.count }, (_, i) => (rejected.has(i) ? '0' : args.bytes(i))),
    );
}

function query(call: Call): void {
  const { args, reply } = call;
  const sketch = sketchForItems(call, call.read(1));
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++)
    replyCount(call, sketch.raise(args.buf, args.off(i), args.len(i), 0));
}

function merge(call: Call): void {
  const { args } = call;
  const target = existing(call, call.write(1), CountMin, MISSING);
  const keys = args.int(2, error('invalid numkeys'));
  if (keys <= 0) throw error('Number of keys must be positive');
  const weightsAt = args.indexOf('WEIGHTS', 3);
  if (weightsAt < 0 && args.count !== 3 + keys) throw error('wrong number of keys');
  if (weightsAt >= 0 && (weightsAt !== 3 + keys || args.count !== 4 + 2 * keys))
    throw error('wrong number of keys/weights');
  const sources = Array.from({ length: keys }, (_, i): Weighted => {
    const weight =
      weightsAt < 0 ? 1n : args.int64(weightsAt + 1 + i, error('invalid weight value'));
    const sketch = existing(call, call.read(3 + i), CountMin, MISSING);
    if (sketch.width !== target.width || sketch.depth !== target.depth)
      throw error('width/depth is not equal');
    if (sketch.cellBytes !== target.cellBytes) throw error('cell size is not equal');
    return { sketch, weight };
  });
  checkSteps(
    call,
    keys * target.width * target.depth * (target.cellBytes === 8 ? WIDE_CELL_STEPS : 1),
  );
  if (!target.merge(sources)) throw error('MERGE overflow');
  call.reply.ok();
  valueChanged(call, 1, target);
}

function info(call: Call): void {
  const sketch = existing(call, call.read(1), CountMin, MISSING);
  const { cellBytes, depth, total, width } = sketch;
  const fields = { width, depth, count: BigInt.asIntN(64, total) };
  replyInfo(call.reply, isChecked(call, sketch) ? { ...fields, cell_size: cellBytes } : fields);
}

export const countMinHandlers: Record<string, Handler> = {
  'cms.initbydim': (call) => create(call, sizeGiven),
  'cms.initbyprob': (call) => create(call, sizeForError),
  'cms.incrby': incrementBy,
  'cms.query': query,
  'cms.merge': merge,
  'cms.info': info,
};
