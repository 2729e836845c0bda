/** The check for a server without a password, for the server log and the doctor. */
import { isLoopback } from './peers.js';

export interface Listening {
  readonly port: number;
  readonly 'tls-port': number;
  readonly 'http-port': number;
  readonly bind: readonly string[];
  readonly 'http-bind': readonly string[];
}

export const OPEN_ACCESS =
  'no password is set, and protected-mode is off: anyone who can connect can read and change all data.';

/** The bound addresses that other hosts can reach. */
export function publicAddresses(values: Listening): string[] {
  return [
    ...(values.port !== 0 || values['tls-port'] !== 0 ? values.bind : []),
    ...(values['http-port'] === 0 ? [] : values['http-bind']),
  ].filter((address) => !isLocal(address));
}

/** @param bound a host, or an address of `bind` */
export function isLocal(bound: string): boolean {
  const address = bound.replace(/^-/, '');
  return address === 'localhost' || isLoopback(address);
}
