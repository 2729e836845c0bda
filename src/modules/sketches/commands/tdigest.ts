/** The TDIGEST.* commands. */

import type { Handler } from '../../../commands/declare/declare.js';
import { valueAt, valueChanged } from '../../../commands/declare/lookup.js';
import { Kind } from '../../../keyspace/kinds.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { Centroids } from '../centroids.js';
import { quantile, shareBelow, trimmedMean } from '../estimates.js';
import { sumOf } from '../sizes.js';
import { TDigest } from '../t-digest.js';
import { checkSteps, existing, propagateWords, replyInfo, store } from './shared.js';

const USUAL_COMPRESSION = 100;
const MAX_COMPRESSION = 100_000;
const STEPS_PER_SORTED_NODE = 20;

const error = (text: string) => new ReplyError(`ERR T-Digest: ${text}`);
const MISSING = error('key does not exist');
const WRONG_KEYWORD = error('wrong keyword');
const BAD_VALUE = error('error parsing val parameter');
const OVERFLOW = error('overflow detected');

type Order = 'rising' | 'falling';

const read = (call: Call, i = 1) => existing(call, call.read(i), TDigest, MISSING);

function compressionAt(call: Call, i: number): number {
  const compression = call.args.int(i, error('error parsing compression parameter'));
  if (compression <= 0) throw error('compression parameter needs to be a positive integer');
  if (compression > MAX_COMPRESSION && !call.isReplayed) throw error('allocation failed');
  return compression;
}

/** Parses all arguments after the key. */
function numbers({ args }: Call, parse: (i: number) => number): number[] {
  const all = [];
  for (let i = 2; i < args.count; i++) all.push(parse(i));
  return all;
}

function create(call: Call): void {
  const { args } = call;
  if (args.count !== 2 && args.count !== 4) throw call.args.arityError();
  if (valueAt(call, call.write(1), TDigest) !== undefined) throw error('key already exists');
  if (args.count === 4 && !args.is(2, 'COMPRESSION')) throw WRONG_KEYWORD;
  const compression = args.count === 4 ? compressionAt(call, 3) : USUAL_COMPRESSION;
  store(call, TDigest.emptyIn(call.db.arena, compression));
  call.reply.ok();
}

function reset(call: Call): void {
  const digest = existing(call, call.write(1), TDigest, MISSING);
  digest.reset();
  call.reply.ok();
  valueChanged(call, 1, digest);
}

function add(call: Call): void {
  const { args } = call;
  const digest = existing(call, call.write(1), TDigest, MISSING);
  const values = numbers(call, (i) => {
    const value = args.double(i, BAD_VALUE);
    if (!Number.isFinite(value)) throw error('val parameter needs to be a finite number');
    return value;
  });
  if (!Number.isSafeInteger(digest.nodes.weight + values.length)) throw OVERFLOW;
  // A read has compressed the nodes. Replicas and the AOF must compress at exactly the same point,
  // so a read is propagated.
  if (digest.isRead && !call.isReplayed) {
    digest.compress();
    call.propagateAs('TDIGEST.QUANTILE', args.bytes(1), '0');
    propagateWords(call, args.count);
  }
  for (const value of values) digest.add(value, 1);
  digest.trim();
  call.reply.ok();
  valueChanged(call, 1, digest);
}

function mergeOptions(call: Call) {
  const { args } = call;
  const keys = args.int(2, error('error parsing numkeys'));
  if (keys <= 0) throw error('numkeys needs to be a positive integer');
  const end = 3 + keys;
  const at = args.indexOf('COMPRESSION', end) + 1;
  if (end > args.count || at === args.count) throw call.args.arityError();
  const compression = at > 0 ? compressionAt(call, at) : undefined;
  const overrides = args.indexOf('OVERRIDE', end) >= 0;
  if (end < args.count && at === 0 && !overrides) throw WRONG_KEYWORD;
  return { compression, keys, overrides };
}

function merge(call: Call): void {
  const target = valueAt(call, call.write(1), TDigest);
  const { compression, keys, overrides } = mergeOptions(call);
  const sources = Array.from({ length: keys }, (_, i) => read(call, 3 + i));
  const highest = sources.reduce((most, { nodes }) => Math.max(most, nodes.compression), 0);
  const kept = overrides ? undefined : target;
  if (kept !== undefined) sources.unshift(kept);
  if (!Number.isSafeInteger(sumOf(sources, ({ nodes }) => nodes.weight))) throw OVERFLOW;
  const chosen = compression ?? kept?.nodes.compression ?? highest;
  const added = sumOf(sources, ({ nodes }) => nodes.count);
  checkSteps(call, STEPS_PER_SORTED_NODE * (added + keys * Math.min(added, chosen)));
  const result = TDigest.emptyIn(call.db.arena, chosen, Math.min(added, 2 * chosen));
  try {
    for (const source of sources) {
      result.compress();
      const nodes = compressed(call, source);
      for (let i = 0; i < nodes.count; i++) result.add(nodes.meanAt(i), nodes.weightAt(i));
    }
    result.trim();
  } catch (failure) {
    result.dispose();
    throw failure;
  }
  call.putObject(1, Kind.Module, result);
  call.reply.ok();
  valueChanged(call, 1, result);
}

