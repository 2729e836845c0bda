/**
 * Tells whether a tunnel, a proxy or a published port lies between the doctor and a node. If so, the
 * node's loopback addresses lead to other programs here, which must not get the login.
 */
import { realpathSync } from 'node:fs';
import type { Socket } from 'node:net';
import { resolve } from 'node:path';
import type { Reading } from '../../doctor/reading.js';
import { trySystem } from '../../platform/try-system.js';
import { isLocal } from '../../server/clients/access-advice.js';
import { CommandError, type Link } from '../../server/network/link.js';
import { addressText } from '../../text/host-port.js';

/**
 * Compares the ends of the connection with those that the node sees.
 * @returns why its loopback addresses cannot be trusted, or undefined if they can
 */
export async function findTranslation(
  node: Reading,
  link: Link,
  socket: Socket,
): Promise<string | undefined> {
  let info: string;
  try {
    info = await link.text('CLIENT', 'INFO');
  } catch (error) {
    if (!(error instanceof CommandError) || error.code === 'CLOSED') throw error;
    return 'may be behind a tunnel (to let the doctor check, give its user +client|info)';
  }
  const [, near = '', far = ''] = / addr=(.*) laddr=(.*?) fd=/.exec(info) ?? [];
  const isDirect = socket.remoteAddress ? isSameTcp(socket, near, far) : isSamePath(node, far);
  return isDirect ? undefined : 'is reached through a tunnel or a translated address';
}

function isSameTcp(socket: Socket, near: string, far: string): boolean {
  const { localAddress = '', localPort = 0, remoteAddress = '', remotePort = 0 } = socket;
  if (far !== addressText(remoteAddress, remotePort)) return false;
  // A local tunnel may have the server's port. On the way to another host, a router may change ours.
  return !isLocal(remoteAddress) || near === addressText(localAddress, localPort);
}

function isSamePath(node: Reading, far: string): boolean {
  const dir = (node.has('CONFIG GET') && node.config('dir')) || '/';
  const paths = [node.address, resolve(dir, far.replace(/:0$/, ''))];
  const [dialed, served] = paths.map((path) => trySystem(() => realpathSync(path)));
  return dialed !== undefined && dialed === served;
}
