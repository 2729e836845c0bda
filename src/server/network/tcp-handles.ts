/**
 * Accepted TCP connections, before Node.js has made a net.Socket of them. A transport needs a socket of
 * another kind (clients/transport.ts), and to make two would be a large part of what a connection costs.
 *
 * These are insides of Node.js. Where they are not as expected, the server's public event does the work.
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

/** Has `onHandle` get the connections of a server that listens, instead of its event. */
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
