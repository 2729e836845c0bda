/**
 * Keeps XADD from generating an ID that a reader of the stream has already passed.
 *
 * A reader asks for the entries after the last ID that it has seen. In Redis, that works even after a
 * FLUSHALL, because generated IDs follow the time. A test's clock can stand still or go back, so the IDs
 * of a flushed or restored stream would repeat, and the reader would never get those entries.
 *
 * IDs are raised only as far as a reader needs, because tests compare them with literals and with the time:
 *
 * - A client that has had to wait for entries is a reader while it reads with BLOCK, except of its own entries.
 * - On the default clock, no test can expect a literal ID, so more counts: any read with BLOCK, and repeating a
 *   read that found nothing. A client that continues from an entry's ID is a reader even of its own entries.
 *   If the server has closed a reader's connection, it is expected back.
 * - Any other read only looks, as a test does to check its results.
 *
 * `test-ascending-stream-ids` serves the readers that cannot be recognized: no generated ID is ever repeated.
 *
 * All nodes of a deployment share one instance, which outlives their restarts. Streams are known only by the
 * hashes of their names, and read-positions.ts limits how many are remembered.
 */
import { MURMUR_FACTOR, murmur32 } from '../../datastructs/hashing/murmur32.js';
import { StreamId } from '../../keyspace/stream/stream-id.js';
import type { ClientApi } from '../../server/api/client.js';
import { isWebUi } from '../../server/api/emulation.js';
import type { StreamCall, StreamReadersApi } from '../../server/api/stream-readers.js';
import type { Client } from '../../server/clients/client.js';
import { JumpingClock } from '../../server/clock/jumping-clock.js';
import { Position, PositionBudget, ReadPositions } from './read-positions.js';

/** The number of groups into which `highest` divides the streams. A power of two. */
const STREAM_GROUPS = 1024;
/** To save time, only this much of a name's end is hashed twice. */
const TAIL_BYTES = 64;

/** A connection, or the application through `call`, whose internal client must not keep a killed server in memory. */
type Reader = ClientApi | 'application';

export class StreamReaders implements StreamReadersApi {
  private readonly readers = new Map<Reader, ReadPositions>();
  private readonly budget = new PositionBudget();
  /** The positions of readers whose connections the server has closed. */
  private readonly interrupted = new ReadPositions(new PositionBudget());
  /** For each group of streams, an upper bound of its readers' positions. It spares almost every XADD a look at them. */
  private readonly highest = new Map<number, StreamId>();
  /** Scratch space: a position in `readers`, and one in `interrupted`. */
  private readonly position = new Position();
  private readonly awaited = new Position();
  /** The latest Unix time that a stream command has seen. An ID beyond it does not come from the clock. */
  private latestMs = 0;
  /** The highest ID that has been generated from the clock, in any stream. */
  private readonly lastGenerated = new StreamId();

  noteRead(
    call: StreamCall,
    key: number,
    after: StreamId,
    lastId: StreamId | undefined,
    blocks: boolean,
  ): void {
    const client = call.client as Client;
    if (isWebUi(client) || client.closed) return;
    this.latestMs = Math.max(this.latestMs, call.now);
    const hash = streamHash(call, key);
    const positions = this.positionsOf(readerOf(client));
    const { awaited, interrupted, position } = this;
    const { id } = position;
    const continues = positions.get(hash, position) && id.compare(after) === 0;
    if (!hasDefaultClock(call)) {
      const isAtEnd = lastId === undefined || lastId.compare(after) <= 0;
      position.kind = blocks && (isAtEnd || position.kind === 'waits') ? 'waits' : 'looks';
    } else if (continues && !after.isZero) position.kind = 'follows';
    else position.kind = blocks || continues ? 'waits' : 'looks';
    id.setZero();
    if (after.ms <= this.latestMs) raise(id, after);
    if (lastId !== undefined && lastId.ms <= this.latestMs) raise(id, lastId);
    positions.set(hash, position);
    if (id.isZero) return;
    raise(this.highestOf(hash), id);
    if (
      position.kind !== 'looks' &&
      interrupted.get(hash, awaited) &&
      id.compare(awaited.id) >= 0
    ) {
      awaited.id.setZero();
      interrupted.set(hash, awaited);
    }
  }

  forget(client: ClientApi): void {
    const positions = this.readers.get(client);
    if (positions === undefined) return;
    this.readers.delete(client);
    positions.release();
    const { hasEndedFirst, lastCommand } = client as Client;
    if (hasEndedFirst || lastCommand === 'quit') return;
    const { awaited, interrupted, position } = this;
    for (const hash of positions.hashes()) {
      positions.get(hash, position);
      interrupted.get(hash, awaited);
      if (position.kind !== 'looks' && position.id.compare(awaited.id) > 0)
        interrupted.set(hash, position);
    }
  }

  raiseAboveReaders(call: StreamCall, key: number, id: StreamId): void {
    this.latestMs = Math.max(this.latestMs, call.now);
    if (call.server.config.values['test-ascending-stream-ids']) raiseAbove(id, this.lastGenerated);
    else this.raiseAbovePositions(call, key, id);
    if (id.ms <= this.latestMs) raise(this.lastGenerated, id);
  }

  private raiseAbovePositions(call: StreamCall, key: number, id: StreamId): void {
    if (this.highest.size === 0) return;
    const hash = streamHash(call, key);
    if (id.compare(this.highestOf(hash)) > 0) return;
    const { awaited, position } = this;
    if (hasDefaultClock(call) && this.interrupted.get(hash, awaited)) raiseAbove(id, awaited.id);
    const writer = readerOf(call.client);
    for (const [reader, positions] of this.readers) {
      positions.get(hash, position);
      if (position.kind === 'follows' || (position.kind === 'waits' && reader !== writer))
        raiseAbove(id, position.id);
    }
  }

  private positionsOf(reader: Reader): ReadPositions {
    return this.readers.getOrInsertComputed(reader, () => new ReadPositions(this.budget));
  }

  private highestOf(hash: number): StreamId {
    const group = hash & (STREAM_GROUPS - 1);
    return this.highest.getOrInsertComputed(group, () => new StreamId());
  }
}

function readerOf(client: ClientApi): Reader {
  return client.id === 0 ? 'application' : client;
}

function hasDefaultClock({ server }: StreamCall): boolean {
  return server.clock instanceof JumpingClock;
}

/** 52 bits from the database and the name. It is never 0. */
function streamHash({ args, db }: StreamCall, key: number): number {
  const end = args.off(key) + args.len(key);
  const tail = Math.min(args.len(key), TAIL_BYTES);
  const low = murmur32(args.buf, args.off(key), args.len(key), Math.imul(db.index, MURMUR_FACTOR));
  const high = murmur32(args.buf, end - tail, tail, low);
  return (high >>> 12) * 2 ** 32 + (low >>> 0) + 1;
}

function raise(id: StreamId, least: StreamId): void {
  if (id.compare(least) < 0) id.copyFrom(least);
}

function raiseAbove(id: StreamId, other: StreamId): void {
  if (id.compare(other) <= 0) id.copyFrom(other).increment();
}
