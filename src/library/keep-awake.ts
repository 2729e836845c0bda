/**
 * Keeps the event loop alive while the library waits for a server whose own handles are
 * unreferenced.
 */
import { setInterval } from '../platform/timers.js';

const LONG_MS = 0x7fffffff;

/** Keeps the process alive until `work` is done, even if the server itself does not (`keepsProcess: false`). */
export async function keepAwake<T>(work: () => Promise<T>): Promise<T> {
  using _timer = setInterval(() => {}, LONG_MS);
  return await work();
}
