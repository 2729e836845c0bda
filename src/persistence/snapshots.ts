/**
 * Runs the one snapshot that may be active at a time, the counterpart of Redis's child process. It
 * serves BGSAVE, an AOF rewrite, a diskless full sync, or a copy to another server in this process.
 *
 *     start   take the cut, and start a worker, which opens its file
 *     slices  the walk, one slice per turn (snapshot-walk.ts), as fast as the worker keeps up
 *     end     the worker has answered: the file is on disk, or has been deleted
 *
 * During the walk, a gate bit makes a command that would change a large value wait until that value
 * is encoded (execution/snapshot-wait.ts). After the walk, commands pay nothing, even if the worker
 * is still busy.
 */

import { join } from 'node:path';
import type { DigestData } from '../formats/aof/file-digest.js';
import type { Disk } from '../formats/disk.js';
import type { KnownFiles, Replacement } from '../formats/rdb/replace-file.js';
import type { SnapshotFormat } from '../formats/snapshot/format.js';
import { FrameSink } from '../formats/snapshot/frame-sink.js';
import type { SaveStep } from '../formats/snapshot/frames.js';
import { removeFile } from '../formats/snapshot/save-worker.js';
import type { SnapshotSink } from '../formats/snapshot/sink.js';
import { Snapshot } from '../formats/snapshot/snapshot.js';
import type {
  WorkerEnd,
  WorkerLauncher,
  WorkerProcess,
} from '../formats/snapshot/worker-process.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Config } from '../server/api/config.js';
import { SnapshotWalk, type SnapshotWalkParts } from './snapshot-walk.js';

/** Starting a process stops the server for 10 ms or more, so that should come early, but not in a small test. */
const LAUNCHER_FROM_BYTES = 4 * 1024 * 1024;
/** The signal with which Redis cancels its child. It does not count as an error. */
export const SIGUSR1 = 10;

export type SnapshotKind = 'rdb' | 'aof';
/** Snapshots without a worker: for replicas' sockets, and for another server in this process. */
export type CopyKind = 'sync' | 'fork';

export interface SnapshotRequest {
  readonly kind: SnapshotKind;
  readonly format: SnapshotFormat;
  /** Whether to compress strings. Requires an RDB `format`. */
  readonly compresses: boolean;
  /** Where the file is written. */
  readonly directory: string;
  /** Prefix and suffix of the temporary file name, around the worker's PID. */
  readonly temporary: readonly [string, string];
  /** The final file name. If absent, the file keeps its temporary name. */
  readonly name?: string;
  /** A file whose permissions the new file inherits. Defaults to the file that it replaces. */
  readonly like?: string;
  /** See `replaceRdbFile`. */
  readonly known?: KnownFiles;
  /** Whether to fsync the file incrementally. */
  readonly syncs: boolean;
  /** Called when the snapshot has ended, whatever the outcome. */
  onEnd(end: SnapshotEnd): void;
}

/** The outcome of a snapshot. */
export type SnapshotEnd = SnapshotFacts & (Saved | Failed | Killed);

/** For `remainingMs`: the estimate before any key has been encoded, and the minimum. */
const UNKNOWN_MS = 60_000;
const LAST_MS = 1000;

interface SnapshotFacts {
  /** Monotonic start time. */
  readonly startedMs: number;
  /** Bytes that were encoded early, because their keys were about to change. */
  readonly copiedBytes: number;
}

interface Saved {
  readonly kind: 'saved';
  /** The file's path and size. */
  readonly path: string;
  readonly bytes: number;
  /** The digest of an AOF base file, if it could be computed. */
  readonly digest?: DigestData;
  readonly replacement?: Replacement;
}

/** The worker could not write the file. */
interface Failed {
  readonly kind: 'failed';
  readonly step: SaveStep;
  /** The system error text. */
  readonly why: string;
  /** The temporary file, which has been deleted. */
  readonly path: string;
}

/** The worker was killed. The signal is SIGUSR1 if the server cancelled it. */
interface Killed {
  readonly kind: 'killed';
  readonly signal: number;
}

export interface CopyRequest {
  readonly kind: CopyKind;
  readonly format: SnapshotFormat;
  readonly sink: SnapshotSink;
  /**
   * Called with true when the sink has received everything, or with false if the copy was
   * cancelled.
   */
  onEnd(isWhole: boolean): void;
}

