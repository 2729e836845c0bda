/** The BF.* commands. */

import type { Handler } from '../../../commands/declare/declare.js';
import { valueAt, valueChanged } from '../../../commands/declare/lookup.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { formatG } from '../../../text/format-g.js';
import { BloomFilter, BloomOption } from '../bloom-filter.js';
import { bloomHeader, readBloomHeader } from '../filter-headers.js';
import { Outcome } from '../layered-filter.js';
import { sumOf } from '../sizes.js';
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
import {
  checkSteps,
  existing,
  limitBytes,
  propagateWords,
  replyInfo,
  replyItemError,
  store,
} from './shared.js';

const MAX_ERROR_RATE = 0.25;
const INFO_WORDS = ['CAPACITY', 'SIZE', 'FILTERS', 'ITEMS', 'EXPANSION'];

const FULL = new ReplyError('ERR non scaling filter is full');
const BAD_DATA = new ReplyError('ERR received bad data');
const BAD_RATE = new ReplyError('Bad error rate');
const BAD_EXPANSION = new ReplyError('Bad expansion');
const RATE_RANGE = new ReplyError('ERR error rate must be in the range (0.000000, 1.000000)');
const CAPACITY_RANGE = new ReplyError(`ERR capacity must be in the range [1, ${MAX_CAPACITY}]`);
const EXPANSION_RANGE = new ReplyError(`ERR expansion must be in the range [0, ${MAX_EXPANSION}]`);

interface Settings {
  errorRate: number;
  capacity: number;
  expansion: number;
  isScaling: boolean;
}

function configured({ server }: Call): Settings {
  const { values } = server.config;
  return {
    errorRate: values['bf-error-rate'],
    capacity: values['bf-initial-size'],
    expansion: values['bf-expansion-factor'],
    isScaling: true,
  };
}

/**
 * The filter's header is propagated, because a replica or an AOF replay may have other defaults.
 */
function create(call: Call, settings = configured(call)): BloomFilter {
  const { capacity, expansion } = settings;
  const isScaling = settings.isScaling && expansion > 0;
  const options =
    BloomOption.ExactSize | BloomOption.WideHash | (isScaling ? 0 : BloomOption.NonScaling);
  const filter = new BloomFilter(options, expansion);
  const errorRate = Math.min(settings.errorRate, MAX_ERROR_RATE) / (isScaling ? 2 : 1);
  if (!filter.grow(capacity, errorRate, limitBytes(call))) throw NO_MEMORY;
  if (call.propagating)
    call.propagateAs('BF.LOADCHUNK', call.args.bytes(1), '1', bloomHeader(filter));
  return store(call, filter);
}

function reserve(call: Call): void {
  const { args } = call;
  if (args.count > 7) throw call.args.arityError();
  const errorRate = args.double(2, new ReplyError('ERR bad error rate'));
  if (errorRate <= 0 || errorRate >= 1) throw RATE_RANGE;
  const capacity = args.intWithin(
    3,
    1,
    MAX_CAPACITY,
    CAPACITY_RANGE,
    new ReplyError('ERR bad capacity'),
  );
  const isScaling = args.indexOf('NONSCALING', 4) < 0;
  let { expansion } = configured(call);
  const at = args.indexOf('EXPANSION', 4) + 1;
  if (at === args.count) throw new ReplyError('ERR no expansion');
  if (at > 0) {
    expansion = args.int(at, new ReplyError('ERR bad expansion'));
    if (expansion !== 0 && !isScaling) throw new ReplyError('Nonscaling filters cannot expand');
    if (expansion < 0 || expansion > MAX_EXPANSION) throw EXPANSION_RANGE;
  }
  if (valueAt(call, call.write(1), BloomFilter) !== undefined) throw EXISTS;
  create(call, { errorRate, capacity, expansion, isScaling });
  call.reply.ok();
}

/** Adds argument `i`, and replies. @returns false if the filter is full or cannot grow */
function addItem(call: Call, filter: BloomFilter, i: number): boolean {
  const { reply } = call;
  const outcome = addArgument(call, filter, i);
  if (outcome === Outcome.Full || outcome === Outcome.TooBig) {
    if (outcome === Outcome.Full) replyItemError(call, FULL);
    else reply.error(CANNOT_GROW);
    return false;
  }
  reply.bool(outcome === Outcome.Added);
  return true;
}

function add(call: Call): void {
  const found = valueAt(call, call.write(1), BloomFilter);
  const filter = found ?? create(call);
  const { items } = filter;
  addItem(call, filter, 2);
  if (filter.items > items) valueChanged(call, 1, filter);
  if (found === undefined) propagateWords(call, 3);
}

/** Adds the arguments from `first` on, and stops at the first that does not fit. */
function addEach(call: Call, first: number, settings?: Settings): void {
  const { args, reply } = call;
  const found = valueAt(call, call.write(1), BloomFilter);
  checkSteps(call, args.count * (found?.arrayCount ?? 1));
  const filter = found ?? create(call, settings);
  const { items } = filter;
  const begun = reply.beginDeferred();
  let end = first;
  while (end < args.count && addItem(call, filter, end)) end++;
  reply.endDeferred(begun, 'array', Math.min(end + 1, args.count) - first);
  if (filter.items === items) return;
  valueChanged(call, 1, filter);
  if (found === undefined || end < args.count) propagateWords(call, end);
}

