/**
 * Full sync, on the replica's side: from the snapshot's header line until it is loaded (Redis:
 * `readSyncBulkPayload`).
 *
 *     waiting    the master prepares the snapshot, and sends empty lines as keepalives
 *     receiving  into a temporary file, or directly into databases
 *     loading    the file
 *
 * The caller owns the connection: it passes bytes in and gets the outcome. Errors are logged here.
 */

import type { Disk } from '../../formats/disk.js';
import { stackOf } from '../../platform/stack-trace.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { LineReader } from './line-reader.js';
import { boundsOf, type SnapshotBounds } from './receive-bounds.js';
import { type ReceivedFile, receiveFile, SnapshotRefusal } from './receive-file.js';
import type { Takeover, TakeoverEnd } from './receive-load.js';
import type { StreamedSnapshot } from './receive-stream.js';

export interface FullSyncParts {
  readonly config: Config;
  readonly disk: Disk;
  readonly log: Log;
  readonly takeover: Pick<Takeover, 'file' | 'fileRefusal' | 'stream' | 'way'>;
  /** Unix ms. */
  now(): number;
}

export type FullSyncEnd =
  /**
   * The snapshot is loaded. `db` is the stream's selected database, and `rest` holds the stream
   * bytes that have already arrived.
   */
  | { readonly kind: 'loaded'; readonly db: number; readonly rest: Buffer }
  /** The connection was lost, or the master aborted. An immediate retry may succeed. */
  | { readonly kind: 'broken' }
  /** The snapshot could not be stored or loaded. */
  | { readonly kind: 'refused'; readonly refusal: SnapshotRefusal };

export interface FullSyncOwner {
  /** Pauses or resumes reading from the connection. */
  setReading(isReading: boolean): void;
  onEnd(end: FullSyncEnd): void;
}

/** Where the snapshot's bytes go. */
interface Destination {
  take(bytes: Buffer): void;
  /** The snapshot is complete. @param rest the bytes after it */
  end(rest: Buffer): void;
  /** Discards the snapshot, unless its load has already taken it over. */
  drop(): void;
}

export class FullSync {
  /** Snapshot size, or 0 if unknown or not announced yet. */
  totalBytes = 0;
  readBytes = 0;
  /** Whether the snapshot has arrived completely. Reading is paused until it is loaded. */
  isLoading = false;
  private readonly lines = new LineReader();
  private bounds: SnapshotBounds | undefined = undefined;
  private destination: Destination | undefined = undefined;
  /** Whether the snapshot is loaded while it arrives. */
  isStreamed = false;
  private hasEnded = false;

  /** @param hasSameHistory whether the current data set has the master's replication ID */
  constructor(
    private readonly parts: FullSyncParts,
    private readonly hasSameHistory: boolean,
    private readonly owner: FullSyncOwner,
  ) {}

  /** Processes bytes from the master. */
  take(chunk: Buffer): void {
    if (this.hasEnded) return;
    try {
      if (this.bounds !== undefined) this.receive(this.bounds, chunk);
      else this.readLines(chunk);
    } catch (error) {
      this.failed(error);
    }
  }

  /** The connection has closed. That is ignored if the snapshot is already complete. */
  lost(): void {
    if (this.isLoading) return;
    this.destination?.drop();
    // A diskless load reports its own end, once it has cleaned up and clients can be served again.
    if (!this.isStreamed) this.end({ kind: 'broken' });
  }

  /** Aborts the sync without calling `onEnd`. */
  cancel(): void {
    this.hasEnded = true;
    this.destination?.drop();
  }

  private readLines(chunk: Buffer): void {
    const { lines } = this;
    const { log } = this.parts;
    lines.push(chunk);
    for (let line = lines.next(); line !== undefined; line = lines.next()) {
      if (line === '') continue;
      const bounds = boundsOf(line);
      if (bounds !== undefined) {
        this.begin(bounds);
        this.receive(bounds, lines.takeRest());
        return;
      }
      if (line.startsWith('-')) {
        log.warning(`MASTER aborted replication with an error: ${line.slice(1)}`);
      } else {
        log.warning(
          `Bad protocol from MASTER, the first byte is not '$' (we received '${line}'), are you sure ` +
            'the host and port are right?',
        );
      }
      this.end({ kind: 'broken' });
      return;
    }
    if (lines.isTooLong) this.refuse('Bad protocol from MASTER: reply line too long');
  }

