/**
 * The one snapshot that may be under way (Redis: the child process): for BGSAVE, as the base of a
 * rewritten append-only file, straight to replicas, or as the data of another server in this process.
 *
 *     start   the cut, and a worker, which opens its file
 *     slices  the walk, a piece in each turn of the event loop (snapshot-walk.ts), while the worker
 *             keeps up
 *     end     the worker has answered: the file is on disk, or nothing is left of it
 *
 * While the walk goes on, a bit of the gate is set: a command that is about to change a large value waits
 * until that is encoded (execution/snapshot-wait.ts). After the walk nothing is left to pay for, though the
 * worker may still be busy.
 */
import { join } from 'node:path';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Disk } from '../../persistence/disk.js';
import type { SnapshotFormat } from '../../persistence/snapshot/format.js';
import { FramePool, FrameSink } from '../../persistence/snapshot/frame-sink.js';
import type { SaveStep } from '../../persistence/snapshot/frames.js';
import { removeFile } from '../../persistence/snapshot/save-worker.js';
import type { SnapshotSink } from '../../persistence/snapshot/sink.js';
import { Snapshot } from '../../persistence/snapshot/snapshot.js';
import type {
  WorkerEnd,
  WorkerLauncher,
  WorkerProcess,
} from '../../persistence/snapshot/worker-process.js';
import type { Config } from '../api/config.js';
import { SnapshotWalk, type SnapshotWalkParts } from './snapshot-walk.js';

/** With so many bytes of data, to start a process takes 2 ms, and longer with more. */
const LARGE_BYTES = 32 * 1024 * 1024;
/** What Redis ends its child with when it wants to: no error. */
export const SIGUSR1 = 10;

export type SnapshotKind = 'rdb' | 'aof';
/** Those that no worker writes: for replicas' sockets, and for another server in this process. */
export type CopyKind = 'sync' | 'fork';

export interface SnapshotRequest {
  readonly kind: SnapshotKind;
  readonly format: SnapshotFormat;
  /** Whether strings are to be compressed; `format` must write RDB for that. */
  readonly compresses: boolean;
  /** Where the file is written. */
  readonly directory: string;
  /** Begin and end of its temporary name; the worker's process number is between them. */
  readonly temporary: readonly [string, string];
  /** The name that it gets in the end; if none, it keeps the temporary one. */
  readonly name?: string;
  /** Path of a file: who may read that may read this. By default, the one whose place it takes. */
  readonly like?: string;
  /** Whether the file is written to disk as it grows. */
  readonly syncs: boolean;
  /** Runs once it is over, whatever has become of it. */
  onEnd(end: SnapshotEnd): void;
}

/** What has become of a snapshot. */
export type SnapshotEnd = SnapshotFacts & (Saved | Failed | Killed);

/** How long a snapshot takes of which nothing is known yet, and how long its end does, in ms. */
const UNKNOWN_MS = 60_000;
const LAST_MS = 1000;

interface SnapshotFacts {
  /** When it began, Unix ms. */
  readonly startedMs: number;
  /** Bytes that were encoded ahead, because their keys were about to change. */
  readonly copiedBytes: number;
}

interface Saved {
  readonly kind: 'saved';
  /** The file, and how long it is. */
  readonly path: string;
  readonly bytes: number;
}

/** The worker could not write the file. */
interface Failed {
  readonly kind: 'failed';
  readonly step: SaveStep;
  /** In the system's words. */
  readonly why: string;
  /** The temporary file, which is gone. */
  readonly path: string;
}

/** The worker was killed; by SIGUSR1 if that was the server's own wish. */
interface Killed {
  readonly kind: 'killed';
  readonly signal: number;
}

export interface CopyRequest {
  readonly kind: CopyKind;
  readonly format: SnapshotFormat;
  readonly sink: SnapshotSink;
  /** Runs once the sink has it all (true), or when the copy was ended before its time. */
  onEnd(isWhole: boolean): void;
}

export interface SnapshotsParts extends SnapshotWalkParts {
  readonly config: Config;
  readonly disk: Disk;
  readonly keyspace: Keyspace;
  readonly launcher: WorkerLauncher;
  /** A worker has started. */
  onWorker(pid: number): void;
}

export class Snapshots {
  /** Snapshots that were begun (total_forks), and how long the last has held the server up, in µs. */
  started = 0;
  lastStartUsec = 0;
  private running: Running | Copy | undefined = undefined;
  private readonly frames = new FramePool();

  constructor(private readonly parts: SnapshotsParts) {}

  /** What is under way: undefined, nothing; another can't begin before it has ended. */
  get active(): SnapshotKind | CopyKind | undefined {
    return this.running?.request.kind;
  }

  /** Of the snapshot under way: the process that writes it, keys in all, and those encoded so far. */
  get pid(): number {
    return this.running?.pid ?? 0;
  }

  get total(): number {
    return this.running?.snapshot.total ?? 0;
  }

  get processed(): number {
    return this.running?.snapshot.processed ?? 0;
  }

  /** … when it began, by the monotonic clock (0: none is under way) … */
  get startedMs(): number {
    return this.running?.startedMs ?? 0;
  }

  /** … how long it will still take at its pace so far, in ms … */
  get remainingMs(): number {
    const { processed, startedMs, total } = this;
    if (processed === 0) return UNKNOWN_MS;
    const elapsedMs = this.parts.clock.monotonicNow() - startedMs;
    return Math.max(LAST_MS, (elapsedMs * (total - processed)) / processed);
  }

  /** … and how many bytes were encoded ahead, because their keys were about to change. */
  get copiedBytes(): number {
    return this.running?.snapshot.copiedBytes ?? 0;
  }

