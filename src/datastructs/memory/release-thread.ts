/**
 * A worker thread that releases the memory of large typed arrays, so that the event loop does not
 * have to. It corresponds to the lazy-free thread of Redis's bio.c.
 *
 * Returning memory to the system is slow because the kernel unmaps it page by page: 20 to 70 µs per
 * MiB, or several milliseconds for the bucket table of 10 million members. Meanwhile the kernel
 * blocks other threads only if they change the address space, not if they only access memory (but
 * see slab.ts). So the array is transferred to this thread, which takes microseconds, and freed
 * there in the same way as in release.ts:
 *
 *     event loop                          thread
 *     array ---- postMessage ----> buffer ---- postMessage ----> closed port: freed here
 *     (now of length 0)
 *
 * A Node.js worker costs 7 MiB and takes 30 ms to start, of which about 1 ms blocks the event loop
 * (3 ms the first time). It is therefore started by the first large array, which is queued until
 * the worker is online. Small arrays are released synchronously in the meantime, and all arrays are
 * if no thread can be started.
 */
import { Worker } from 'node:worker_threads';
import { IS_NODE } from '../../platform/runtime.js';
import { setImmediate } from '../../platform/timers.js';
import { type BigArray, RELEASE_MIN, release } from './release.js';

/**
 * The worker's source, as a string because a bundled program has no other files. On Linux, where
 * priority is per thread, the worker lowers its own; otherwise it would preempt the event loop when
 * it wakes up on the same core.
 */
const PROGRAM = `
const { getPriority, setPriority } = require('node:os');
const { MessageChannel, parentPort } = require('node:worker_threads');
if (process.platform === 'linux') setPriority(Math.min(getPriority() + 10, 19));
const { port1, port2 } = new MessageChannel();
port1.close();
port2.close();
parentPort.on('message', (buffer) => {
  if (buffer === null) parentPort.close();
  else port1.postMessage(null, [buffer]);
});
`;
/** The largest array released synchronously while the worker is not online: about 0.3 ms. */
const SHORT_BYTES = 8 * 1024 * 1024;
/** The worker's heap is nearly empty. It does not start with lower limits. */
const LIMITS = { maxYoungGenerationSizeMb: 1, maxOldGenerationSizeMb: 8 };

export class ReleaseThread {
  /** Whether the worker is online, which is some time after `start`. */
  isUp = false;
  private worker: Worker | undefined = undefined;
  /** Starts as true on other runtimes, because the technique depends on Node.js internals. */
  private hasFailed = !IS_NODE;
  /** Arrays queued until the worker is online. */
  private waiting: BigArray[] = [];

  /** Whether the worker has been started and not stopped. */
  get isStarted(): boolean {
    return this.worker !== undefined;
  }

  /**
   * Whether arrays are queued. Callers should not add more, since the queue is sent all at once.
   */
  get hasQueued(): boolean {
    return this.waiting.length > 0;
  }

  /** Starts the worker, unless it is running or has failed before. */
  start(): void {
    if (this.worker !== undefined || this.hasFailed) return;
    try {
      const worker = new Worker(PROGRAM, {
        eval: true,
        execArgv: [],
        env: {},
        resourceLimits: LIMITS,
        trackUnmanagedFds: false,
        // Otherwise Node.js opens the host's streams, which makes shared pipes non-blocking.
        stdout: true,
        stderr: true,
      });
      worker.unref();
      worker.once('online', () => this.setUp(worker));
      worker.once('error', () => this.giveUp(worker));
      this.worker = worker;
    } catch {
      this.hasFailed = true;
      this.forget();
    }
  }

  /** Stops the worker after it has released the arrays already sent. */
  stop(): void {
    this.worker?.postMessage(null);
    this.forget();
  }

  /** Like the function `release`. The array must not be used afterwards. */
  release(array: BigArray): void {
    if (array.byteLength < RELEASE_MIN) return;
    if (this.isUp) this.handOver(array.buffer as ArrayBuffer);
    else if (array.byteLength <= SHORT_BYTES || this.hasFailed) release(array);
    else {
      this.waiting.push(array);
      // Start the worker in a separate turn, because that takes a millisecond.
      setImmediate(() => {
        if (this.hasQueued) this.start();
      });
    }
  }

  private setUp(worker: Worker): void {
    if (worker !== this.worker) return;
    this.isUp = true;
    for (const array of this.waiting.splice(0)) this.release(array);
  }

  private handOver(buffer: ArrayBuffer): void {
    this.worker!.postMessage(buffer, [buffer]);
  }

  private giveUp(worker: Worker): void {
    this.hasFailed = true;
    if (worker === this.worker) this.forget();
  }

  private forget(): void {
    this.worker = undefined;
    this.isUp = false;
    for (const array of this.waiting.splice(0)) release(array);
  }
}
