/**
 * A snapshot worker that runs in the test's process. It takes the same frames and writes the same
 * file as the child process, and the test can stall it, kill it or make it fail.
 */
import { Writable } from 'node:stream';
import { type Disk, nodeDisk } from '../../src/formats/disk.js';
import {
  FRAME_HEAD_BYTES,
  FrameKind,
  type SaveAnswer,
  type SaveJob,
} from '../../src/formats/snapshot/frames.js';
import { SaveWorker } from '../../src/formats/snapshot/save-worker.js';
import type {
  WorkerEvents,
  WorkerLauncher,
  WorkerProcess,
} from '../../src/formats/snapshot/worker-process.js';

const SIGKILL = 9;

/** The disk that workers write to, and the scheduler for their callbacks. */
export interface WorkerHost {
  readonly disk: Disk;
  defer(run: () => void): void;
}

const THIS_PROCESS: WorkerHost = { disk: nodeDisk, defer: (run) => setImmediate(run) };

export class InProcessLauncher implements WorkerLauncher {
  readonly workers: InProcessWorker[] = [];
  /** If set, new workers fail to start with this message. */
  failure: string | undefined = undefined;
  /** Whether new workers read nothing until `release` is called. */
  startsStuck = false;

  constructor(private readonly host = THIS_PROCESS) {}

  launch(events: WorkerEvents): WorkerProcess | undefined {
    const { failure } = this;
    if (failure !== undefined) {
      this.host.defer(() => events.onFailed(failure));
      return undefined;
    }
    const worker = new InProcessWorker(
      10_000 + this.workers.length,
      events,
      this.startsStuck,
      this.host,
    );
    this.workers.push(worker);
    return worker;
  }

  prepare(): void {}

  stop(): void {}

  get last(): InProcessWorker {
    return this.workers.at(-1)!;
  }
}

export class InProcessWorker implements WorkerProcess {
  readonly input: Writable;
  job: SaveJob | undefined;
  private worker: SaveWorker | undefined;
  private pending = Buffer.alloc(0);
  private held: (() => void)[] = [];
  private isOver = false;

  constructor(
    readonly pid: number,
    private readonly events: WorkerEvents,
    private isStuck: boolean,
    private readonly host: WorkerHost,
  ) {
    this.input = new Writable({
      highWaterMark: 1,
      write: (chunk: Buffer, _encoding, done) => {
        const take = () => {
          this.take(Buffer.from(chunk));
          done();
        };
        if (this.isStuck) this.held.push(take);
        else host.defer(take);
      },
    });
  }

  /** Resumes a stalled worker. */
  release(): void {
    this.isStuck = false;
    for (const take of this.held.splice(0)) take();
  }

  kill(signal = SIGKILL): void {
    if (this.isOver) return;
    // A killed process leaves its file behind.
    this.end(undefined, signal);
  }

  private take(chunk: Buffer): void {
    this.pending = Buffer.concat([this.pending, chunk]);
    while (!this.isOver) {
      const { pending } = this;
      if (pending.length < FRAME_HEAD_BYTES) return;
      const placeCount = pending.readInt32LE(4);
      const len = pending.readInt32LE(8);
      const payloadAt = FRAME_HEAD_BYTES + 4 * placeCount;
      if (pending.length < payloadAt + len) return;
      const places = Int32Array.from({ length: placeCount }, (_, i) =>
        pending.readInt32LE(FRAME_HEAD_BYTES + 4 * i),
      );
      this.pending = pending.subarray(payloadAt + len);
      this.frame(pending.readInt32LE(0), pending.subarray(payloadAt, payloadAt + len), places);
    }
  }

  private frame(kind: number, payload: Buffer, places: Int32Array): void {
    if (kind === FrameKind.Job) {
      this.job = JSON.parse(payload.toString()) as SaveJob;
      this.worker = new SaveWorker(this.job, this.host.disk, this.pid);
      if (this.worker.failure === undefined) this.events.onReady();
    } else if (kind === FrameKind.Data) {
      this.worker!.data(payload, 0, payload.length, places, places.length);
    } else this.end(this.worker!.finish(payload), 0);
    const failure = this.worker?.failure;
    if (failure !== undefined) this.end(failure, 0);
  }

  private end(answer: SaveAnswer | undefined, signal: number): void {
    if (this.isOver) return;
    this.isOver = true;
    this.host.defer(() => this.events.onEnd({ answer, signal }));
  }
}
