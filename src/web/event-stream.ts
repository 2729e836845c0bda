/**
 * SUBSCRIBE, PSUBSCRIBE and MONITOR over the REST API, as server-sent events in Upstash's format:
 *
 *     data: subscribe,news,1
 *     data: message,news,hello
 *
 * While the HTTP client does not read, neither does the internal connection. Messages then collect
 * in that connection's output buffer, where `client-output-buffer-limit pubsub` applies to them.
 */
import type { ServerResponse } from 'node:http';
import { clearInterval, setInterval } from '../platform/timers.js';
import type { TypedReply } from '../resp/reply-tagger.js';
import { beginStream, HttpError } from './http.js';
import type { OneRequest } from './one-request.js';

/** Proxies and `fetch` end a response that stays silent, the latter after five minutes. */
const HEARTBEAT_MS = 25_000;
const COMMENT = ':\n\n';

export function isStreamed(pathname: string): boolean {
  return /^\/(p?subscribe|monitor)(\/|$)/i.test(pathname);
}

/**
 * Runs the command and streams its replies until either side closes the connection.
 * @throws HttpError or CommandError if the command is refused
 */
export function streamEvents(
  { link, stream }: OneRequest,
  response: ServerResponse,
  command: readonly Buffer[],
): Promise<void> {
  return new Promise((resolve, reject) => {
    link.onClose = reject;
    link.onMessage = (reply) => {
      if (reply.type === 'error') return reject(new HttpError(400, String(reply.bytes)));
      if (!response.headersSent) {
        beginEvents(response);
        response.on('drain', () => stream.resume());
        link.onClose = () => {
          endEvents(response);
          resolve();
        };
      }
      if (!response.write(`data: ${dataOf(reply)}\n\n`, 'latin1')) stream.pause();
    };
    link.send(command);
  });
}

/** Begins a response of server-sent events, with a heartbeat. */
export function beginEvents(response: ServerResponse): void {
  beginStream(response, 'text/event-stream');
  const heartbeat = setInterval(() => {
    if (!response.writableNeedDrain && !response.writableEnded) response.write(COMMENT);
  }, HEARTBEAT_MS).unref();
  response.once('close', () => clearInterval(heartbeat));
}

export function endEvents(response: ServerResponse): void {
  // An orderly end would wait for a client that may never read again.
  if (response.writableNeedDrain) response.destroy();
  else response.end();
}

/**
 * A line break would end the event, so a field that has one is sent as a JSON string, which
 * `@upstash/redis` parses. Upstash also quotes MONITOR's OK.
 */
function dataOf(reply: TypedReply): string {
  if ('items' in reply) return reply.items.map(dataOf).join(',');
  const text = reply.type === 'null' ? '' : reply.bytes.toString('latin1');
  const isQuoted = reply.type === 'status' ? text === 'OK' : /[\r\n]/.test(text);
  return isQuoted ? JSON.stringify(text) : text;
}
