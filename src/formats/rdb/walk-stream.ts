/**
 * Writes a stream in RDB format: its macro nodes, its counters, and its consumer groups
 * with their PELs. It yields in steps like the generators of walk-collections.ts.
 *
 *     nodes { key, listpack }  length  last ID  [first ID  greatest deleted ID  entries added]
 *     groups { name  last ID  [entries read]  pending { ID  delivery time  deliveries }
 *              consumers { name  seen time  [active time]  pending { ID } }  [released { ID }] }
 *     [duration  size  producers { name  messages { name  ID } }  added  duplicates]
 *
 * The fields in brackets were added by the types StreamListpacks2 to StreamListpacks5.
 */
import type { Arena } from '../../datastructs/memory/arena.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import type { Rax } from '../../datastructs/rax/rax.js';
import type { Work } from '../../datastructs/work.js';
import type { EncodingLimits } from '../../keyspace/encoding-limits.js';
import type { Consumer, ConsumerGroup } from '../../keyspace/stream/consumer-group.js';
import { Idempotency } from '../../keyspace/stream/idempotency.js';
import { NodeStore } from '../../keyspace/stream/node-store.js';
import { deliveries, deliveryTime } from '../../keyspace/stream/pending.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import { ID_KEY_BYTES, type StreamId } from '../../keyspace/stream/stream-id.js';
import { hasAmbiguousString, withNarrowBacklens } from './backlen.js';
import type { ChunkWriter } from './chunk-writer.js';
import { RdbType } from './format.js';
import type { StepLimit } from './walk-collections.js';

/** How to write a node with an ambiguous string (backlen.ts). */
export interface BacklenSettings {
  readonly isNarrow?: boolean;
  /** Called for each such node. */
  readonly onAmbiguous?: () => void;
}

/** @param type RdbType.StreamListpacks to StreamListpacks5 */
export function* writeStream(
  out: ChunkWriter,
  limit: StepLimit,
  stream: Stream,
  type: number,
  defaults: EncodingLimits,
  backlens: BacklenSettings,
): Work {
  yield* writeNodes(out, limit, stream, backlens);
  const hasCounters = type !== RdbType.StreamListpacks;
  out.count(stream.length);
  writeId(out, stream.lastId);
  if (hasCounters) {
    writeId(out, stream.firstId);
    writeId(out, stream.maxDeletedId);
    out.countSigned(stream.entriesAdded);
  }
  const { groups } = stream;
  out.count(groups === undefined ? 0 : groups.size);
  for (const group of [...(groups ?? [])]) {
    out.string(group.name, 0, group.name.length);
    writeId(out, group.lastId);
    if (hasCounters) out.countSigned(group.entriesRead);
    yield* writePending(out, limit, group.pel, stream.home);
    yield* writeConsumers(out, limit, group, type >= RdbType.StreamListpacks3);
    if (type >= RdbType.StreamListpacks5) yield* writeReleased(out, limit, group);
  }
  if (type >= RdbType.StreamListpacks4)
    yield* writeIdempotency(out, limit, Idempotency.of(stream, defaults));
}

/** Type and value of a stream that has nothing but IDMP state. */
export function writeEmptyStream(out: ChunkWriter, idempotency: Idempotency): void {
  out.byte(RdbType.StreamListpacks4);
  // Nodes, length, three IDs of two numbers each, entries added, groups.
  for (let i = 0; i < 10; i++) out.count(0);
  writeIdempotency(out, { at: Number.POSITIVE_INFINITY }, idempotency).next();
}

function* writeReleased(out: ChunkWriter, limit: StepLimit, group: ConsumerGroup): Work {
  out.count(group.releasedCount);
  for (const key of group.released()) {
    out.bytes(key, 0, ID_KEY_BYTES);
    if (out.length >= limit.at) yield;
  }
}

function* writeIdempotency(out: ChunkWriter, limit: StepLimit, idempotency: Idempotency): Work {
  out.count(idempotency.durationS);
  out.count(idempotency.maxSize);
  out.count(idempotency.producers.size);
  for (const [producer, messages] of idempotency.inOrder()) {
    out.string(Buffer.from(producer, 'latin1'), 0, producer.length);
    out.count(messages.size);
    for (const [message, id] of messages) {
      out.string(Buffer.from(message, 'latin1'), 0, message.length);
      writeId(out, id);
      if (out.length >= limit.at) yield;
    }
  }
  out.count(idempotency.added);
  out.count(idempotency.duplicates);
}

function* writeNodes(
  out: ChunkWriter,
  limit: StepLimit,
  stream: Stream,
  backlens: BacklenSettings,
): Work {
  const node = new NodeStore();
  const it = new RaxIterator().attach(stream.nodes);
  out.count(stream.nodes.size);
  let more = it.first();
  while (more) {
    out.string(it.key, 0, ID_KEY_BYTES);
    const { range } = node.open(stream, it.value, it.key, 0);
    const isAmbiguous = hasAmbiguousString(range);
    if (isAmbiguous) backlens.onAmbiguous?.();
    if (isAmbiguous && backlens.isNarrow) {
      const narrow = withNarrowBacklens(range);
      out.string(narrow, 0, narrow.length);
    } else out.string(range.buf, range.off, range.len);
    if (out.length >= limit.at) more = yield* pauseAt(it, stream.nodes);
    else more = it.next();
  }
}

/** @param home holds the arena of the pending entries; undefined to write only their IDs */
function* writePending(
  out: ChunkWriter,
  limit: StepLimit,
  pel: Rax,
  home: { readonly arena: Arena } | undefined,
): Work {
  out.count(pel.size);
  const it = new RaxIterator().attach(pel);
  let more = it.first();
  while (more) {
    out.bytes(it.key, 0, ID_KEY_BYTES);
    if (home !== undefined) {
      out.int64(deliveryTime(home.arena, it.value));
      out.countSigned(deliveries(home.arena, it.value));
    }
    if (out.length >= limit.at) more = yield* pauseAt(it, pel);
    else more = it.next();
  }
}

function* writeConsumers(
  out: ChunkWriter,
  limit: StepLimit,
  group: ConsumerGroup,
  hasActiveTime: boolean,
): Work {
  const consumers: Consumer[] = [...group.consumers];
  out.count(consumers.length);
  for (const consumer of consumers) {
    out.string(consumer.name, 0, consumer.name.length);
    out.int64(consumer.seenTime);
    if (hasActiveTime) out.int64(consumer.activeTime);
    yield* writePending(out, limit, consumer.pel, undefined);
  }
}

/** Yields, and then seeks to the next key. @returns whether there is one */
function* pauseAt(it: RaxIterator, rax: Rax): Work<boolean> {
  const key = it.key.slice(0, it.len);
  yield;
  return it.attach(rax).seekGt(key, 0, key.length);
}

function writeId(out: ChunkWriter, id: StreamId): void {
  out.countWords(id.msHigh, id.msLow);
  out.countWords(id.seqHigh, id.seqLow);
}
