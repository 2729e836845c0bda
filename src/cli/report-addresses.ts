/** Collects a ready server's addresses for `--addresses-file`. */
import { resolve } from 'node:path';
import type { Server } from '../app/server.js';
import { addressesOf } from '../library/addresses.js';
import type { HttpPort } from '../web/http-port.js';
import { addressesLine, writeAddresses } from './addresses-file.js';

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
  const addresses = { ...addressesOf({ server, web }, wantsTls), unixsocket };
  addresses.url = addresses.url.replace(`unix://${given}`, () => `unix://${unixsocket}`);
  writeAddresses(path, addresses);
  return path === '-' ? addressesLine(addresses) : '';
}
