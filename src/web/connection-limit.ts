/**
 * Limits the connections of an HTTP listener. At the limit, a new connection replaces the keep-alive
 * connection that has been idle longest. It is refused only if no connection is idle.
 */
import type { Server as HttpListener } from 'node:http';
import type { Socket } from 'node:net';

/** @param limit is read for each connection, so it may change */
export function limitConnections(
  listener: HttpListener,
  limit: () => number,
  onRefused: () => void,
): void {
  /** The number of unanswered requests of each connection. */
  const open = new Map<Socket, number>();
  /** In the order in which they became idle. A connection that awaits its first request is not. */
  const idle = new Set<Socket>();
  const forget = (socket: Socket) => {
    open.delete(socket);
    idle.delete(socket);
  };
  listener.on('connection', (socket: Socket) => {
    if (open.size >= limit()) {
      const [closed = socket] = idle;
      forget(closed);
      closed.destroy();
      if (closed === socket) return onRefused();
    }
    open.set(socket, 0);
    socket.once('close', () => forget(socket));
  });
  listener.prependListener('request', ({ socket }, response) => {
    const count = (change: number) => {
      const before = open.get(socket);
      if (before === undefined) return;
      open.set(socket, before + change);
      if (before + change === 0) idle.add(socket);
      else idle.delete(socket);
    };
    count(1);
    response.once('close', () => count(-1));
  });
}
