/** The options, arguments and replies of `call` and `callWith`, converted without losing bytes or digits. */
import { isUtf8 } from 'node:buffer';
import { inspect, types } from 'node:util';
import { argumentBytes } from '../../server/network/link.js';
import type { CallOptions, ExactReply, Word } from '../server-types.js';
import { expectNames } from './helper-arguments.js';

/** A RESP2 reply in which an integer is a string of digits, so that it is exact. */
export type RawReply = Buffer | string | null | Error | RawReply[];

/** A number holds every integer up to this one. */
const EXACT_MAX = 2n ** 53n;

/** @throws TypeError */
export function readCallOptions(options: CallOptions): Required<CallOptions> {
  expectNames('callWith', options, ['buffers', 'bigints', 'db']);
  const { buffers = false, bigints = false, db = 0 } = options;
  if (typeof buffers !== 'boolean' || typeof bigints !== 'boolean')
    throw new TypeError('buffers and bigints must be true or false.');
  if (!Number.isInteger(db)) throw new TypeError('db must be the number of a database.');
  return { bigints, buffers, db };
}

/** Whether a value has one obvious form as an argument of a command. */
export function isWord(value: unknown): value is Word {
  if (typeof value === 'number') return !Number.isNaN(value);
  return typeof value === 'string' || typeof value === 'bigint' || types.isUint8Array(value);
}

/** @param i its index in the command @throws TypeError */
export function wordBytes(word: unknown, i: number): Uint8Array {
  // The types do not allow booleans, but JavaScript callers pass them, for example to JSON.SET.
  if (isWord(word) || typeof word === 'boolean') return argumentBytes(word as Word);
  const shown = inspect(word, { depth: 0, maxArrayLength: 3, breakLength: Infinity });
  throw new TypeError(
    `${i === 0 ? 'The command' : `Argument ${i}`} is ${shown}: expected a string, number, bigint or Uint8Array.`,
  );
}

export function converted(reply: RawReply, buffers: boolean, bigints: boolean): ExactReply {
  if (reply === null) return null;
  if (Array.isArray(reply)) return reply.map((item) => converted(item, buffers, bigints));
  if (reply instanceof Error) return buffers ? Buffer.from(String(reply)) : String(reply);
  if (typeof reply !== 'string') return buffers || !isUtf8(reply) ? reply : String(reply);
  const integer = BigInt(reply);
  return bigints || integer > EXACT_MAX || integer < -EXACT_MAX ? integer : Number(integer);
}
