/**
 * Implements `call` and `callWith`: validates the arguments, rejects the commands that cannot run without a
 * connection or that belong to another cluster node, and converts the reply without losing bytes or digits.
 */
import { isUtf8 } from 'node:buffer';
import { inspect, types } from 'node:util';
import { Args } from '../../resp/args.js';
import { CommandBit } from '../../server/api/command-table.js';
import { slotArguments } from '../../server/api/keys.js';
import { argumentBytes, CommandError } from '../../server/network/link.js';
import { expectNames } from '../expect-names.js';
import type { CallOptions, ExactReply, Word } from '../server-types.js';
import type { DirectCommands, RawReply } from './direct-commands.js';

/** Commands that change the state of their connection, stream to it, or reply in a later turn. */
const NEEDS_CONNECTION = new RegExp(
  `^(${[
    'auth|hello|quit|reset|select|multi|exec|discard|watch|unwatch',
    '[ps]?(un)?subscribe|monitor|p?sync|replconf|migrate|shutdown',
    'himport\\|(?!help).*|script\\|debug|cluster\\|(syncslots|peer)',
    'client\\|(?!help|kill|list|pause|unblock|unpause).*',
  ].join('|')})$`,
);
/** A number holds every integer up to this one. */
const EXACT_MAX = 2n ** 53n;

/** @throws TypeError for an invalid option or argument, or CommandError */
export function callFromHost(
  direct: DirectCommands,
  options: CallOptions,
  words: readonly unknown[],
): ExactReply {
  expectNames('callWith', options, ['buffers', 'bigints', 'db']);
  const { buffers = false, bigints = false, db = 0 } = options;
  if (typeof buffers !== 'boolean' || typeof bigints !== 'boolean')
    throw new TypeError('buffers and bigints must be true or false.');
  if (!Number.isInteger(db)) throw new TypeError('db must be the number of a database.');
  const args = Args.from(words.map(bytesOf));
  const command = direct.find(args);
  if (NEEDS_CONNECTION.test(command.fullName))
    throw new CommandError(`ERR '${command.fullName}' needs a connection: send it by a client`);
  if ((command.bits & CommandBit.Write) !== 0)
    for (const i of slotArguments(command, args)) direct.expectOwnKey(args.view(i));
  return converted(direct.runRaw(args, db), buffers, bigints);
}

/** Whether a value has one obvious form as an argument of a command. */
export function isWord(value: unknown): value is Word {
  if (typeof value === 'number') return !Number.isNaN(value);
  return typeof value === 'string' || typeof value === 'bigint' || types.isUint8Array(value);
}

function bytesOf(word: unknown, i: number): Uint8Array {
  // The types do not allow booleans, but JavaScript callers pass them, for example to JSON.SET.
  if (isWord(word) || typeof word === 'boolean') return argumentBytes(word as Word);
  const shown = inspect(word, { depth: 0, maxArrayLength: 3, breakLength: Infinity });
  throw new TypeError(
    `${i === 0 ? 'The command' : `Argument ${i}`} is ${shown}: expected a string, number, bigint or Uint8Array.`,
  );
}

function converted(reply: RawReply, buffers: boolean, bigints: boolean): ExactReply {
  if (reply === null) return null;
  if (Array.isArray(reply)) return reply.map((item) => converted(item, buffers, bigints));
  if (reply instanceof Error) return buffers ? Buffer.from(String(reply)) : String(reply);
  if (typeof reply !== 'string') return buffers || !isUtf8(reply) ? reply : String(reply);
  const integer = BigInt(reply);
  return bigints || integer > EXACT_MAX || integer < -EXACT_MAX ? integer : Number(integer);
}
