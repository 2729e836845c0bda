/**
 * The addresses of a connection, and whether the peer is on this machine. Protected mode and the
 * `local` setting of `enable-debug-command` and similar directives depend on that. An unknown peer
 * is not local.
 */
import { type AddressInfo, isIP, type Socket } from 'node:net';
import type { TcpHandle } from '../../platform/socket-handles.js';
import { addressText } from '../../text/host-port.js';

export interface Peer {
  readonly addr: string;
  readonly laddr: string;
  readonly isLocal: boolean;
  readonly isUnixSocket: boolean;
  readonly isTls: boolean;
  /** The ACL users that its verified certificate names, under `tls-auth-clients-user`. */
  readonly userNames?: readonly string[];
  /** Whether it has connected to `synchronous-port`. */
  readonly isOnGroupPort?: boolean;
  /** Whether it has greeted as another member of this server's synchronous group. */
  readonly isMember?: boolean;
}

/** The peer of an in-process stream. */
export const IN_PROCESS: Peer = {
  addr: 'stream:0',
  laddr: 'stream:0',
  isLocal: true,
  isUnixSocket: false,
  isTls: false,
};

/** The peer of an internal client, which has no connection. */
export const NO_PEER: Peer = {
  addr: '',
  laddr: '',
  isLocal: false,
  isUnixSocket: false,
  isTls: false,
};

/** @param path the path of the Unix socket that the client connected to */
export function unixPeer(path = ''): Peer {
  const addr = `${path}:0`;
  return { addr, laddr: addr, isLocal: true, isUnixSocket: true, isTls: false };
}

type SocketEnds = {
  readonly [Name in `${'local' | 'remote'}${'Address' | 'Port'}`]?: Socket[Name] | undefined;
};

/** The peer of a TCP connection. The socket has no address if the peer has already reset it. */
export function networkPeer(socket: SocketEnds, isTls = false): Peer {
  const { localAddress, localPort, remoteAddress, remotePort } = socket;
  return {
    addr: hostPort(remoteAddress, remotePort),
    laddr: hostPort(localAddress, localPort),
    isLocal: remoteAddress !== undefined && isLoopback(remoteAddress),
    isUnixSocket: false,
    isTls,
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

/** Formats an address as Redis does, including `?:0` for an unknown one. */
function hostPort(host = '?', port = 0): string {
  return addressText(host.startsWith('::ffff:') ? host.slice(7) : host, port);
}

export function isLoopback(address: string): boolean {
  return address.startsWith('127.') || address === '::1' || address.startsWith('::ffff:127.');
}

/** The IP address in `ip:port`, or '' if there is none. */
export function ipOf(address: string): string {
  const ip = address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '');
  return isIP(ip) === 0 ? '' : ip;
}