/** Makes the compressed view the digest's state. Its saved form does not change. */
function compressed(call: Call, digest: TDigest): Centroids {
  digest.compress();
  digest.trim();
  call.db.content.updateMemory(digest);
  return digest.nodes;
}

/** A replayed QUANTILE marks where the master has compressed (see `add`), and is propagated further. */
function nodesForQuantiles(call: Call, digest: TDigest): Centroids {
  if (!call.isReplayed || digest.nodes.unmerged === 0) return digest.read();
  call.dirty++;
  return compressed(call, digest);
}

/** Replies for each number after the key. */
function answerEach(
  call: Call,
  parse: (i: number) => number,
  answer: (digest: TDigest, n: number) => void,
): void {
  const digest = read(call);
  const all = numbers(call, parse);
  const { compression, count, merged } = digest.nodes;
  checkSteps(call, all.length * Math.min(count, merged + compression));
  call.reply.array(all.length);
  for (const n of all) answer(digest, n);
  call.db.content.updateMemory(digest);
}

function quantiles(call: Call): void {
  const parse = (i: number) => {
    const q = call.args.double(i, error('error parsing quantile'));
    if (q < 0 || q > 1) throw error('quantile should be in [0,1]');
    return q;
  };
  answerEach(call, parse, (digest, q) =>
    call.reply.double(quantile(nodesForQuantiles(call, digest), q)),
  );
}

function shares(call: Call): void {
  const parse = (i: number) => call.args.double(i, error('error parsing cdf'));
  answerEach(call, parse, (digest, value) => call.reply.double(shareBelow(digest.read(), value)));
}

function rankOf(digest: TDigest, value: number, order: Order): number {
  const { max, min, weight } = digest.nodes;
  if (weight === 0) return -2;
  if (value < min) return order === 'rising' ? -1 : weight;
  if (value > max) return order === 'rising' ? weight : -1;
  const below = shareBelow(digest.read(), value) * weight || 0;
  return order === 'rising' ? Math.max(0, Math.ceil(below - 0.5)) : weight - Math.round(below);
}

function ranks(call: Call, order: Order): void {
  const parse = (i: number) => call.args.double(i, error('error parsing value'));
  answerEach(call, parse, (digest, value) => call.reply.int(rankOf(digest, value, order)));
}

function valueOfRank(digest: TDigest, rank: number, order: Order): number {
  const { max, min, weight } = digest.nodes;
  if (weight === 0) return Number.NaN;
  if (rank === 0) return order === 'rising' ? min : max;
  if (rank >= weight) return order === 'rising' ? Infinity : -Infinity;
  return quantile(digest.read(), (order === 'rising' ? rank : weight - rank - 1) / weight);
}

function byRanks(call: Call, order: Order): void {
  const negative = error('rank needs to be non negative');
  const parse = (i: number) =>
    call.args.intWithin(i, 0, Infinity, negative, error('error parsing rank'));
  answerEach(call, parse, (digest, rank) => call.reply.double(valueOfRank(digest, rank, order)));
}

function mean(call: Call): void {
  const digest = read(call);
  const low = call.args.double(2, error('error parsing low_cut_percentile'));
  const high = call.args.double(3, error('error parsing high_cut_percentile'));
  if (Math.min(low, high) < 0 || Math.max(low, high) > 1)
    throw error('low_cut_percentile and high_cut_percentile should be in [0,1]');
  if (low >= high) throw error('low_cut_percentile should be lower than high_cut_percentile');
  call.reply.double(trimmedMean(digest.read(), low, high));
  call.db.content.updateMemory(digest);
}

function extreme(call: Call, end: 'min' | 'max'): void {
  const { nodes } = read(call);
  call.reply.double(nodes.weight === 0 ? Number.NaN : nodes[end]);
}

function info(call: Call): void {
  const digest = read(call);
  const nodes = digest.isRead ? digest.read() : digest.nodes;
  call.db.content.updateMemory(digest);
  replyInfo(call.reply, {
    Compression: nodes.compression,
    Capacity: nodes.capacity,
    'Merged nodes': nodes.merged,
    'Unmerged nodes': nodes.unmerged,
    'Merged weight': nodes.mergedWeight,
    'Unmerged weight': nodes.weight - nodes.mergedWeight,
    Observations: nodes.weight,
    'Total compressions': nodes.compressions,
    // The size that Redis would report.
    'Memory usage': 80 + 16 * nodes.capacity,
  });
}

export const tDigestHandlers: Record<string, Handler> = {
  'tdigest.create': create,
  'tdigest.reset': reset,
  'tdigest.add': add,
  'tdigest.merge': merge,
  'tdigest.min': (call) => extreme(call, 'min'),
  'tdigest.max': (call) => extreme(call, 'max'),
  'tdigest.quantile': quantiles,
  'tdigest.cdf': shares,
  'tdigest.rank': (call) => ranks(call, 'rising'),
  'tdigest.revrank': (call) => ranks(call, 'falling'),
  'tdigest.byrank': (call) => byRanks(call, 'rising'),
  'tdigest.byrevrank': (call) => byRanks(call, 'falling'),
  'tdigest.trimmed_mean': mean,
  'tdigest.info': info,
};
