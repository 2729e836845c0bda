/** Tells whether a test's connection is to a Redis server outside the run, and how the test has come by its address. */
import { readFileSync } from 'node:fs';
import { orNone } from '../../platform/or-none.js';
import { currentTestFile } from '../../platform/test-process.js';
import {
  addressOf,
  DEFAULT_PORT,
  isLocalHost,
  type Variables,
  variablesOf,
} from '../environment.js';
import type { Descriptor } from './descriptor.js';

export const IN_GLOBAL_SETUP =
  'In a global setup or teardown, load the application inside the function, with `await import()` or `require()`.';

/**
 * @param beforeSetup the variables that respd has replaced, which an import may have read
 * @returns undefined unless the address is known to be a Redis server's, and the test did not choose it by a variable
 */
export function causeOfForeign(
  current: Descriptor,
  beforeSetup: Variables,
  host: string,
  port: number,
): string | undefined {
  const { env } = process;
  const naming = Object.keys(env).filter(
    (name) => !name.startsWith('RESPD_') && namesAddress(name, env[name], host, port),
  );
  const wasNamed = Object.entries(beforeSetup).some(([name, value]) =>
    namesAddress(name, value, host, port),
  );
  if (naming.length === 0 && !wasNamed && port !== DEFAULT_PORT) return undefined;
  const { REDIS_PASSWORD: _, ...own } = variablesOf(current.url);
  const changed = Object.keys(own).filter((name) => env[name] !== own[name]);
  if ([...naming, ...changed].some(isStubbedByTest)) return undefined;
  const overwritten = naming.find((name) => name in own);
  if (overwritten !== undefined)
    return `${overwritten} was overwritten after respd's setup. Look for a setup file that assigns it, or a .env file that is loaded with \`override\`.`;
  if (naming.length > 0)
    return `That address is in ${naming[0]}, which respd does not set. Copy respd's REDIS_URL or REDIS_PORT to it, in a setup file that imports nothing and directly follows respd's. A global setup that uses it must copy it too, before it loads the application.`;
  if (env['REDIS_URL'] === '')
    return "REDIS_URL is empty. Remove it from vitest's `env` option, or from the file that sets it.";
  const orRedirect =
    isLocalHost(host) && port === DEFAULT_PORT
      ? ", or load 'respd/redirect' first, in the setup files and in your own global setup"
      : '';
  return `Have the client read process.env.REDIS_URL${orRedirect}. ${IN_GLOBAL_SETUP}`;
}

function namesAddress(name: string, value: unknown, host: string, port: number): boolean {
  if (/REDIS.*PORT$/.test(name)) return Number(value) === port;
  if (!/^rediss?:\/\//.test(String(value))) return false;
  const isHost = (named: string): boolean => named === host || [named, host].every(isLocalHost);
  return orNone(() => [addressOf(String(value))]).some(
    (address) => 'host' in address && address.port === port && isHost(address.host),
  );
}

/** Whether the test file has code that sets or deletes the variable. */
function isStubbedByTest(name: string): boolean {
  const [source = ''] = orNone(() => [readFileSync(currentTestFile()!, 'utf8')]);
  const word = name.replace(/\W/g, '.');
  const member = `env(\\.${word}\\b|\\[.${word}.\\])`;
  const writes = [
    `${member}\\s*=[^=]`,
    `delete\\s+\\S*${member}`,
    // As in `vi.stubEnv('NAME', value)` and `jest.replaceProperty(process.env, 'NAME', value)`.
    `(stubEnv\\(|process\\.env,)\\s*.${word}\\b`,
    // A key of an object literal, but not of a destructuring pattern or a type.
    `[{,]\\s*.?\\b${word}\\b.?\\s*:(?!\\s*string\\b)(?![^{}]*\\}\\s*=)`,
  ];
  return new RegExp(writes.join('|')).test(source);
}
