/**
 * Who is at the other end of a connection, and whether that is this machine: protected mode and the
 * `local` of `enable-debug-command` and others hang on it. Who can't be told is not local.
 */
import { isIP, type Socket } from 'node:net';

export interface Peer {
  readonly addr: string;
  readonly laddr: string;
  readonly isLocal: boolean;
  readonly isUnixSocket: boolean;
  readonly isTls: boolean;
}

/** A stream of this process. */
export const IN_PROCESS: Peer = {
  addr: 'stream:0',
  laddr: 'stream:0',
  isLocal: true,
  isUnixSocket: false,
  isTls: false,
};

/** The other side of a client that has none. */
export const NOBODY: Peer = {
  addr: '',
  laddr: '',
  isLocal: false,
  isUnixSocket: false,
  isTls: false,
};

/** @param path of the Unix socket by which it has come */
export function unixPeer(path = ''): Peer {
  const addr = `${path}:0`;
  return { addr, laddr: addr, isLocal: true, isUnixSocket: true, isTls: false };
}

type SocketEnds = {
  readonly [Name in `${'local' | 'remote'}${'Address' | 'Port'}`]?: Socket[Name] | undefined;
};

/** For a connection of a network. It has no address any more when the peer has reset it. */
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

/** As Redis writes an address, also an unknown one. */
function hostPort(host = '?', port = 0): string {
  const plain = host.startsWith('::ffff:') ? host.slice(7) : host;
  return plain.includes(':') ? `[${plain}]:${port}` : `${plain}:${port}`;
}

export function isLoopback(address: string): boolean {
  return address.startsWith('127.') || address === '::1' || address.startsWith('::ffff:127.');
}

/** The address in `ip:port`, or '' where there is none. */
export function ipOf(address: string): string {
  const ip = address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '');
  return isIP(ip) === 0 ? '' : ip;
}
