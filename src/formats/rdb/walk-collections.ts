/**
 * Generators that write large collections in RDB format. Each yields when its step's byte limit is
 * reached, and relies on the collection being unchanged when it resumes. Only indexes and addresses
 * are kept across a yield, never buffers, because blocks may move with their arena.
 */
import type { Dict } from '../../datastructs/dict.js';
import { Listpack } from '../../datastructs/listpack.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import { NodeView } from '../../datastructs/quicklist/nodes.js';
import type { Quicklist } from '../../datastructs/quicklist/quicklist.js';
import type { Work } from '../../datastructs/work.js';
import type { HashTable } from '../../keyspace/hash/hash-table.js';
import type { LargeString } from '../../keyspace/large-string.js';
import type { ZsetSkiplist } from '../../keyspace/zset/zset-skiplist.js';
import { AMBIGUOUS_MIN_BYTES, hasAmbiguousString, isAmbiguousLength } from './backlen.js';
import type { ChunkWriter } from './chunk-writer.js';
import { NO_EXPIRY, NodeContainer, RdbType } from './format.js';

const PIECE_BYTES = 64 * 1024;

/** The chunk length at which the current step ends. */
export interface StepLimit {
  readonly at: number;
}

/** Writes a long string in pieces. It can only be compressed later. */
export function* writeLargeString(
  out: ChunkWriter,
  limit: StepLimit,
  { buf, length }: LargeString,
): Work {
  out.beginString(length);
  yield* writePieces(out, limit, buf, length);
}

export function* writePieces(
  out: ChunkWriter,
  limit: StepLimit,
  buf: Uint8Array,
  length: number,
): Work {
  for (let at = 0; at < length; at += PIECE_BYTES) {
    out.bytes(buf, at, Math.min(PIECE_BYTES, length - at));
    if (out.length >= limit.at) yield;
  }
}

export function* writeSet(out: ChunkWriter, limit: StepLimit, dict: Dict): Work {
  out.count(dict.size);
  const top = dict.entryTop;
  for (let e = 1; e < top; e++) {
    if (!dict.isUsed(e)) continue;
    dict.locate(e);
    out.string(dict.buf, dict.keyOff, dict.keyLen);
    if (out.length >= limit.at) yield;
  }
}

/** Writes in descending order, so that a loader always inserts at the head of its skip list. */
export function* writeZset(out: ChunkWriter, limit: StepLimit, zset: ZsetSkiplist): Work {
  out.count(zset.size);
  for (let p = zset.last(); p !== 0; p = zset.prev(p)) {
    zset.read(p);
    out.string(zset.buf, zset.off, zset.len);
    out.double(zset.score(p));
    if (out.length >= limit.at) yield;
  }
}

/** @param type RdbType.Hash, or a type with TTLs; SetMetadata has no values */
export function* writeHash(
  out: ChunkWriter,
  limit: StepLimit,
  table: HashTable,
  type: number,
): Work {
  const { dict } = table;
  const isSet = type === RdbType.SetMetadata;
  const isTimed = isSet || type === RdbType.HashMetadata;
  const earliest = isTimed ? table.earliestExpiry() : 0;
  if (isTimed) out.int64(earliest);
  out.count(dict.size);
  const top = dict.entryTop;
  for (let e = 1; e < top; e++) {
    if (!dict.isUsed(e)) continue;
    if (isTimed) writeRelativeExpiry(out, table.expiresAt(e), earliest);
    dict.locate(e);
    out.string(dict.buf, dict.keyOff, dict.keyLen);
    if (!isSet) out.string(dict.buf, dict.valOff, dict.valLen);
    if (type === RdbType.ValkeyHash) writeValkeyExpiry(out, table.expiresAt(e));
    if (out.length >= limit.at) yield;
  }
}

/** Writes a field's expiry time relative to the hash's earliest one, plus 1. 0 means no TTL. */
export function writeRelativeExpiry(out: ChunkWriter, expiresAt: number, earliest: number): void {
  out.count(expiresAt === 0 ? 0 : expiresAt - earliest + 1);
}

/** Writes the expiry time that follows a field's value in Valkey. @param expiresAt 0 for none */
export function writeValkeyExpiry(out: ChunkWriter, expiresAt: number): void {
  out.int64(expiresAt === 0 ? NO_EXPIRY : expiresAt);
}

export function* writeQuicklist(out: ChunkWriter, limit: StepLimit, list: Quicklist): Work {
  const { nodes } = list;
  const view = new NodeView();
  const isSplit = (n: number) => !nodes.isPlain(n) && hasAmbiguousString(view.range);
  let count = nodes.length;
  for (let n = nodes.head, bytes = 0; n !== 0; n = nodes.next(n)) {
    if (nodes.bytes(n) < AMBIGUOUS_MIN_BYTES || nodes.isPlain(n)) continue;
    bytes += view.attach(nodes, n).range.len;
    if (isSplit(n)) count += splitNode(new Listpack(view)).length - 1;
    if (out.length + bytes < limit.at) continue;
    bytes = 0;
    yield;
  }
  out.count(count);
  for (let n = nodes.head; n !== 0; n = nodes.next(n)) {
    const { range } = view.attach(nodes, n);
    const parts = isSplit(n)
      ? splitNode(new Listpack(view))
      : [{ isPlain: nodes.isPlain(n), range }];
    for (const { isPlain, range } of parts) {
      out.count(isPlain ? NodeContainer.Plain : NodeContainer.Packed);
      out.string(range.buf, range.off, range.len);
    }
    if (out.length >= limit.at) yield;
  }
}

/** Splits a packed node, so that each ambiguous string (backlen.ts) is a plain node. */
function splitNode(node: Listpack): { isPlain: boolean; range: NodeView['range'] }[] {
  const parts = [];
  let packed: Listpack | undefined;
  for (let p = node.first(); p !== 0; p = node.next(p)) {
    node.read(p);
    const { buf, off, len } = node;
    if (isAmbiguousLength(len)) {
      parts.push({ isPlain: true, range: { buf, off, len } });
      packed = undefined;
      continue;
    }
    if (packed === undefined) {
      const bytes = new HeapBytes();
      Listpack.init(bytes);
      packed = new Listpack(bytes);
      parts.push({ isPlain: false, range: bytes.range });
    }
    packed.append(buf, off, len);
  }
  return parts;
}

/** Writes a list element by element, for RDB versions without listpacks. */
export function* writeList(out: ChunkWriter, limit: StepLimit, list: Quicklist): Work {
  const { nodes } = list;
  const view = new NodeView();
  const listpack = new Listpack(view);
  out.count(list.count);
  for (let n = nodes.head; n !== 0; n = nodes.next(n)) {
    const { range } = view.attach(nodes, n);
    if (nodes.isPlain(n)) out.string(range.buf, range.off, range.len);
    else writeListpack(out, listpack);
    if (out.length >= limit.at) yield;
  }
}

function writeListpack(out: ChunkWriter, listpack: Listpack): void {
  for (let p = listpack.first(); p !== 0; p = listpack.next(p)) {
    listpack.read(p);
    out.string(listpack.buf, listpack.off, listpack.len);
  }
}
