/** The TOPK.* commands. */

import type { Handler } from '../../../commands/declare/declare.js';
import { valueChanged } from '../../../commands/declare/lookup.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import { parseInteger } from '../../../text/int64.js';
import { allocate } from '../sizes.js';
import { CELL_BYTES, type Item, TopK } from '../top-k.js';
import {
  checkSteps,
  existing,
  limitBytes,
  propagateWords,
  replyInfo,
  replyItemError,
  SIZE_RULE,
  store,
} from './shared.js';

const MAX_K = 1_000_000;
const MAX_INCREMENT = 100_000;
const STEPS_PER_DRAW = 20;
const USUAL_SHAPE = { width: 8, depth: 7, decay: 0.9 };

const error = (text: string) => new ReplyError(`TopK: ${text}`);
const MISSING = error('key does not exist');
const BAD_DECAY = error("invalid decay value. must be '<= 1' & '> 0'");
const BAD_INCREMENT = error(
  `increment must be an integer greater or equal to 0${' '.repeat(28)}and smaller or equal to 100,000`,
);

function reserve(call: Call): void {
  const { args } = call;
  if (args.count !== 3 && args.count !== 6) throw call.args.arityError();
  if (call.write(1) !== 0) throw error('key already exists');
  const size = (i: number, name: string) => {
    const wrong = error(`invalid ${name}`);
    return args.intWithin(i, 1, 0xffffffff, wrong, wrong);
  };
  const k = size(2, 'k');
  const { decay, depth, width } =
    args.count === 3
      ? USUAL_SHAPE
      : { width: size(3, 'width'), depth: size(4, 'depth'), decay: args.double(5, BAD_DECAY) };
  if (decay <= 0 || decay > 1) throw BAD_DECAY;
  if (k > MAX_K && !call.isReplayed) throw error(`k must not be above ${MAX_K}`);
  const cells = allocate(CELL_BYTES * width * depth, limitBytes(call));
  if (cells === undefined)
    throw new ReplyError(`ERR Insufficient memory to create topk data structure: ${SIZE_RULE}`);
  store(call, new TopK({ k, width, depth, decay }, cells));
  call.reply.ok();
}

/**
 * The list for a command that looks up items, after checking the step limit. A step hashes four
 * bytes, or scans four heap slots.
 */
function listForItems(call: Call, e: number): TopK {
  const topK = existing(call, e, TopK, MISSING);
  const { depth, k } = topK.shape;
  const { count, span } = call.args;
  checkSteps(call, depth * count + (depth * span + k * count) / 4);
  return topK;
}

function replyItem(reply: ReplyWriter, item: Item): void {
  if (typeof item === 'string') reply.bulkText(item);
  else reply.bulk(item.buf, item.off, item.len);
}

function addItem({ args, reply }: Call, topK: TopK, i: number, amount: number): void {
  const expelled = topK.add(args.buf, args.off(i), args.len(i), amount);
  if (expelled === undefined) reply.nil();
  else replyItem(reply, expelled);
}

function add(call: Call): void {
  const topK = listForItems(call, call.write(1));
  call.reply.array(call.args.count - 2);
  for (let i = 2; i < call.args.count; i++) addItem(call, topK, i, 1);
  valueChanged(call, 1, topK);
}

/** The item with an invalid increment, and every item after it, gets the error as its reply. */
function incrementBy(call: Call): void {
  const { args, reply } = call;
  if (args.count % 2 !== 0) throw call.args.arityError();
  const topK = listForItems(call, call.write(1));
  let draws = 0;
  let end = 2;
  for (; end < args.count; end += 2) {
    const amount = parseInteger(args.buf, args.off(end + 1), args.len(end + 1));
    if (!(amount >= 0 && amount <= MAX_INCREMENT)) break;
    draws += topK.drawsFor(amount);
  }
  checkSteps(call, STEPS_PER_DRAW * draws * topK.shape.depth);
  reply.array(args.count / 2 - 1);
  for (let i = 2; i < end; i += 2) addItem(call, topK, i, args.int(i + 1));
  for (let i = end; i < args.count; i += 2) replyItemError(call, BAD_INCREMENT);
  if (end > 2) valueChanged(call, 1, topK);
  if (end > 2 && end < args.count) propagateWords(call, end);
}

function lookUp(call: Call, question: 'has' | 'count'): void {
  const { args, reply } = call;
  const topK = listForItems(call, call.read(1));
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) {
    if (question === 'has') reply.bool(topK.has(args.buf, args.off(i), args.len(i)));
    else reply.int(topK.count(args.buf, args.off(i), args.len(i)));
  }
}

function list(call: Call): void {
  const { args, reply } = call;
  if (args.count > 3) throw call.args.arityError();
  const withCount = args.count === 3;
  if (withCount && !args.is(2, 'WITHCOUNT')) throw new ReplyError('WITHCOUNT keyword expected');
  const all = existing(call, call.read(1), TopK, MISSING).list();
  reply.array(withCount ? 2 * all.length : all.length);
  for (const { count, item } of all) {
    replyItem(reply, item);
    if (withCount) reply.int(count);
  }
}

function info(call: Call): void {
  const { decay, depth, k, width } = existing(call, call.read(1), TopK, MISSING).shape;
  replyInfo(call.reply, { k, width, depth }, 1);
  call.reply.status('decay');
  call.reply.double(decay);
}

export const topKHandlers: Record<string, Handler> = {
  'topk.reserve': reserve,
  'topk.add': add,
  'topk.incrby': incrementBy,
  'topk.query': (call) => lookUp(call, 'has'),
  'topk.count': (call) => lookUp(call, 'count'),
  'topk.list': list,
  'topk.info': info,
};
