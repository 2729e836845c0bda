/**
 * The messages of a round, in V8's serialization format. A shard's reply is an array of bulk strings: its
 * items in batches, so that both ends can yield between two batches. The first batch starts with the report,
 * because each call of V8's serializer is costly, above all for the garbage collector.
 */
import { deserialize, serialize } from 'node:v8';
import type { Work } from '../../datastructs/work.js';
import { HeapMark, processHeap } from '../../platform/heap-gauge.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { PeerFailure } from './peer-links.js';

/** The most bytes that the shards may send in one round, together. */
export const MAX_ROUND_BYTES = 256 * 1024 * 1024;
export const TOO_LARGE = new ReplyError(
  `ERR The shards' results are too large: the limit is ${MAX_ROUND_BYTES} bytes`,
);
const HEAP_FULL = new ReplyError("OOM The shards' results do not fit into the JavaScript heap");
const UNDECODABLE = 'cannot be decoded. Run the same versions of respd and Node.js on all nodes';
export const UNDECODABLE_REQUEST = new ReplyError(`ERR The calling node's request ${UNDECODABLE}`);
export const UNDECODABLE_REPLY = new PeerFailure('other', `has sent a reply that ${UNDECODABLE}`);
const BATCH_BYTES = 32 * 1024;
const FIRST_BATCH_ITEMS = 16;
const MAX_BATCH_ITEMS = 256;

/**
 * How a round makes sure that it sees each key once. `steady`: all nodes must report the same layout, with no
 * migration. `frozen`: no key can migrate (freezes.ts). `unchecked`: the round reads from the shards' cursors.
 */
export type Mode = 'steady' | 'frozen' | 'unchecked';

export interface Order {
  readonly question: unknown;
  readonly mode: Mode;
  readonly user: string;
  readonly db: number;
  readonly resp: number;
}

export interface Report {
  /** `Layout.digest`, if it was the same before and after the part; otherwise ''. */
  readonly digest: string;
  /** `Layout.holders` with their config epochs, in the mode `frozen`. */
  readonly holders?: readonly (readonly [id: string, epoch: number])[] | undefined;
  /** Why the round must be repeated, as the predicate of a sentence about the shard. */
  readonly obstacle?: string | undefined;
  /** The digests of the definitions that the part has used, by name. */
  readonly definitions?: ReadonlyMap<string, string>;
  /** The error that the part has thrown. */
  readonly error?: string | undefined;
}

export interface Answer {
  readonly report: Report;
  readonly items: readonly unknown[];
}

export function* writeAnswer(reply: ReplyWriter, { items, report }: Answer): Work {
  const batches: Buffer[] = [];
  let bytes = 0;
  for (let at = 0, count = FIRST_BATCH_ITEMS; at === 0 || at < items.length; ) {
    if (at > 0) yield;
    const slice = items.slice(at, at + count);
    const batch = serialize(at === 0 ? [report, ...slice] : slice);
    batches.push(batch);
    bytes += batch.length;
    if (bytes > MAX_ROUND_BYTES) throw TOO_LARGE;
    at += count;
    count = Math.min(Math.ceil((count * BATCH_BYTES) / batch.length), MAX_BATCH_ITEMS);
  }
  reply.array(batches.length);
  for (const [i, batch] of batches.entries()) {
    reply.bulk(batch, 0, batch.length);
    if (i > 0) yield;
  }
}

/** @returns undefined if the message is damaged, or in a format that this Node.js cannot read */
export function decode(message: unknown): unknown {
  try {
    return deserialize(message as Uint8Array);
  } catch {
    return undefined;
  }
}

/** @returns undefined if a batch cannot be decoded */
export function* readAnswer(batches: unknown): Work<Answer | undefined> {
  if (!Array.isArray(batches)) return undefined;
  const first = decode(batches[0]);
  if (!Array.isArray(first) || typeof first[0]?.digest !== 'string') return undefined;
  const [report, ...items] = first as [Report, ...unknown[]];
  for (let i = 1; i < batches.length; i++) {
    yield;
    processHeap.look();
    if (processHeap.isAbove(HeapMark.Exhausted)) throw HEAP_FULL;
    const batch = decode(batches[i]);
    if (!Array.isArray(batch)) return undefined;
    items.push(...batch);
  }
  return { report, items };
}
