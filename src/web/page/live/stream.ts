/** Reads server-sent events. EventSource cannot send a POST request, so this uses fetch. */
import type { Batch } from '../../contract/live.js';
import type { EventOf, RequestOf, StreamRoute } from '../../contract/routes.js';
import { errorOf } from '../dom.js';

export const LOST = 'The connection to the server was lost.';
const PREFIX = 'data: ';

/**
 * @returns the reason that the stream ended
 * @throws ApiError if the server refuses the stream
 */
export async function readStream<R extends StreamRoute>(
  route: R,
  body: RequestOf<R>,
  signal: AbortSignal,
  onBatch: (batch: Batch<EventOf<R>>) => void,
): Promise<string> {
  for await (const batch of readEvents<Batch<EventOf<R>>>(route, body, signal)) {
    onBatch(batch);
    if (batch.end !== undefined) return batch.end;
  }
  return LOST;
}

/** Ends without an error if the connection is lost. @throws ApiError if the server refuses */
export async function* readEvents<Event>(
  route: StreamRoute | 'export',
  body: object,
  signal: AbortSignal,
): AsyncGenerator<Event> {
  const headers = { 'Content-Type': 'application/json' };
  const request = { method: 'POST', headers, body: JSON.stringify(body), signal };
  const response = await fetch(`/api/${route}`, request).catch(() => undefined);
  if (!response?.body) return;
  if (!response.ok) throw await errorOf(response);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const chunk = await reader.read().catch(() => undefined);
    if (chunk?.value === undefined || signal.aborted) return;
    const parts = (rest + chunk.value).split('\n\n');
    rest = parts.pop() ?? '';
    for (const part of parts)
      if (part.startsWith(PREFIX)) yield JSON.parse(part.slice(PREFIX.length));
  }
}
