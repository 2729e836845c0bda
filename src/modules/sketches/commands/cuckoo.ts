/** The CF.* commands. */

import type { Handler } from '../../../commands/declare/declare.js';
import { valueAt, valueChanged } from '../../../commands/declare/lookup.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { CuckooFilter } from '../cuckoo-filter.js';
import { CUCKOO_HEADER_BYTES, cuckooHeader, readCuckooHeader } from '../filter-headers.js';
import { Outcome } from '../layered-filter.js';
import {
  addArgument,
  BAD_CAPACITY,
  CANNOT_GROW,
  EXISTS,
  MAX_CAPACITY,
  MAX_EXPANSION,
  NO_MEMORY,
  NOT_FOUND,
  readFilter,
  replyChunk,
  replyHas,
  replyHasEach,
  UNKNOWN_ARGUMENT,
} from './filters.js';
import { checkSteps, existing, limitBytes, propagateWords, replyInfo, store } from './shared.js';

const FULL = new ReplyError('Filter is full');
const NOTHING_TO_DELETE = new ReplyError('Not found');
const NOTHING_TO_COMPACT = new ReplyError('Cuckoo filter was not found');
const BAD_POSITION = new ReplyError('Invalid position');

/** Whether an item that seems to be present is added again. */
type Duplicates = 'added' | 'skipped';

function configured({ server }: Call) {
  const { values } = server.config;
  return {
    capacity: values['cf-initial-size'],
    bucketSize: values['cf-bucket-size'],
    maxIterations: values['cf-max-iterations'],
    expansion: values['cf-expansion-factor'],
  };
}

type Settings = ReturnType<typeof configured>;

const upToPowerOfTwo = (n: number) => (n === 0 ? 0 : 1 << (32 - Math.clz32(n - 1)));

/** All settings are propagated, because a replica or an AOF replay may have other defaults. */
function create(call: Call, settings = configured(call)): CuckooFilter {
  const { bucketSize, capacity, maxIterations } = settings;
  const buckets = upToPowerOfTwo(Math.floor(capacity / bucketSize));
  const expansion = upToPowerOfTwo(settings.expansion);
  const filter = new CuckooFilter({ buckets, bucketSize, maxIterations, expansion });
  if (!filter.grow(limitBytes(call))) throw NO_MEMORY;
  const words = `${capacity} BUCKETSIZE ${bucketSize} MAXITERATIONS ${maxIterations} EXPANSION ${expansion}`;
  call.propagateAs('CF.RESERVE', call.args.bytes(1), ...words.split(' '));
  return store(call, filter);
}

function reserve(call: Call): void {
  const { args } = call;
  if (args.count % 2 === 0) throw call.args.arityError();
  const option = (word: string, min: number, max: number) => {
    const at = args.indexOf(word, 3) + 1;
    if (at === 0) return undefined;
    const unreadable = new ReplyError(`Couldn't parse ${word}`);
    if (at === args.count) throw unreadable;
    const outside = new ReplyError(`${word}: value must be in the range [${min}, ${max}]`);
    return args.intWithin(at, min, max, outside, unreadable);
  };
  const usual = configured(call);
  const capacity = args.int(2, BAD_CAPACITY);
  const maxIterations = option('MAXITERATIONS', 1, 65535) ?? usual.maxIterations;
  const bucketSize = option('BUCKETSIZE', 1, 255) ?? usual.bucketSize;
  const expansion = option('EXPANSION', 0, MAX_EXPANSION) ?? usual.expansion;
  if (capacity < 2 * bucketSize || capacity > MAX_CAPACITY)
    throw new ReplyError(`Capacity must be in the range [2 * BUCKETSIZE, ${MAX_CAPACITY}]`);
  if (valueAt(call, call.write(1), CuckooFilter) !== undefined) throw EXISTS;
  create(call, { capacity, bucketSize, maxIterations, expansion });
  call.reply.ok();
}

/**
 * The filter that the command adds to, after checking the limits. @param e its entry; 0 creates one
 */
function target(call: Call, e: number, settings?: Settings): CuckooFilter {
  const filter = valueAt(call, e, CuckooFilter);
  const layers = filter?.arrayCount ?? 1;
  if (layers >= call.server.config.values['cf-max-expansions'] && !call.isReplayed)
    throw new ReplyError('Maximum expansions reached');
  const { bucketSize, maxIterations } = filter?.shape ?? configured(call);
  checkSteps(call, (call.args.count - 2) * bucketSize * (2 * layers + maxIterations));
  return filter ?? create(call, settings);
}

function addItem(call: Call, filter: CuckooFilter, i: number, duplicates: Duplicates): Outcome {
  const { args } = call;
  if (duplicates === 'skipped' && filter.has(args.buf, args.off(i), args.len(i)))
    return Outcome.Seen;
  return addArgument(call, filter, i);
}

function add(call: Call, duplicates: Duplicates): void {
  const e = call.write(1);
  const filter = target(call, e);
  const outcome = addItem(call, filter, 2, duplicates);
  if (outcome === Outcome.Full) throw FULL;
  if (outcome === Outcome.TooBig) throw CANNOT_GROW;
  call.reply.bool(outcome === Outcome.Added);
  if (outcome === Outcome.Added) valueChanged(call, 1, filter);
  if (e === 0) propagateWords(call, 3);
}