export interface SnapshotsParts extends SnapshotWalkParts {
  readonly config: Config;
  readonly disk: Disk;
  readonly keyspace: Keyspace;
  readonly launcher: WorkerLauncher;
  /** A worker process has started. */
  onWorker(pid: number): void;
}

export class Snapshots {
  /**
   * Number of snapshots started (`total_forks`), and how long the last start blocked the server, in
   * µs.
   */
  started = 0;
  lastStartUsec = 0;
  private running: Running | Copy | undefined = undefined;

  constructor(private readonly parts: SnapshotsParts) {}

  /** The kind of the running snapshot, if any. No other can start until it has ended. */
  get active(): SnapshotKind | CopyKind | undefined {
    return this.running?.request.kind;
  }

  /** Whether the running snapshot was cancelled, and only waits for its worker to exit. */
  get isEnding(): boolean {
    return this.running instanceof Running && this.running.wasKilled;
  }

  /** The PID of the process that writes the running snapshot; 0 if there is none. */
  get pid(): number {
    return this.running?.pid ?? 0;
  }

  get total(): number {
    return this.running?.snapshot.total ?? 0;
  }

  get processed(): number {
    return this.running?.snapshot.processed ?? 0;
  }

  /** Monotonic start time of the running snapshot; 0 if there is none. */
  get startedMs(): number {
    return this.running?.startedMs ?? 0;
  }

  /** Estimated remaining time, from the rate so far. */
  get remainingMs(): number {
    const { processed, startedMs, total } = this;
    if (processed === 0) return UNKNOWN_MS;
    const elapsedMs = this.parts.clock.monotonicNow() - startedMs;
    return Math.max(LAST_MS, (elapsedMs * (total - processed)) / processed);
  }

  /** Bytes that were encoded early, because their keys were about to change. */
  get copiedBytes(): number {
    return this.running?.snapshot.copiedBytes ?? 0;
  }

  /**
   * Takes the cut, and writes a file in the background. No other snapshot may be running.
   * @param onFailed called asynchronously with the system error text if no worker can be started
   * @returns whether it has started
   */
  start(request: SnapshotRequest, onFailed: (why: string) => void): boolean {
    if (this.active !== undefined) throw new Error('a snapshot is in progress');
    const { clock, launcher } = this.parts;
    const begin = clock.micros();
    const worker = launcher.launch({
      onFailed,
      onReady: () => running.resume(),
      onEnd: (end) => {
        this.over();
        running.ended(end);
      },
    });
    if (worker === undefined) return false;
    const running = new Running(request, worker, this.parts);
    this.begun(running, begin);
    if (worker.pid !== process.pid) this.parts.onWorker(worker.pid);
    return true;
  }

  /**
   * Takes the cut, and writes the snapshot to a sink, one slice per turn. No other snapshot may be
   * running.
   */
  copy(request: CopyRequest): Copy {
    if (this.active !== undefined) throw new Error('a snapshot is in progress');
    const begin = this.parts.clock.micros();
    const copy = new Copy(request, this.parts, () => this.over());
    this.begun(copy, begin);
    copy.resume();
    return copy;
  }

  /** Called by the cron: prepares the launcher shell before the data set grows large. */
  cron(): void {
    const { keyspace, launcher } = this.parts;
    if (keyspace.usedBytes > LAUNCHER_FROM_BYTES) launcher.prepare();
  }

  /**
   * Prepares the launcher shell before `bytes` of data are loaded, while the process is still
   * small.
   */
  expect(bytes: number): void {
    if (bytes > LAUNCHER_FROM_BYTES / 2) this.parts.launcher.prepare();
  }

  /** Called at shutdown. */
  stop(): void {
    this.kill();
    this.parts.launcher.stop();
  }

  /** Cancels the running snapshot, as Redis does with SIGUSR1. Its `onEnd` is still called. */
  kill(): void {
    this.running?.kill();
  }

  /** Records a started snapshot. @param atUs when starting it began */
  private begun(running: Running | Copy, atUs: number): void {
    this.running = running;
    this.pauseResizing(true);
    this.started++;
    this.lastStartUsec = Math.round(this.parts.clock.micros() - atUs);
  }

  private over(): void {
    this.running = undefined;
    this.pauseResizing(false);
  }

  /**
   * Pauses resizing of the keyspace's hash tables to save memory, unless a table gets far too full.
   */
  private pauseResizing(isPaused: boolean): void {
    for (const { dict } of this.parts.keyspace.databases) dict.resizePaused = isPaused;
  }
}

