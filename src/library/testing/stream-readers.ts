/**
 * Keeps XADD from generating an ID that a reader of the stream has already passed.
 *
 * A reader asks for the entries after the last ID that it has seen. In Redis, that works even after a
 * FLUSHALL, because generated IDs follow the time. A test's clock can stand still or go back, so the IDs
 * of a flushed or restored stream would repeat, and the reader would never get those entries.
 *
 * IDs are raised only as far as a reader needs, because tests compare them with literals and with the time:
 *
 * - A reader counts until it closes its connection. If the server has closed the connection, a reader that
 *   follows the stream is expected to come back.
 * - A client follows a stream if it blocks, or continues where its previous read ended. One that has merely
 *   looked at a stream does not count for the entries that it adds itself.
 *
 * All nodes of a deployment share one instance, which outlives their restarts.
 */
import { StreamId } from '../../keyspace/stream/stream-id.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';
import { isWebUi } from '../../server/api/emulation.js';
import type { StreamReadersApi } from '../../server/api/stream-readers.js';
import type { Client } from '../../server/clients/client.js';

/** Beyond it, the streams that were read first are forgotten. */
const MAX_STREAMS = 10_000;

interface Position {
  /** The highest ID that the reader may know. */
  readonly id: StreamId;
  follows: boolean;
}

/** Keyed by `streamName`. */
type Positions = Map<string, Position>;

export class StreamReaders implements StreamReadersApi {
  private readonly readers = new Map<Client, Positions>();
  /** The positions of followers whose connections the server has closed. */
  private readonly interrupted: Positions = new Map();
  /** For each stream, an upper bound of its readers' positions. It spares almost every XADD a look at them. */
  private readonly highest: Positions = new Map();
  /** The latest Unix time that a stream command has seen. An ID beyond it does not come from the clock. */
  private latestMs = 0;

  noteRead(
    call: Call,
    key: number,
    after: StreamId,
    lastId: StreamId | undefined,
    blocks: boolean,
  ): void {
    const client = call.client as Client;
    if (isWebUi(client)) return;
    this.latestMs = Math.max(this.latestMs, call.now);
    const name = streamName(call, key);
    const position = positionIn(this.positionsOf(client), name);
    const { id } = position;
    position.follows = blocks || (!id.isZero && id.compare(after) === 0);
    id.setZero();
    if (after.ms <= this.latestMs) raise(id, after);
    if (lastId !== undefined && lastId.ms <= this.latestMs) raise(id, lastId);
    raise(positionIn(this.highest, name).id, id);
    const awaited = this.interrupted.get(name);
    if (awaited !== undefined && position.follows && id.compare(awaited.id) >= 0)
      this.interrupted.delete(name);
  }

  raiseAboveReaders(call: Call, key: number, id: StreamId): void {
    this.latestMs = Math.max(this.latestMs, call.now);
    if (this.highest.size === 0) return;
    const name = streamName(call, key);
    const highest = this.highest.get(name);
    if (highest === undefined || id.compare(highest.id) > 0) return;
    this.forgetClosed();
    raiseAbove(id, this.interrupted.get(name));
    for (const [client, positions] of this.readers) {
      const position = positions.get(name);
      // The server's own clients, such as that of `call`, have the ID 0 and never close.
      if (position?.follows || (client !== call.client && client.id !== 0))
        raiseAbove(id, position);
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
      const hasLeft = client.hasEnded || (client.flags & ClientFlag.CloseAfterReply) !== 0;
      if (hasLeft || client.id === 0) continue;
      for (const [name, { follows, id }] of positions)
        if (follows) raise(positionIn(this.interrupted, name).id, id);
    }
  }
}

function streamName({ args, db }: Call, key: number): string {
  return `${db.index} ${args.text(key)}`;
}

/** Adds the position if it is missing. */
function positionIn(positions: Positions, name: string): Position {
  let position = positions.get(name);
  if (position === undefined) {
    if (positions.size === MAX_STREAMS) positions.delete(positions.keys().next().value!);
    position = { id: new StreamId(), follows: false };
    positions.set(name, position);
  }
  return position;
}

function raise(id: StreamId, least: StreamId): void {
  if (id.compare(least) < 0) id.copyFrom(least);
}

function raiseAbove(id: StreamId, position: Position | undefined): void {
  if (position !== undefined && id.compare(position.id) <= 0) id.copyFrom(position.id).increment();
}
