/** What the commands of Bloom and cuckoo filters share. */
import { Kind } from '../../../keyspace/kinds.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import { type LayeredFilter, Outcome } from '../layered-filter.js';
import { type ClassOf, checkSteps, limitBytes, SIZE_RULE } from './shared.js';

export const MAX_CAPACITY = 2 ** 30;
export const MAX_EXPANSION = 32768;
const MAX_CHUNK_BYTES = 16 * 1024 * 1024;

export const NOT_FOUND = new ReplyError('ERR not found');
export const EXISTS = new ReplyError('ERR item exists');
export const BAD_CAPACITY = new ReplyError('Bad capacity');
export const UNKNOWN_ARGUMENT = new ReplyError('Unknown argument received');
export const NO_MEMORY = new ReplyError(`ERR Insufficient memory to create filter: ${SIZE_RULE}`);
export const CANNOT_GROW = new ReplyError(
  `ERR the filter cannot grow by another sub-filter: ${SIZE_RULE}`,
);

/** The filter at argument 1. A key of another type counts as missing. */
export function readFilter<Filter>(call: Call, type: ClassOf<Filter>): Filter | undefined {
  const e = call.read(1);
  const value = e !== 0 && call.db.kind(e) === Kind.Module ? call.db.objectOf(e) : undefined;
  return value instanceof type ? value : undefined;
}

/** Adds argument `i`. The memory limit is computed only when the filter must grow, which is rare. */
export function addArgument(call: Call, filter: LayeredFilter, i: number): Outcome {
  const { args } = call;
  const outcome = filter.add(args.buf, args.off(i), args.len(i), 0);
  if (outcome !== Outcome.TooBig) return outcome;
  return filter.add(args.buf, args.off(i), args.len(i), limitBytes(call, filter.layerBytes));
}

export function replyHas({ args, reply }: Call, filter: LayeredFilter | undefined, i = 2): void {
  reply.bool(filter?.has(args.buf, args.off(i), args.len(i)) ?? false);
}

export function replyHasEach(call: Call, filter: LayeredFilter | undefined): void {
  const { count } = call.args;
  checkSteps(call, count * (filter?.arrayCount ?? 0));
  call.reply.array(count - 2);
  for (let i = 2; i < count; i++) replyHas(call, filter, i);
}

/**
 * The reply of SCANDUMP. An iterator is 1 plus the layer bytes returned so far; 0 starts and ends
 * the scan.
 */
export function replyChunk(
  reply: ReplyWriter,
  iterator: number,
  bytes: Uint8Array | undefined,
): void {
  const length = Math.min(bytes?.length ?? 0, MAX_CHUNK_BYTES);
  reply.array(2);
  if (length === 0) reply.int(0);
  else reply.int(iterator === 0 ? 1 : iterator + length);
  if (bytes === undefined) reply.nil();
  else reply.bulk(bytes, 0, length);
}