/** As in Redis, an option is recognized by its first few characters. */
function insert(call: Call): void {
  const { args } = call;
  const settings = configured(call);
  let mayCreate = true;
  let at = 1;
  const next = () => {
    if (++at >= args.count) throw call.args.arityError();
    return at;
  };
  for (let word = args.text(next()); !/^i/i.test(word); word = args.text(next())) {
    if (/^er/i.test(word)) {
      settings.errorRate = args.double(next(), BAD_RATE);
      if (settings.errorRate <= 0 || settings.errorRate >= 1) throw BAD_RATE;
    } else if (/^e/i.test(word))
      settings.expansion = args.intWithin(next(), 0, MAX_EXPANSION, BAD_EXPANSION, BAD_EXPANSION);
    else if (/^c/i.test(word))
      settings.capacity = args.intWithin(next(), 1, MAX_CAPACITY, BAD_CAPACITY, BAD_CAPACITY);
    else if (/^n.c/i.test(word)) mayCreate = false;
    else if (/^n/i.test(word)) settings.isScaling = false;
    else throw UNKNOWN_ARGUMENT;
  }
  const first = next();
  if (!mayCreate && call.readNoStats(1) === 0) throw NOT_FOUND;
  addEach(call, first, settings);
}

const read = (call: Call) => existing(call, call.read(1), BloomFilter, NOT_FOUND);

function info(call: Call): void {
  const { args, reply } = call;
  if (args.count > 3) throw call.args.arityError();
  const filter = read(call);
  const fields = {
    Capacity: sumOf(filter.shapes, (shape) => shape.capacity),
    // The size that Redis would report.
    Size: 32 + 64 * filter.arrayCount + filter.layerBytes,
    'Number of filters': filter.arrayCount,
    'Number of items inserted': filter.items,
    'Expansion rate': filter.isScaling ? filter.expansion : null,
  };
  if (args.count === 2) {
    replyInfo(reply, fields);
    return;
  }
  const field = Object.entries(fields).find((_, i) => args.is(2, INFO_WORDS[i]!));
  if (field === undefined) throw new ReplyError('Invalid information value');
  const [name, value] = field;
  if (reply.resp3) replyInfo(reply, { [name]: value });
  else {
    reply.array(1);
    if (value === null) reply.nil();
    else reply.int64(BigInt(value));
  }
}

function debug(call: Call): void {
  const filter = read(call);
  const width = (filter.options & BloomOption.WideHash) === 0 ? 32 : 64;
  const lines = filter.shapes.map(
    ({ bits, capacity, errorRate, hashes }, i) =>
      `bytes:${bits / 8} bits:${bits} hashes:${hashes} hashwidth:${width} ` +
      `capacity:${capacity} size:${filter.itemsOf(i)} ratio:${formatG(errorRate, 6)}`,
  );
  call.reply.bulkTexts([`size:${filter.items}`, ...lines]);
}

function scanDump(call: Call): void {
  const filter = read(call);
  const iterator = call.args.int(2, new ReplyError('Second argument must be numeric'));
  const bytes = iterator === 0 ? bloomHeader(filter) : filter.bytesFrom(iterator - 1);
  replyChunk(call.reply, iterator, bytes ?? new Uint8Array(0));
}

function loadChunk(call: Call): void {
  const iterator = call.args.int(2, new ReplyError('ERR Second argument must be numeric'));
  const chunk = call.args.view(3);
  const e = call.write(1);
  if (e === 0 && iterator === 1) {
    const filter = readBloomHeader(chunk, limitBytes(call));
    if (filter === undefined) throw BAD_DATA;
    store(call, filter);
  } else {
    const filter = existing(call, e, BloomFilter, NOT_FOUND);
    if (iterator <= 0 || iterator < chunk.length) throw BAD_DATA;
    const target = filter.bytesFrom(iterator - chunk.length - 1);
    if (target === undefined) throw new ReplyError('ERR invalid offset - no link found');
    if (target.length < chunk.length)
      throw new ReplyError('ERR invalid chunk - Too big for current filter');
    target.set(chunk);
    valueChanged(call, 1, filter);
  }
  call.reply.ok();
}

export const bloomHandlers: Record<string, Handler> = {
  'bf.reserve': reserve,
  'bf.add': add,
  'bf.madd': (call) => addEach(call, 2),
  'bf.insert': insert,
  'bf.exists': (call) => replyHas(call, readFilter(call, BloomFilter)),
  'bf.mexists': (call) => replyHasEach(call, readFilter(call, BloomFilter)),
  'bf.card': (call) => call.reply.int(valueAt(call, call.read(1), BloomFilter)?.items ?? 0),
  'bf.info': info,
  'bf.debug': debug,
  'bf.scandump': scanDump,
  'bf.loadchunk': loadChunk,
};
