/** Reads a live stream of the server. EventSource cannot send a POST request, so this uses fetch. */
import { ApiError } from '../dom.js';

/**
 * @template Event
 * @typedef {object} Batch
 * @property {(Event | { note: string })[]} events
 * @property {number} dropped since the stream began
 * @property {boolean} isConnecting
 * @property {string[]} problems the nodes whose events are missing
 * @property {string} [end] the reason that the server ended the stream
 */

const PREFIX = 'data: ';

/**
 * @template Event
 * @param {string} name the endpoint below /api/
 * @param {Record<string, string>} body
 * @param {AbortSignal} signal
 * @param {(batch: Batch<Event>) => void} onBatch
 * @returns {Promise<string>} the reason that the stream ended
 * @throws {ApiError} if the server refuses the stream
 */
export async function readStream(name, body, signal, onBatch) {
  const lost = 'The connection to the server was lost.';
  const headers = { 'Content-Type': 'application/json' };
  const request = { method: 'POST', headers, body: JSON.stringify(body), signal };
  const response = await fetch(`/api/${name}`, request).catch(() => undefined);
  if (!response?.body) return lost;
  if (!response.ok) throw new ApiError(response.status, (await response.json()).error);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ; ) {
    const chunk = await reader.read().catch(() => undefined);
    if (chunk?.value === undefined || signal.aborted) return lost;
    const parts = (rest + chunk.value).split('\n\n');
    rest = parts.pop() ?? '';
    for (const part of parts.filter((one) => one.startsWith(PREFIX))) {
      /** @type {Batch<Event>} */
      const batch = JSON.parse(part.slice(PREFIX.length));
      onBatch(batch);
      if (batch.end !== undefined) return batch.end;
    }
  }
}
