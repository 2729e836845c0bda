/**
 * The control channel between the handle of `respd/test` and a server that may run in another process.
 *
 * The setup describes the server in the environment variable RESPD_TEST_SERVER. For each request, the handle
 * connects to the control port on 127.0.0.1, sends the secret and the request, and half-closes the connection.
 * The other side sends the response and closes it. No connection outlives a call, so none keeps a test file's
 * sandbox in memory. Messages are JSON, because `v8.deserialize` would create arrays outside Jest's sandbox,
 * which `toStrictEqual` rejects.
 */
import { Buffer } from 'node:buffer';
import { types } from 'node:util';
import { type Variables, variablesOf } from '../environment.js';
import type { RespdServer } from '../server-types.js';

export const CONTROL_HOST = '127.0.0.1';
const VARIABLE = 'RESPD_TEST_SERVER';

const NO_SETUP = `No respd setup has run for this test. Add one to the runner's configuration:
  vitest:    setupFiles: ['respd/vitest/worker']
  Jest:      globalSetup: 'respd/jest'
  node:test: node --import respd/node-test --test`;

export interface Descriptor
  extends Pick<RespdServer, 'url' | 'port' | 'tlsPort' | 'httpPort' | 'caFile'> {
  readonly controlPort: number;
  readonly secret: string;
}

export type Request = readonly [method: string, ...args: unknown[]];

export interface Response {
  readonly result?: unknown;
  readonly error?: { readonly name: string; readonly message: string; readonly code?: string };
}

/** Returns all variables of a test process that uses the described server. */
export function testVariables(descriptor: Descriptor): Variables {
  return { ...variablesOf(descriptor.url), [VARIABLE]: JSON.stringify(descriptor) };
}

/** @throws Error if no setup has run */
export function currentDescriptor(): Descriptor {
  const json = process.env[VARIABLE];
  if (json === undefined) throw new Error(NO_SETUP);
  return JSON.parse(json);
}

/** @throws TypeError for a value that cannot be sent, such as a function or a Date */
export function serialize(message: Request | Response): string {
  return JSON.stringify(tagged(message));
}

export function parse<Message extends Request | Response>(json: string): Message {
  return untagged(JSON.parse(json)) as Message;
}

type Tagged = [tag: string, content?: unknown];

/** Pairs each value with its type, so that bytes, BigInts, Infinity and undefined survive JSON. */
function tagged(value: unknown): Tagged {
  if (value === undefined) return ['undefined'];
  if (value === null || typeof value === 'string' || typeof value === 'boolean')
    return ['json', value];
  if (typeof value === 'number' || typeof value === 'bigint') return [typeof value, String(value)];
  if (types.isUint8Array(value)) return ['bytes', Buffer.from(value).toString('base64')];
  if (Array.isArray(value)) return ['array', Array.from(value, tagged)];
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (type !== 'Object') throw new TypeError(`A ${type} cannot be sent to the server.`);
  return ['object', Object.entries(value).map(tagged)];
}

function untagged([tag, content]: Tagged): unknown {
  switch (tag) {
    case 'number':
      return Number(content);
    case 'bigint':
      return BigInt(content as string);
    case 'bytes':
      return Buffer.from(content as string, 'base64');
    case 'array':
      return (content as Tagged[]).map(untagged);
    case 'object':
      return Object.fromEntries((content as Tagged[]).map(untagged) as [string, unknown][]);
    default:
      return content;
  }
}