  private begin(bounds: SnapshotBounds): void {
    const { log, takeover } = this.parts;
    const { way } = takeover;
    const { totalBytes } = bounds;
    const where = way === 'file' ? 'to disk' : 'to parser';
    const what =
      totalBytes === 0
        ? `streamed RDB from master with EOF ${where}`
        : `${totalBytes} bytes from master ${where}`;
    log.notice(`MASTER <-> REPLICA sync: receiving ${what}`);
    this.totalBytes = totalBytes;
    this.destination = way === 'file' ? this.toFile() : this.toDatabases(way, totalBytes);
    this.bounds = bounds;
  }

  private receive(bounds: SnapshotBounds, chunk: Buffer): void {
    const destination = this.destination!;
    const rest = bounds.take(chunk, (bytes) => {
      this.readBytes += bytes.length;
      destination.take(bytes);
    });
    if (rest === undefined) return;
    this.isLoading = true;
    this.owner.setReading(false);
    destination.end(rest);
  }

  // ---- destinations

  private toFile(): Destination {
    const { config, disk, now, takeover } = this.parts;
    config.fileGuard?.beforeWrite('dbfilename');
    const file: ReceivedFile = receiveFile(disk, config.values, now());
    return {
      take: (bytes) => file.write(bytes),
      end: (rest) => {
        const refusal = takeover.fileRefusal(file.temporary, this.hasSameHistory);
        if (refusal !== undefined) {
          this.refuse(refusal);
          return;
        }
        file.finish((failure) => {
          if (this.hasEnded) return;
          if (failure !== undefined) this.refuse(failure);
          else this.await(takeover.file(file), (end) => this.takenOver(end, rest));
        });
      },
      drop: () => file.drop(),
    };
  }

  private toDatabases(way: 'stream' | 'beside', totalBytes: number): Destination {
    let rest: Buffer | undefined;
    let isCut = false;
    this.isStreamed = true;
    const [source, end]: [StreamedSnapshot, Promise<TakeoverEnd>] = this.parts.takeover.stream(
      way,
      {
        totalBytes,
        isAsync: way === 'beside' && this.hasSameHistory,
        onRoom: (hasRoom) => {
          if (!this.isLoading) this.owner.setReading(hasRoom);
        },
      },
    );
    this.await(end, (outcome) => {
      if (isCut) this.end({ kind: 'broken' });
      else this.takenOver(outcome, rest!);
    });
    return {
      take: (bytes) => source.push(bytes),
      end(behind) {
        rest = behind;
        source.end();
      },
      drop() {
        isCut = rest === undefined;
        source.cut();
      },
    };
  }

  // ---- completion

  private await(end: Promise<TakeoverEnd>, then: (end: TakeoverEnd) => void): void {
    void end.then(then).catch((error: unknown) => this.failed(error));
  }

  /** Any error while processing the master's bytes ends the sync, not the server. */
  private failed(error: unknown): void {
    if (error instanceof SnapshotRefusal) this.refuse(error.message, error.isLasting);
    else this.refuse(`Internal error: ${stackOf(error)}`);
  }

  private takenOver(outcome: TakeoverEnd, rest: Buffer): void {
    if (outcome.kind === 'loaded') this.end({ kind: 'loaded', db: outcome.db, rest });
    else if (outcome.kind === 'failed') this.end({ kind: 'refused', refusal: outcome.refusal });
  }

  private refuse(why: string, isLasting = false): void {
    this.parts.log.warning(why);
    this.end({ kind: 'refused', refusal: new SnapshotRefusal(why, isLasting) });
    this.destination?.drop();
  }

  private end(end: FullSyncEnd): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.owner.onEnd(end);
  }
}