  /**
   * Makes the cut, and has a file written in the background. None may be under way.
   * @param onFailed told, soon, why no worker could be started, in the system's words
   * @returns whether it has begun
   */
  start(request: SnapshotRequest, onFailed: (why: string) => void): boolean {
    if (this.active !== undefined) throw new Error('a snapshot is under way');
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
    const running = new Running(request, worker, this.frames, this.parts);
    this.begun(running, begin);
    this.parts.onWorker(worker.pid);
    return true;
  }

  /** Makes the cut, and has a sink given all of it, a slice in every turn. None may be under way. */
  copy(request: CopyRequest): Copy {
    if (this.active !== undefined) throw new Error('a snapshot is under way');
    const begin = this.parts.clock.micros();
    const copy = new Copy(request, this.parts, () => this.over());
    this.begun(copy, begin);
    copy.resume();
    return copy;
  }

  /** The cron's part: a server that grows large takes care that workers start quickly. */
  cron(): void {
    const { keyspace, launcher } = this.parts;
    if (keyspace.usedBytes > LARGE_BYTES) launcher.prepare();
  }

  /** So many bytes are about to be loaded. */
  expect(bytes: number): void {
    if (bytes > LARGE_BYTES / 2) this.parts.launcher.prepare();
  }

  /** The server ends. */
  stop(): void {
    this.kill();
    this.parts.launcher.stop();
  }

  /** Ends the snapshot under way, as Redis does with SIGUSR1; its `onEnd` runs soon. */
  kill(): void {
    this.running?.kill();
  }

  /** Has been begun, at this time. */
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

  /** Tables keep their sizes meanwhile, unless they become much too small: memory is short enough. */
  private pauseResizing(isPaused: boolean): void {
    for (const { dict } of this.parts.keyspace.databases) dict.resizePaused = isPaused;
  }
}

/** A snapshot under way that a worker writes. */
class Running {
  readonly snapshot: Snapshot;
  readonly startedMs: number;
  private readonly walk: SnapshotWalk;
  private wasKilled = false;

  constructor(
    readonly request: SnapshotRequest,
    private readonly worker: WorkerProcess,
    frames: FramePool,
    private readonly parts: SnapshotsParts,
  ) {
    const { clock, config, keyspace } = parts;
    const { compresses, directory, format, kind, like, name, syncs, temporary } = request;
    this.startedMs = clock.monotonicNow();
    const delay = saveDelay(config);
    const sink = new FrameSink(worker.input, frames, () => this.walk.resume());
    sink.job({
      directory,
      temporary,
      name,
      like,
      compresses,
      sums: config.values.rdbchecksum,
      syncs,
      headerBytes: format.headerBytes,
      hasChecksum: format.hasChecksum,
      title: kind === 'rdb' ? 'redis-rdb-bgsave' : 'redis-aof-rewrite',
    });
    this.snapshot = new Snapshot({
      keyspace,
      format,
      sink,
      compression: compresses ? 'later' : false,
      entriesPerLook: delay === 0 ? undefined : 1,
      micros: () => clock.micros(),
    });
    this.walk = new SnapshotWalk(this.snapshot, delay, parts, () => {});
  }

  get pid(): number {
    return this.worker.pid;
  }

  /** Begins with the walk. */
  resume(): void {
    this.walk.resume();
  }

  kill(): void {
    this.wasKilled = true;
    this.walk.stop();
    // A signal takes a moment, in which the file could still take the place of a newer one.
    if (this.request.name !== undefined) removeFile(this.parts.disk, this.temporaryPath);
    this.worker.kill();
  }

  private get temporaryPath(): string {
    const { directory, temporary } = this.request;
    return join(directory, temporary.join(String(this.pid)));
  }

  ended({ answer, signal }: WorkerEnd): void {
    this.walk.stop();
    const { request, startedMs, temporaryPath: path } = this;
    const { directory, name } = request;
    const facts = { startedMs, copiedBytes: this.snapshot.copiedBytes };
    if (answer !== undefined && 'bytes' in answer) {
      const saved = name === undefined ? path : join(directory, name);
      request.onEnd({ ...facts, kind: 'saved', path: saved, bytes: answer.bytes });
      return;
    }
    removeFile(this.parts.disk, path);
    if (answer !== undefined && !this.wasKilled)
      request.onEnd({ ...facts, kind: 'failed', path, ...answer });
    else request.onEnd({ ...facts, kind: 'killed', signal: this.wasKilled ? SIGUSR1 : signal });
  }
}

/** A snapshot under way that goes to a sink of this process. */
export class Copy {
  readonly snapshot: Snapshot;
  readonly startedMs: number;
  readonly pid = process.pid;
  private readonly walk: SnapshotWalk;
  private isOver = false;

  /** @param onOver told before the request's `onEnd`: another may begin */
  constructor(
    readonly request: CopyRequest,
    parts: SnapshotsParts,
    private readonly onOver: () => void,
  ) {
    const { clock, config, keyspace } = parts;
    const { format, kind, sink } = request;
    const delay = kind === 'sync' ? saveDelay(config) : 0;
    this.startedMs = clock.monotonicNow();
    this.snapshot = new Snapshot({
      keyspace,
      format,
      sink,
      compression: false,
      entriesPerLook: delay === 0 ? undefined : 1,
      micros: () => clock.micros(),
    });
    this.walk = new SnapshotWalk(this.snapshot, delay, parts, () => this.end(true));
  }

  /** The sink has room again. */
  resume(): void {
    this.walk.resume();
  }

  /** Ends it before its time, if it has not ended. */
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

/** `rdb-key-save-delay`: microseconds for each key. */
function saveDelay({ values }: Config): number {
  const delay = values['rdb-key-save-delay'];
  return delay < 0 ? -1 / delay : delay;
}
