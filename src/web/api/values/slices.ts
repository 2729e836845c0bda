/**
 * Spreads many small reads over event-loop iterations. The connection to this server does not go
 * through the event loop, so other clients would otherwise wait for a whole page.
 */
import { setImmediate } from '../../../platform/timers.js';

const ITEMS_PER_SLICE = 10;

export async function mapInSlices<T, R>(
  items: readonly T[],
  read: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  for (let from = 0; from < items.length; from += ITEMS_PER_SLICE) {
    await new Promise((resolve) => setImmediate(resolve));
    results.push(...(await Promise.all(items.slice(from, from + ITEMS_PER_SLICE).map(read))));
  }
  return results;
}
