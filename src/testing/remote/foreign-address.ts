/** Tells whether an address is known to be a Redis server's, and how a test has come by it. */
import { URL } from 'node:url';
import {
  addressOf,
  DEFAULT_PORT,
  type HostAndPort,
  isLocalHost,
  type Variables,
} from '../../library/environment.js';

const REDIS_URL = /^(redis|valkey)s?:\/\//;
const IN_GLOBAL_SETUP =
  'In a global setup or teardown, load the application inside the function, with `await import()` or `require()`.';

export const TOO_EARLY = `The connection was opened before respd's setup had run. List that setup first. ${IN_GLOBAL_SETUP}`;

/** @param replaced further variables to search */
export function isRedisAddress(address: HostAndPort, replaced: Variables = {}): boolean {
  const name = variableOf(address, process.env) ?? variableOf(address, replaced);
  return address.port === DEFAULT_PORT || name !== undefined;
}

/** Whether RESPD_OTHER_SERVERS has the address, or the name of a variable that holds it or its port. */
export function isListed(address: HostAndPort): boolean {
  const { env } = process;
  return (env['RESPD_OTHER_SERVERS']?.match(/[^\s,]+/g) ?? []).some((entry) => {
    const text = entry.includes(':') ? entry : (env[entry] ?? '');
    if (Number(text) === address.port) return true;
    // A bare IPv6 address ends with its port too.
    if (text === `${address.host}:${address.port}`) return true;
    return variableOf(address, { text: REDIS_URL.test(text) ? text : `redis://${text}` });
  });
}

export function cureOf(address: HostAndPort): string {
  const name = variableOf(address, process.env);
  if (name === undefined) return `Have the client read process.env.REDIS_URL. ${IN_GLOBAL_SETUP}`;
  if (name === 'REDIS_URL' || name === 'REDIS_PORT')
    return `${name} was overwritten after respd's setup. Look for a test or setup file that assigns it, or a .env file that is loaded with \`override\`.`;
  return `That address is in ${name}, which respd does not set. Copy respd's REDIS_URL to it, in a setup file that imports nothing and directly follows respd's. A global setup that uses it must copy it too, before it loads the application.`;
}

function variableOf(address: HostAndPort, env: Variables): string | undefined {
  return Object.keys(env).find((name) => {
    const value = String(env[name]);
    if (name === 'REDIS_PORT') return Number(value) === address.port;
    const urls = name.startsWith('RESPD_') ? [] : value.split(/[\s,;]+(?=\w+:\/\/)/);
    return urls.some((url) => REDIS_URL.test(url) && namesAddress(url, address));
  });
}

function namesAddress(url: string, { host, port }: HostAndPort): boolean {
  if (!URL.parse(url)?.hostname) return false;
  const named = addressOf(url) as HostAndPort;
  const isHost = named.host.toLowerCase() === host.toLowerCase();
  return named.port === port && (isHost || [named.host, host].every(isLocalHost));
}
