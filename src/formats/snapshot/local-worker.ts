/**
 * A snapshot worker inside the server's process, for when no worker process can be started. It
 * handles each frame as it is written, so compression and disk writes block the event loop: for one
 * slice of the snapshot at a time, and for each fsync.
 */
import { randomBytes } from 'node:crypto';
import { constants } from 'node:os';
import { setImmediate } from '../../platform/timers.js';
import type { Disk } from '../disk.js';
import { FRAME_HEAD_BYTES, FrameKind, type SaveAnswer, type SaveJob } from './frames.js';
import { SaveWorker } from './save-worker.js';
import type { WorkerEvents, WorkerProcess } from './worker-process.js';

export class LocalWorker implements WorkerProcess {
  readonly pid = process.pid;
  /** The PID alone names the file of a foreground save, by any server in this process. */
  readonly fileId = `${process.pid}-${randomBytes(4).toString('hex')}`;
  readonly input = this;
  private worker: SaveWorker | undefined = undefined;
  private isOver = false;

  constructor(
    private readonly events: WorkerEvents,
    private readonly disk: Disk,
  ) {}

  write(frame: Buffer, done: () => void): void {
    if (!this.isOver) this.take(frame);
    done();
  }

  kill(): void {
    if (this.isOver) return;
    this.worker?.abandon();
    this.end(undefined, constants.signals.SIGKILL);
  }

  private take(frame: Buffer): void {
    const { buffer, byteOffset } = frame;
    const [kind, placeCount] = new Int32Array(buffer, byteOffset, 2);
    const places = new Int32Array(buffer, byteOffset + FRAME_HEAD_BYTES, placeCount);
    const payload = frame.subarray(FRAME_HEAD_BYTES + places.byteLength);
    if (kind === FrameKind.Job) {
      const job = JSON.parse(payload.toString()) as SaveJob;
      this.worker = new SaveWorker(job, this.disk, this.fileId);
      setImmediate(() => this.isOver || this.events.onReady());
    } else if (kind === FrameKind.Data) {
      this.worker!.data(payload, 0, payload.length, places, places.length);
    }
    const answer = kind === FrameKind.End ? this.worker!.finish(payload) : this.worker!.failure;
    if (answer !== undefined) this.end(answer, 0);
  }

  private end(answer: SaveAnswer | undefined, signal: number): void {
    this.isOver = true;
    setImmediate(() => this.events.onEnd({ answer, signal }));
  }
}
