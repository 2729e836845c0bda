/** `--addresses-file`: one line of JSON that tells other programs where a ready server listens. */

import { randomUUID } from 'node:crypto';
import { lstatSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Server } from '../app/server.js';
import { renameFile } from '../formats/file-system.js';
import { type Addresses, addressesOf } from '../library/addresses.js';
import { addressOf } from '../library/environment.js';
import { trySystem } from '../platform/try-system.js';
import type { HttpPort } from '../web/http-port.js';

/** The URL may contain the password. */
const FILE_MODE = 0o600;

type AllAddresses = Addresses & { readonly unixsocket?: string; readonly controlUrl?: string };

function addressesLine(addresses: AllAddresses): string {
  const { url, port, tlsPort, httpPort, controlUrl } = addresses;
  const address = addressOf(url);
  const host = 'host' in address ? address.host : null;
  const unixsocket = 'path' in address ? resolve(address.path) : addresses.unixsocket;
  const { pid } = process;
  return `${JSON.stringify({ version: 1, pid, url, host, port, tlsPort, httpPort, unixsocket, controlUrl })}\n`;
}

/**
 * Writes the file atomically, and removes it when the process exits.
 * @param path `-` for standard output
 * @throws Error if the file cannot be written
 */
export function writeAddresses(path: string, addresses: AllAddresses): void {
  const line = addressesLine(addresses);
  if (path === '-') {
    process.stdout.write(line);
    return;
  }
  const file = resolve(path);
  // The rename would replace a device, a pipe or a link such as /dev/stdout.
  if (lstatSync(file, { throwIfNoEntry: false })?.isFile() === false)
    throw new Error('Not a regular file');
  const temporary = `${file}.${randomUUID()}`;
  try {
    writeFileSync(temporary, line, { flag: 'wx', mode: FILE_MODE });
    renameFile(temporary, file);
  } finally {
    rmSync(temporary, { force: true });
  }
  process.once('exit', () => {
    // A newer server may have replaced it.
    trySystem(() => readFileSync(file, 'utf8') === line && rmSync(file));
  });
}

/** @returns what was written to standard output @throws Error if the file cannot be written */
export function reportAddresses(
  path: string,
  server: Server,
  web: HttpPort,
  wantsTls: boolean,
): string {
  const { unixsocket: given } = server.config.values;
  // The reader does not know `dir`, to which the socket's path may be relative.
  const unixsocket = given ? resolve(given) : undefined;
  const addresses = { ...addressesOf(server, web, wantsTls), unixsocket };
  addresses.url = addresses.url.replace(`unix://${given}`, () => `unix://${unixsocket}`);
  writeAddresses(path, addresses);
  return path === '-' ? addressesLine(addresses) : '';
}
