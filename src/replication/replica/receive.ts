/**
 * A full synchronization, from the line that announces the snapshot to data that are loaded:
 *
 *     waiting    until the master has made it: empty lines keep the connection
 *     receiving  into a file, or straight into databases
 *     loading    the file
 *
 * Whatever goes wrong is in the log. The connection is somebody else's: bytes go in, and the outcome comes
 * out.
 */

import type { Disk } from '../../persistence/disk.js';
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
  readonly takeover: Pick<Takeover, 'file' | 'refusesFile' | 'stream' | 'way'>;
  /** Unix ms. */
  now(): number;
}

export type FullSyncEnd =
  /**
   * The master's data are this server's.
   * @param db which database its commands go on in @param rest what has come of them
   */
  | { readonly kind: 'loaded'; readonly db: number; readonly rest: Buffer }
  /** The connection was lost, or the master had to give up: it may work at once. */
  | { readonly kind: 'broken' }
  /** The data can't be taken. It will hardly be otherwise the next time. */
  | { readonly kind: 'refused' };

export interface FullSyncHost {
  /** Whether the connection is to be read: bytes wait in it meanwhile. */
  setReading(isReading: boolean): void;
  onEnd(end: FullSyncEnd): void;
}

/** Where the snapshot's bytes go. */
interface Destination {
  take(bytes: Buffer): void;
  /** All has come. @param rest what stands behind it */
  end(rest: Buffer): void;
  /** Forgets what has come, unless it was all. */
  drop(): void;
}

export class FullSync {
  /** Bytes of the snapshot; 0: not known, or none has come yet. */
  totalBytes = 0;
  readBytes = 0;
  /** Whether all has come, and the connection has nothing to say for a while. */
  isLoading = false;
  private readonly lines = new LineReader();
  private bounds: SnapshotBounds | undefined = undefined;
  private destination: Destination | undefined = undefined;
  private isStreamed = false;
  private hasEnded = false;

  /** @param hasSameHistory whether the data are those of an earlier place in the master's history */
  constructor(
    private readonly parts: FullSyncParts,
    private readonly hasSameHistory: boolean,
    private readonly host: FullSyncHost,
  ) {}

  /** Takes what the master sends. */
  take(chunk: Buffer): void {
    if (this.hasEnded) return;
    try {
      if (this.bounds !== undefined) this.receive(this.bounds, chunk);
      else this.readLines(chunk);
    } catch (error) {
      this.failed(error);
    }
  }

  /** The connection has ended. That is no matter once all has come. */
  lost(): void {
    if (this.isLoading) return;
    this.destination?.drop();
    // What is loaded as it comes ends by itself, for the old data must be served again first.
    if (!this.isStreamed) this.end({ kind: 'broken' });
  }

  /** Nobody wants the data any more: `onEnd` is not called. */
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
    if (lines.isTooLong) this.refuse('Bad protocol from MASTER: it sends no line, but much else');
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
    this.host.setReading(false);
    destination.end(rest);
  }

  // ---- destinations

  private toFile(): Destination {
    const { config, disk, now, takeover } = this.parts;
    const file: ReceivedFile = receiveFile(disk, config.values, now());
    return {
      take: (bytes) => file.write(bytes),
      end: (rest) => {
        if (takeover.refusesFile(file.temporary)) {
          this.giveUp();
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
        isBeside: way === 'beside' && this.hasSameHistory,
        onRoom: (hasRoom) => {
          if (!this.isLoading) this.host.setReading(hasRoom);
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

  // ---- the end

  private await(end: Promise<TakeoverEnd>, then: (end: TakeoverEnd) => void): void {
    void end.then(then).catch((error: unknown) => this.failed(error));
  }

  /** Whatever goes wrong with a master's bytes is the end of its connection, not of the server. */
  private failed(error: unknown): void {
    const isExpected = error instanceof SnapshotRefusal;
    this.refuse(isExpected ? error.message : `Internal error: ${stackOf(error)}`);
  }

  private takenOver(outcome: TakeoverEnd, rest: Buffer): void {
    if (outcome.kind === 'loaded') this.end({ kind: 'loaded', db: outcome.db, rest });
    else if (outcome.kind === 'failed') this.end({ kind: 'refused' });
  }

  private refuse(why: string): void {
    this.parts.log.warning(why);
    this.giveUp();
  }

  private giveUp(): void {
    this.end({ kind: 'refused' });
    this.destination?.drop();
  }

  private end(end: FullSyncEnd): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.host.onEnd(end);
  }
}
