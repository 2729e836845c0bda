/**
 * Takes accepted TCP handles before Node.js wraps them in a net.Socket. A transport needs a socket
 * with different options (clients/transport.ts), and creating two sockets would be a large part of
 * a connection's cost.
 *
 * This uses Node.js internals. If they are not as expected, the public 'connection' event is used
 * instead.
 */
import type { AddressInfo, Server } from 'node:net';
import { IS_NODE } from '../../platform/runtime.js';
import { networkPeer, type Peer } from '../clients/peers.js';

export interface TcpHandle {
  readonly fd: number;
  getpeername(out: Partial<AddressInfo>): void;
  getsockname(out: Partial<AddressInfo>): void;
  setKeepAlive(isOn: boolean, seconds: number): void;
  setNoDelay(isOn: boolean): void;
  unref(): void;
}

interface ListeningHandle {
  onconnection?(error: number, accepted?: TcpHandle): void;
}

/** Delivers a listening server's connections to `onHandle` instead of its 'connection' event. */
export function takeHandles(server: Server, onHandle: (handle: TcpHandle) => void): void {
  const listening = (server as unknown as { _handle?: ListeningHandle })._handle;
  const usual = listening?.onconnection;
  if (!IS_NODE || usual === undefined) return;
  listening!.onconnection = (error, accepted) => {
    if (error === 0 && accepted !== undefined && accepted.fd >= 0) onHandle(accepted);
    else usual.call(listening, error, accepted);
  };
}

export function peerOfHandle(handle: TcpHandle): Peer {
  const local: Partial<AddressInfo> = {};
  const remote: Partial<AddressInfo> = {};
  handle.getsockname(local);
  handle.getpeername(remote);
  return networkPeer({
    localAddress: local.address,
    localPort: local.port,
    remoteAddress: remote.address,
    remotePort: remote.port,
  });
}
