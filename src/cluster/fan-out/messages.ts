/**
 * The messages of a round, and their validation. codec.ts has their format. A shard's reply is an array of bulk
 * strings: its items in batches, so that both ends can yield between two batches. The first batch starts with
 * the report.
 */
import { isMap } from 'node:util/types';
import type { Work } from '../../datastructs/work.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { decode, encode, versionOf } from './codec.js';
import { PeerFailure } from './peer-links.js';

/** The most bytes that the shards may send in one round, together. */
export const MAX_ROUND_BYTES = 256 * 1024 * 1024;
export const TOO_LARGE = new ReplyError(
  `ERR The shards' results are too large: the limit is ${MAX_ROUND_BYTES} bytes`,
);
const UNDECODABLE = 'cannot be decoded. Run the same version of respd on all nodes';
export const UNDECODABLE_REQUEST = new ReplyError(`ERR The calling node's request ${UNDECODABLE}`);
export const UNDECODABLE_REPLY = new PeerFailure('other', `has sent a reply that ${UNDECODABLE}`);
const BATCH_BYTES = 32 * 1024;
const FIRST_BATCH_ITEMS = 16;
const MAX_BATCH_ITEMS = 256;

/**
 * How a round makes sure that it sees each key once. `steady`: all nodes must report the same layout, with no
 * migration. `frozen`: no key can migrate (freezes.ts). `unchecked`: the round reads from the shards' cursors.
 */
export type Mode = (typeof MODES)[number];
const MODES = ['steady', 'frozen', 'unchecked'] as const;

export interface RequestMessage {
  /** The module's shard request. The field's name is part of the wire format. */
  readonly question: unknown;
  readonly mode: Mode;
  readonly user: string;
  readonly db: number;
  readonly resp: number;
}

export interface ReceivedRequest extends RequestMessage {
  /** The codec's version for the reply. */
  readonly version: number;
}

export interface Report {
  /** `Layout.digest`, if it was the same before and after the part; otherwise ''. */
  readonly digest: string;
  /** `Layout.holders` with their config epochs, in the mode `frozen`. */
  readonly holders?: readonly (readonly [id: string, epoch: number])[] | undefined;
  /**
   * The retry reason: why the round must be repeated, as the predicate of a sentence about the shard. The field's
   * name is part of the wire format.
   */
  readonly obstacle?: string | undefined;
  /** The digests of the definitions that the part has used, by name. */
  readonly definitions?: ReadonlyMap<string, string>;
  /** The error that the part has thrown. */
  readonly error?: string | undefined;
}

export interface ReplyMessage {
  readonly report: Report;
  readonly items: readonly unknown[];
}

export function* writeReply(
  reply: ReplyWriter,
  { items, report }: ReplyMessage,
  version: number,
): Work {
  const batches: Buffer[] = [];
  let bytes = 0;
  for (let at = 0, count = FIRST_BATCH_ITEMS; at === 0 || at < items.length;) {
    if (at > 0) yield;
    const slice = items.slice(at, at + count);
    const batch = encode(at === 0 ? [report, ...slice] : slice, version);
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

/** @returns undefined if the message is not a valid request */
export function readRequest(message: Uint8Array): ReceivedRequest | undefined {
  const request = decode(message) as RequestMessage | undefined;
  const isValid =
    typeof request?.user === 'string' &&
    MODES.includes(request.mode) &&
    Number.isInteger(request.db) &&
    (request.resp === 2 || request.resp === 3);
  return isValid ? { ...request, version: versionOf(message) } : undefined;
}

function isReport(report: Report | undefined): boolean {
  if (typeof report?.digest !== 'string') return false;
  const { definitions, error = '', holders = [], obstacle } = report;
  return (
    typeof error === 'string' &&
    (obstacle === undefined ? isMap(definitions) : typeof obstacle === 'string') &&
    Array.isArray(holders) &&
    holders.every((each) => Array.isArray(each) && typeof each[1] === 'number')
  );
}

/** @returns undefined if a batch cannot be decoded */
export function* readReply(batches: unknown): Work<ReplyMessage | undefined> {
  if (!Array.isArray(batches)) return undefined;
  const first = decode(batches[0]);
  if (!Array.isArray(first) || !isReport(first[0])) return undefined;
  const [report, ...items] = first as [Report, ...unknown[]];
  for (let i = 1; i < batches.length; i++) {
    yield;
    const batch = decode(batches[i]);
    if (!Array.isArray(batch)) return undefined;
    for (const item of batch) items.push(item);
  }
  return { report, items };
}