/** As in Redis, an option is recognized by its first character. */
function insertOptions(call: Call) {
  const { args } = call;
  const settings = configured(call);
  let mayCreate = true;
  let at = 2;
  for (; at < args.count && !/^i/i.test(args.text(at)); at++) {
    if (/^n/i.test(args.text(at))) mayCreate = false;
    else if (!/^c/i.test(args.text(at))) throw UNKNOWN_ARGUMENT;
    else if (++at < args.count) {
      const outside = new ReplyError(
        `Capacity must be in the range [cf-bucket-size * 2, ${MAX_CAPACITY}]`,
      );
      const least = call.isReplayed ? 2 : 2 * settings.bucketSize;
      settings.capacity = Math.max(
        args.intWithin(at, least, MAX_CAPACITY, outside, BAD_CAPACITY),
        2 * settings.bucketSize,
      );
    }
  }
  if (at + 1 >= args.count) throw call.args.arityError();
  return { first: at + 1, mayCreate, settings };
}

function insert(call: Call, duplicates: Duplicates): void {
  const { args, reply } = call;
  const { first, mayCreate, settings } = insertOptions(call);
  const e = call.write(1);
  if (e === 0 && !mayCreate) throw NOT_FOUND;
  const filter = target(call, e, settings);
  const { items } = filter;
  reply.array(args.count - first);
  let end = first;
  for (; end < args.count; end++) {
    const outcome = addItem(call, filter, end, duplicates);
    if (outcome === Outcome.TooBig) break;
    if (reply.resp3 && duplicates === 'added') reply.bool(outcome === Outcome.Added);
    else reply.int(outcome === Outcome.Full ? -1 : Number(outcome === Outcome.Added));
  }
  for (let i = end; i < args.count; i++) reply.error(CANNOT_GROW);
  if (filter.items === items) return;
  valueChanged(call, 1, filter);
  if (e === 0 || end < args.count) propagateWords(call, end);
}

function count(call: Call): void {
  const { args, reply } = call;
  const filter = readFilter(call, CuckooFilter);
  reply.int(filter?.count(args.buf, args.off(2), args.len(2)) ?? 0);
}

function remove(call: Call): void {
  const { args, reply } = call;
  const filter = valueAt(call, call.write(1), CuckooFilter, NOTHING_TO_DELETE);
  if (filter === undefined) throw NOTHING_TO_DELETE;
  const wasThere = filter.delete(args.buf, args.off(2), args.len(2));
  reply.bool(wasThere);
  if (wasThere) valueChanged(call, 1, filter);
}

function compact(call: Call): void {
  const filter = valueAt(call, call.write(1), CuckooFilter, NOTHING_TO_COMPACT);
  if (filter === undefined) throw NOTHING_TO_COMPACT;
  checkSteps(call, filter.layerBytes * (filter.arrayCount - 1));
  filter.compact('all');
  call.reply.ok();
  valueChanged(call, 1, filter);
}

const read = (call: Call) => existing(call, call.read(1), CuckooFilter, NOT_FOUND);

function info(call: Call): void {
  const { arrayCount, deletions, items, layerBytes, shape } = read(call);
  replyInfo(call.reply, {
    // What it takes in Redis.
    Size: 40 + 16 * arrayCount + layerBytes,
    'Number of buckets': shape.buckets,
    'Number of filters': arrayCount,
    'Number of items inserted': items,
    'Number of items deleted': deletions,
    'Bucket size': shape.bucketSize,
    'Expansion rate': shape.expansion,
    'Max iterations': shape.maxIterations,
  });
}

function debug(call: Call): void {
  const { arrayCount, deletions, items, shape } = read(call);
  call.reply.bulkText(
    `bktsize:${shape.bucketSize} buckets:${shape.buckets} items:${items} deletes:${deletions} ` +
      `filters:${arrayCount} max_iterations:${shape.maxIterations} expansion:${shape.expansion}`,
  );
}

function scanDump(call: Call): void {
  const iterator = call.args.intWithin(2, 0, Infinity, BAD_POSITION, BAD_POSITION);
  const filter = read(call);
  const bytes = iterator === 0 ? cuckooHeader(filter) : filter.bytesFrom(iterator - 1);
  replyChunk(call.reply, iterator, filter.items === 0 ? undefined : bytes);
}

function loadChunk(call: Call): void {
  const iterator = call.args.int(2, BAD_POSITION);
  if (iterator === 0) throw BAD_POSITION;
  const chunk = call.args.view(3);
  const filter = valueAt(call, call.write(1), CuckooFilter);
  if (iterator === 1) {
    if (filter !== undefined) throw EXISTS;
    if (chunk.length !== CUCKOO_HEADER_BYTES) throw new ReplyError('Invalid header');
    const made = readCuckooHeader(chunk, limitBytes(call));
    if (made === undefined) throw new ReplyError("Couldn't create filter!");
    store(call, made);
  } else {
    if (filter === undefined) throw NOT_FOUND;
    const slots = filter.bytesFrom(iterator - chunk.length - 1);
    if (slots === undefined || chunk.length === 0 || slots.length < chunk.length)
      throw new ReplyError("Couldn't load chunk!");
    slots.set(chunk);
    valueChanged(call, 1, filter);
  }
  call.reply.ok();
}

export const cuckooHandlers: Record<string, Handler> = {
  'cf.reserve': reserve,
  'cf.add': (call) => add(call, 'added'),
  'cf.addnx': (call) => add(call, 'skipped'),
  'cf.insert': (call) => insert(call, 'added'),
  'cf.insertnx': (call) => insert(call, 'skipped'),
  'cf.exists': (call) => replyHas(call, readFilter(call, CuckooFilter)),
  'cf.mexists': (call) => replyHasEach(call, readFilter(call, CuckooFilter)),
  'cf.count': count,
  'cf.del': remove,
  'cf.compact': compact,
  'cf.info': info,
  'cf.debug': debug,
  'cf.scandump': scanDump,
  'cf.loadchunk': loadChunk,
};
