/** The CMS.* commands. */

import type { Handler } from '../../../commands/declare/declare.js';
import { arityError, findKeyword } from '../../../commands/declare/keywords.js';
import { valueChanged } from '../../../commands/declare/lookup.js';
import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { CountMin, MAX_COUNTER, type Weighted } from '../count-min.js';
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

function create(call: Call, sizeOf: (args: Args) => Size): void {
  if (call.write(1) !== 0) throw error('key already exists');
  const [width, depth] = sizeOf(call.args);
  const bytes = allocate(4 * width * depth, limitBytes(call));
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

function incrementBy(call: Call): void {
  const { args, reply } = call;
  if (args.count % 2 !== 0) throw arityError(call.args);
  const sketch = sketchForItems(call, call.write(1));
  let { total } = sketch;
  for (let i = 3; i < args.count; i += 2) {
    const amount = args.int(i, NOT_A_NUMBER);
    if (amount < 0) throw error('Number cannot be negative');
    total += Number.isSafeInteger(amount) ? BigInt(amount) : args.int64(i);
  }
  sketch.total = BigInt.asUintN(64, total);
  reply.array(args.count / 2 - 1);
  for (let i = 2; i < args.count; i += 2) {
    const estimate = sketch.raise(args.buf, args.off(i), args.len(i), args.int(i + 1));
    if (estimate === MAX_COUNTER) replyItemError(call, error('INCRBY overflow'));
    else reply.int(estimate);
  }
  valueChanged(call, 1, sketch);
}

function query(call: Call): void {
  const { args, reply } = call;
  const sketch = sketchForItems(call, call.read(1));
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++)
    reply.int(sketch.raise(args.buf, args.off(i), args.len(i), 0));
}

function merge(call: Call): void {
  const { args } = call;
  const target = existing(call, call.write(1), CountMin, MISSING);
  const keys = args.int(2, error('invalid numkeys'));
  if (keys <= 0) throw error('Number of keys must be positive');
  const weightsAt = findKeyword(args, 'WEIGHTS', 3);
  if (weightsAt < 0 && args.count !== 3 + keys) throw error('wrong number of keys');
  if (weightsAt >= 0 && (weightsAt !== 3 + keys || args.count !== 4 + 2 * keys))
    throw error('wrong number of keys/weights');
  const sources = Array.from({ length: keys }, (_, i): Weighted => {
    const weight =
      weightsAt < 0 ? 1n : args.int64(weightsAt + 1 + i, error('invalid weight value'));
    const sketch = existing(call, call.read(3 + i), CountMin, MISSING);
    if (sketch.width !== target.width || sketch.depth !== target.depth)
      throw error('width/depth is not equal');
    return { sketch, weight };
  });
  checkSteps(call, keys * target.width * target.depth);
  if (!target.merge(sources)) throw error('MERGE overflow');
  call.reply.ok();
  valueChanged(call, 1, target);
}

function info(call: Call): void {
  const { depth, total, width } = existing(call, call.read(1), CountMin, MISSING);
  replyInfo(call.reply, { width, depth, count: BigInt.asIntN(64, total) });
}

export const countMinHandlers: Record<string, Handler> = {
  'cms.initbydim': (call) => create(call, sizeGiven),
  'cms.initbyprob': (call) => create(call, sizeForError),
  'cms.incrby': incrementBy,
  'cms.query': query,
  'cms.merge': merge,
  'cms.info': info,
};
