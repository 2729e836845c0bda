/**
 * Detects a listener on the same port with an overlapping address.
 *
 * Linux refuses to bind `*:6379` beside `127.0.0.1:6379`, in either order. macOS, the BSDs and Windows
 * refuse only the same address, and give each connection to the more specific listener. Clients would then
 * send their commands to the wrong server.
 *
 * The check connects to the address that local clients would use, and sends nothing. For a wildcard it also
 * binds each other local address for a moment. It never binds a wider address than the one requested, which
 * would open a firewall dialog.
 */
import { connect, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';

/** A local connection is accepted or refused at once, unless a firewall drops it. */
const CONNECT_TIMEOUT_MS = 500;

export interface TcpAddress {
  /** An IP address. */
  readonly host: string;
  readonly port: number;
  readonly ipv6Only: boolean;
}

/** @throws Error with the code EADDRINUSE, as `listen` does on Linux */
export async function assertNoConflict({ host, port, ipv6Only }: TcpAddress): Promise<void> {
  const covers = (address: string): boolean =>
    address.includes(':') ? host === '::' : host === '0.0.0.0' || (host === '::' && !ipv6Only);
  // An address of another machine is not contacted: binding it fails anyway.
  const local = new Set(['127.0.0.1', '::1', ...interfaceAddresses()]);
  for (const address of local) {
    if (address !== host && !covers(address)) continue;
    const isForClients = address === host || address === '127.0.0.1' || address === '::1';
    if (!(await (isForClients ? accepts(address, port) : isBound(address, port)))) continue;
    const error = new Error(`listen EADDRINUSE: address already in use ${address}:${port}`);
    throw Object.assign(error, { code: 'EADDRINUSE', address, port });
  }
}

function interfaceAddresses(): string[] {
  try {
    return Object.values(networkInterfaces()).flatMap((list = []) => list.map((i) => i.address));
  } catch {
    // A sandbox may hide the interfaces.
    return [];
  }
}

function accepts(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_TIMEOUT_MS });
    const end = (isAccepted: boolean): void => {
      socket.destroy();
      resolve(isAccepted);
    };
    // A test setup's redirect may have changed the target, and a socket can connect to itself.
    socket.on('connect', () => end(socket.remotePort === port && socket.localPort !== port));
    socket.on('error', () => end(false)).on('timeout', () => end(false));
  });
}

function isBound(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer((socket) => socket.destroy());
    probe.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'EADDRINUSE'));
    probe.listen({ host, port, exclusive: true }, () => probe.close(() => resolve(false)));
  });
}
