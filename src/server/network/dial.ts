/**
 * Connections that the server opens itself: to its master, to other nodes, to where MIGRATE sends keys.
 *
 * Whoever needs one is handed a `Dial`, so that a simulation can put its own network in the place of
 * sockets.
 */
import { connect, isIP, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { onDemand } from '../../platform/on-demand.js';
import type { Config } from '../api/config.js';
import { connectTls } from './tls/settings.js';

export interface DialTarget {
  readonly host: string;
  readonly port: number;
  readonly tls: boolean;
  /** The own address to connect from (`bind-source-addr`); undefined or empty: the system's choice. */
  readonly from?: string | undefined;
}

/**
 * Begins to connect. A failure is the stream's 'error', and its 'close' comes in any case.
 * @param onReady called once bytes can go, over TLS after the handshake
 * @throws TlsConfigError, or what Node says of a port that can't be
 */
export type Dial = (target: DialTarget, onReady: () => void) => Duplex;

/**
 * Makes sockets, with the certificates that are configured.
 * @param keepsProcess whether the process goes on for their sake
 */
export function socketDial(config: Config, keepsProcess = true): Dial {
  /** As in Redis, an own address that can't be used is no obstacle: the next attempt goes without. */
  let unusable: string | undefined;
  return ({ host, port, tls, from = '' }, onReady) => {
    const isBound = isIP(from) !== 0 && from !== unusable;
    const where = { host, port, ...(isBound ? { localAddress: from } : {}) };
    const socket: Socket = tls ? onDemand(connectTls)(config.values, where) : connect(where);
    socket.setNoDelay(true);
    if (!keepsProcess) socket.unref();
    socket.once(tls ? 'secureConnect' : 'connect', onReady);
    socket.once('error', ({ syscall }: NodeJS.ErrnoException) => {
      if (syscall === 'bind') unusable = from;
    });
    return socket;
  };
}
