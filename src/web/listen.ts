/** Opens the HTTP listener for one entry of `http-bind`, with its connection limit. */
import { createServer, type Server as HttpListener, type RequestListener } from 'node:http';
import type { Server } from '../app/server.js';
import { LogThrottle } from '../platform/log-throttle.js';
import { descriptorOf } from '../platform/socket-handles.js';
import { addressOf, listenTcp } from '../server/network/listeners.js';
import { limitConnections } from './connection-limit.js';

const HEADERS_TIMEOUT_MS = 10_000;
/** Concurrent connections per listening address without the REST API: enough for a dozen browsers. */
const MAX_CONNECTIONS = 100;

interface ListenOptions {
  readonly port: number;
  readonly ipv6Only: boolean;
  readonly keepsProcess: boolean;
}

/** @returns undefined if the address is optional and unavailable @throws Error if binding fails */
export async function listen(
  server: Server,
  entry: string,
  { keepsProcess, ...options }: ListenOptions,
  onRequest: RequestListener,
): Promise<HttpListener | undefined> {
  const isOptional = entry.startsWith('-');
  const listener = createServer({ headersTimeout: HEADERS_TIMEOUT_MS }, onRequest);
  const { log, spareFiles } = server;
  const throttle = new LogThrottle();
  const limit = () => connectionLimit(server);
  limitConnections(listener, limit, () => {
    const text = `HTTP connections are refused: the limit of ${limit()} has been reached.`;
    if (throttle.allows(text)) log.warning(text);
  });
  if (!keepsProcess) listener.unref();
  listener.on('connection', (socket) => {
    if (!keepsProcess) socket.unref();
    if (spareFiles.isTouchedBy(descriptorOf(socket))) socket.destroy();
  });
  try {
    const host = await addressOf(isOptional ? entry.slice(1) : entry);
    await listenTcp(listener, log, { host, ...options });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (isOptional && (code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT')) return undefined;
    throw error;
  }
  return listener;
}

/** Each REST request and each event stream takes a connection, as a RESP client does. */
function connectionLimit({ config: { values } }: Server): number {
  return Math.max(MAX_CONNECTIONS, values['http-token'] ? values.maxclients : 0);
}
