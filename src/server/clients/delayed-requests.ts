/** Waits for the requests that have been read, and only wait for a time slice or a snapshot. */
import { ClientFlag } from '../api/client.js';
import type { ServerClock } from '../clock/clock.js';
import type { Client } from './client.js';

/** Later input is not waited for. @returns undefined if there are no such requests */
export function delayedRequests(
  clients: Iterable<Client>,
  clock: ServerClock,
): Promise<void> | undefined {
  const delayed = [...clients]
    .filter(isDelayed)
    .map((client) => ({ client, end: client.totalBytesIn }));
  if (delayed.length === 0) return undefined;
  return new Promise((resolve) => {
    const check = (): void => {
      const isLeft = delayed.some(
        ({ client, end }) => isDelayed(client) && client.totalBytesIn - client.input.bytes < end,
      );
      if (isLeft) clock.defer(check);
      else resolve();
    };
    clock.defer(check);
  });
}

function isDelayed({ closed, flags, input }: Client): boolean {
  return !closed && input.bytes > 0 && (flags & ClientFlag.SliceOver) !== 0;
}