/** A running snapshot that a worker writes. */
class Running {
  readonly snapshot: Snapshot;
  readonly startedMs: number;
  private readonly walk: SnapshotWalk;
  wasKilled = false;

  constructor(
    readonly request: SnapshotRequest,
    private readonly worker: WorkerProcess,
    private readonly parts: SnapshotsParts,
  ) {
    const { clock, config, disk, keyspace } = parts;
    const { compresses, directory, format, kind, like, name, syncs, temporary } = request;
    this.startedMs = clock.monotonicNow();
    const delayUs = saveDelay(config);
    const sink = new FrameSink(worker.input, () => this.walk.resume());
    sink.job({
      directory: disk.locate?.(directory) ?? directory,
      temporary,
      name,
      known: request.known,
      like: like && (disk.locate?.(like) ?? like),
      compresses,
      sums: config.values.rdbchecksum,
      syncs,
      digests: kind === 'aof',
      headerBytes: format.headerBytes,
      hasChecksum: format.hasChecksum,
      title: kind === 'rdb' ? 'redis-rdb-bgsave' : 'redis-aof-rewrite',
    });
    this.snapshot = new Snapshot({
      keyspace,
      format,
      sink,
      compression: compresses ? 'later' : false,
      entriesPerLook: delayUs === 0 ? undefined : 1,
      micros: () => clock.micros(),
    });
    this.walk = new SnapshotWalk(this.snapshot, { delayUs, hasWorker: true }, parts, () => {});
  }

  get pid(): number {
    return this.worker.pid;
  }

  /** Starts the walk. */
  resume(): void {
    this.walk.resume();
  }

  kill(): void {
    this.wasKilled = true;
    this.walk.stop();
    // Remove the file first: until the signal arrives, the worker could still rename it over a
    // newer one.
    if (this.request.name !== undefined) removeFile(this.parts.disk, this.temporaryPath);
    this.worker.kill();
  }

  private get temporaryPath(): string {
    const { directory, temporary } = this.request;
    return join(directory, temporary.join(this.worker.fileId ?? String(this.pid)));
  }

  ended({ answer, signal }: WorkerEnd): void {
    this.walk.stop();
    const { request, startedMs, temporaryPath: path } = this;
    const { directory, name } = request;
    const facts = { startedMs, copiedBytes: this.snapshot.copiedBytes };
    if (answer !== undefined && 'bytes' in answer) {
      const saved = name === undefined ? path : join(directory, name);
      request.onEnd({ ...facts, kind: 'saved', path: saved, ...answer });
      return;
    }
    removeFile(this.parts.disk, path);
    if (answer !== undefined && !this.wasKilled)
      request.onEnd({ ...facts, kind: 'failed', path, ...answer });
    else request.onEnd({ ...facts, kind: 'killed', signal: this.wasKilled ? SIGUSR1 : signal });
  }
}

/** A running snapshot that goes to a sink in this process. */
export class Copy {
  readonly snapshot: Snapshot;
  readonly startedMs: number;
  readonly pid = process.pid;
  private readonly walk: SnapshotWalk;
  private isOver = false;

  /**
   * @param onOver called before the request's `onEnd`, so that `onEnd` can start another snapshot
   */
  constructor(
    readonly request: CopyRequest,
    parts: SnapshotsParts,
    private readonly onOver: () => void,
  ) {
    const { clock, config, keyspace } = parts;
    const { format, kind, sink } = request;
    const delayUs = kind === 'sync' ? saveDelay(config) : 0;
    this.startedMs = clock.monotonicNow();
    this.snapshot = new Snapshot({
      keyspace,
      format,
      sink,
      compression: false,
      entriesPerLook: delayUs === 0 ? undefined : 1,
      micros: () => clock.micros(),
    });
    this.walk = new SnapshotWalk(this.snapshot, { delayUs, hasWorker: false }, parts, () =>
      this.end(true),
    );
  }

  /** Called when the sink has drained. */
  resume(): void {
    this.walk.resume();
  }

  /** Cancels the copy, unless it has already ended. */
  kill(): void {
    this.end(false);
  }

  private end(isWhole: boolean): void {
    if (this.isOver) return;
    this.isOver = true;
    this.walk.stop();
    this.onOver();
    this.request.onEnd(isWhole);
  }
}

/** `rdb-key-save-delay` in microseconds per key. A setting of -n means 1 µs per n keys. */
function saveDelay({ values }: Config): number {
  const delay = values['rdb-key-save-delay'];
  return delay < 0 ? -1 / delay : delay;
}
