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
 * All nodes of a deployment share one instance, which outlives their restarts.
 */
import { StreamId } from '../../keyspace/stream/stream-id.js';
import { isWebUi } from '../../server/api/emulation.js';
import type { StreamCall, StreamReadersApi } from '../../server/api/stream-readers.js';
import type { Client } from '../../server/clients/client.js';
import { JumpingClock } from '../../server/clock/jumping-clock.js';

/** Beyond it, the streams that were read first are forgotten. */
const MAX_STREAMS = 10_000;

interface Position {
  /** The highest ID that the reader may know. */
  readonly id: StreamId;
  /** What the last read has shown of the client. */
  kind: 'looks' | 'waits' | 'follows';
}

/** Keyed by `streamName`. */
type Positions = Map<string, Position>;

export class StreamReaders implements StreamReadersApi {
  private readonly readers = new Map<Client, Positions>();
  /** The positions of readers whose connections the server has closed. */
  private readonly interrupted: Positions = new Map();
  /** For each stream, an upper bound of its readers' positions. It spares almost every XADD a look at them. */
  private readonly highest: Positions = new Map();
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
    if (isWebUi(client)) return;
    this.latestMs = Math.max(this.latestMs, call.now);
    const name = streamName(call, key);
    const positions = this.positionsOf(client);
    const continues = positions.get(name)?.id.compare(after) === 0;
    const position = positionIn(positions, name);
    const { id } = position;
    if (!hasDefaultClock(call)) {
      const isAtEnd = lastId === undefined || lastId.compare(after) <= 0;
      position.kind = blocks && (isAtEnd || position.kind === 'waits') ? 'waits' : 'looks';
    } else if (continues && !after.isZero) position.kind = 'follows';
    else position.kind = blocks || continues ? 'waits' : 'looks';
    id.setZero();
    if (after.ms <= this.latestMs) raise(id, after);
    if (lastId !== undefined && lastId.ms <= this.latestMs) raise(id, lastId);
    raise(positionIn(this.highest, name).id, id);
    const awaited = this.interrupted.get(name);
    if (awaited !== undefined && position.kind !== 'looks' && id.compare(awaited.id) >= 0)
      this.interrupted.delete(name);
  }

  raiseAboveReaders(call: StreamCall, key: number, id: StreamId): void {
    this.latestMs = Math.max(this.latestMs, call.now);
    if (call.server.config.values['test-ascending-stream-ids']) raiseAbove(id, this.lastGenerated);
    else this.raiseAbovePositions(call, key, id);
    if (id.ms <= this.latestMs) raise(this.lastGenerated, id);
  }

  private raiseAbovePositions(call: StreamCall, key: number, id: StreamId): void {
    if (this.highest.size === 0) return;
    const name = streamName(call, key);
    const highest = this.highest.get(name);
    if (highest === undefined || id.compare(highest.id) > 0) return;
    this.forgetClosed();
    if (hasDefaultClock(call)) raiseAbove(id, this.interrupted.get(name)?.id);
    for (const [client, positions] of this.readers) {
      const position = positions.get(name);
      if (position?.kind === 'follows' || (position?.kind === 'waits' && client !== call.client))
        raiseAbove(id, position.id);
    }
  }

  private positionsOf(client: Client): Positions {
    let positions = this.readers.get(client);
    if (positions === undefined) {
      this.forgetClosed();
      positions = new Map();
      this.readers.set(client, positions);
    }
    return positions;
  }

  private forgetClosed(): void {
    for (const [client, positions] of this.readers) {
      if (!client.closed) continue;
      this.readers.delete(client);
      if (client.hasEndedFirst || client.lastCommand === 'quit') continue;
      for (const [name, { id, kind }] of positions)
        if (kind !== 'looks') raise(positionIn(this.interrupted, name).id, id);
    }
  }
}

function hasDefaultClock({ server }: StreamCall): boolean {
  return server.clock instanceof JumpingClock;
}

function streamName({ args, db }: StreamCall, key: number): string {
  return `${db.index} ${args.text(key)}`;
}

/** Adds the position if it is missing. */
function positionIn(positions: Positions, name: string): Position {
  let position = positions.get(name);
  if (position === undefined) {
    if (positions.size === MAX_STREAMS) positions.delete(positions.keys().next().value!);
    position = { id: new StreamId(), kind: 'looks' };
    positions.set(name, position);
  }
  return position;
}

function raise(id: StreamId, least: StreamId): void {
  if (id.compare(least) < 0) id.copyFrom(least);
}

function raiseAbove(id: StreamId, other: StreamId | undefined): void {
  if (other !== undefined && id.compare(other) <= 0) id.copyFrom(other).increment();
}
