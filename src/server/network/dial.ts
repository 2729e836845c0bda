/**
 * Outgoing connections: to the master, to other nodes, and to the target of MIGRATE. Components
 * receive a `Dial` function, so that a simulation can replace sockets with its own network.
 */
import { connect, isIP, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContext } from 'node:tls';
import { onDemand } from '../../platform/on-demand.js';
import { socketLookup } from './host-lookups.js';
import { connectTls } from './tls/settings.js';

export interface DialTarget {
  readonly host: string;
  readonly port: number;
  readonly tls: boolean;
  /**
   * The local address to bind (`bind-source-addr`); undefined or empty to let the system choose.
   */
  readonly from?: string | undefined;
}

/**
 * Starts connecting. A failure is emitted as the stream's 'error' event; 'close' is always emitted.
 * @param onReady called once the connection is established, including any TLS handshake
 * @throws TlsConfigError, or Node's error for an invalid port
 */
export type Dial = (target: DialTarget, onReady: () => void) => Duplex;

/**
 * Returns a Dial for real sockets.
 * @param context gives the certificates that are currently loaded
 * @param keepsProcess whether the sockets keep the process alive
 */
export function socketDial(context: () => SecureContext, keepsProcess = true): Dial {
  /** As in Redis, binding the source address is best effort: after a failure, it is skipped. */
  let unusable: string | undefined;
  return ({ host, port, tls, from = '' }, onReady) => {
    const isBound = isIP(from) !== 0 && from !== unusable;
    const where = { host, port, lookup: socketLookup, ...(isBound ? { localAddress: from } : {}) };
    const socket: Socket = tls ? onDemand(connectTls)(context(), where) : connect(where);
    socket.setNoDelay(true);
    if (!keepsProcess) socket.unref();
    socket.once(tls ? 'secureConnect' : 'connect', onReady);
    socket.once('error', ({ syscall }: NodeJS.ErrnoException) => {
      if (syscall === 'bind') unusable = from;
    });
    return socket;
  };
}
