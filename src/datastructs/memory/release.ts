/**
 * Returns the memory of a large typed array to the operating system immediately.
 *
 * The garbage collector frees unreferenced arrays later and all at once, and the next minor GC
 * waits for it. After a FLUSHALL of 10 million keys that is a pause of 30 ms. Freeing them one at a
 * time takes 1 or 2 ms per 32 MiB segment, or no event-loop time on a worker thread
 * (release-thread.ts).
 *
 * JavaScript cannot free an ArrayBuffer, but it can transfer one with `postMessage`. The receiving
 * port here is closed, so the message and the memory that it now owns are destroyed within the
 * call. The array is detached, and its length becomes 0.
 *
 * The first call slows down all code permanently; see collector-release.ts.
 */
import { MessageChannel, type MessagePort } from 'node:worker_threads';

/** Arrays with fewer bytes are not worth a call and are left to the garbage collector. */
export const RELEASE_MIN = 256 * 1024;

/** An array that can be released. Its buffer is shared only with views that are discarded too. */
export type BigArray = Uint8Array | Int32Array | Float64Array;

const closed = closedPort();

/** Frees an array's buffer. No view of that buffer may be used afterwards. */
export function release(array: BigArray): void {
  if (array.byteLength >= RELEASE_MIN) closed.postMessage(null, [array.buffer as ArrayBuffer]);
}

function closedPort(): MessagePort {
  const { port1, port2 } = new MessageChannel();
  port1.close();
  port2.close();
  return port1;
}
