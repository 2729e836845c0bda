/**
 * A snapshot's worker process, with its failures handled. A crash is logged with the exit code and
 * stderr. If the process cannot be started, or crashes before it is ready, a LocalWorker takes over
 * the same snapshot, so that a host that allows no child processes does not end up with MISCONF.
 */
import { constants } from 'node:os';
import type { Disk } from '../disk.js';
import { LocalWorker } from './local-worker.js';
import type { WorkerEnd, WorkerEvents, WorkerProcess } from './worker-process.js';

export interface SupervisionParts {
  readonly disk: Disk;
  readonly log: { warning(text: string): void };
}

const FALLBACK = 'The snapshot is written by the server process instead, which can delay clients.';

export class SupervisedWorker implements WorkerProcess {
  readonly input = this;
  private worker: WorkerProcess;
  /** Copies of the frames sent so far. Undefined once no other worker can take over. */
  private sent: Buffer[] | undefined = undefined;
  private wasKilled = false;

  constructor(
    launch: (events: WorkerEvents) => WorkerProcess | undefined,
    private readonly events: WorkerEvents,
    private readonly parts: SupervisionParts,
  ) {
    const child = launch({
      onFailed: (why) => parts.log.warning(`Can't start a snapshot worker: ${why}. ${FALLBACK}`),
      onReady: () => {
        this.sent = undefined;
        events.onReady();
      },
      onEnd: (end) => this.ended(end),
    });
    if (child !== undefined) this.sent = [];
    this.worker = child ?? new LocalWorker(events, parts.disk);
  }

  get pid(): number {
    return this.worker.pid;
  }

  get fileId(): string | undefined {
    return this.worker.fileId;
  }

  write(frame: Buffer, done: () => void): void {
    this.sent?.push(Buffer.from(frame));
    this.worker.input.write(frame, done);
  }

  kill(): void {
    this.wasKilled = true;
    this.worker.kill();
  }

  private ended(end: WorkerEnd): void {
    const { events, parts, sent } = this;
    const { answer, exitCode, signal, stderr = '' } = end;
    this.sent = undefined;
    if (answer !== undefined || this.wasKilled) {
      events.onEnd(end);
      return;
    }
    const how = signal === 0 ? `exited with code ${exitCode}` : `was killed by signal ${signal}`;
    parts.log.warning(`The snapshot worker (pid ${this.pid}) ${how}`);
    for (const line of stderr.split('\n')) {
      if (line.trim() !== '') parts.log.warning(`Snapshot worker: ${line}`);
    }
    // Node.js aborts if it cannot create its threads. Other signals are meant to end the snapshot.
    if (sent !== undefined && (signal === 0 || signal === constants.signals.SIGABRT)) {
      parts.log.warning(FALLBACK);
      this.worker = new LocalWorker(events, parts.disk);
      for (const frame of sent) this.write(frame, () => {});
    } else if (signal !== 0) events.onEnd(end);
    else events.onEnd({ answer: { step: 'write', why: `the worker ${how}` }, signal });
  }
}
