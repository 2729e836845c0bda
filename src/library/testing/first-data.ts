/**
 * The options `data` and `dataFile`: turns them into commands, and runs those before the server is handed to
 * the caller.
 */
import { readFileSync } from 'node:fs';
import { types } from 'node:util';
import { connectInside } from '../../app/own-connection.js';
import type { Server } from '../../app/server.js';
import { IN_PROCESS } from '../../server/clients/peers.js';
import { ConfigError, type ConfigErrorPlace } from '../../server/config/config-error.js';
import {
  fileText,
  isBlankOrComment,
  linesOf,
  lineWords,
} from '../../server/config/config-lines.js';
import { bytesFromText } from '../../server/config/config-text.js';
import { type Argument, Link } from '../../server/network/link.js';
import { lookalikeAdvice } from '../../text/lookalikes.js';
import { systemErrorText } from '../../text/system-error.js';

export interface FirstCommand {
  readonly words: readonly Argument[];
  readonly place: ConfigErrorPlace;
}

/** In a cluster, every master gets all commands. These errors only mean that another master owns the key. */
const ELSEWHERE = /^(MOVED|EXECABORT) /;

/**
 * Converts the `data` option to commands.
 * @throws ConfigError for an unsupported value
 */
export function commandsOfData(data: unknown): FirstCommand[] {
  if (!isRecord(data))
    throw new ConfigError('BAD_VALUE', 'expected { key: value }', { directive: 'data' });
  return Object.entries(data).flatMap(([key, value]) => {
    const place = { directive: 'data', text: `data[${JSON.stringify(key)}]` };
    const [name, items] = writerOf(value);
    if (!items.every(isArgument)) {
      const reason = 'expected a text, a number, bytes, or an array, object, Set or Map of these';
      throw new ConfigError('BAD_VALUE', reason, {
        ...place,
        hint: 'JSON.stringify makes a text of other values',
      });
    }
    const commands = [['DEL', key], ...(items.length > 0 ? [[name, key, ...items]] : [])];
    return commands.map((words) => ({ words, place }));
  });
}

/** Picks the command for a value's type. `instanceof` would fail in Jest, whose sandbox has its own Set and Map. */
function writerOf(value: unknown): [command: string, items: unknown[]] {
  if (Array.isArray(value)) return ['RPUSH', value];
  if (types.isSet(value)) return ['SADD', [...value]];
  if (types.isMap(value)) return ['ZADD', [...value].flatMap(([member, score]) => [score, member])];
  return isRecord(value) ? ['HSET', Object.entries(value).flat()] : ['SET', [value]];
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return Object.prototype.toString.call(value) === '[object Object]';
}

function isArgument(value: unknown): value is Argument {
  return typeof value === 'string' || typeof value === 'number' || types.isUint8Array(value);
}

/**
 * Parses a file with one command per line, quoted as in redis-cli.
 * @throws ConfigError
 */
export function commandsOfFile(file: string): FirstCommand[] {
  let content: Buffer;
  try {
    content = readFileSync(file);
  } catch (error) {
    throw new ConfigError('UNREADABLE_FILE', systemErrorText(error), {
      directive: 'dataFile',
      file,
    });
  }
  return linesOf(fileText(content)).flatMap((text, i) => {
    if (isBlankOrComment(text)) return [];
    const place = { directive: 'dataFile', file, line: i + 1, text };
    const words = lineWords(text)?.map(bytesFromText);
    if (words === undefined) throw new ConfigError('BAD_LINE', 'unbalanced quotes', place);
    return words.length === 0 ? [] : { words, place };
  });
}

/** @throws ConfigError for the first command that fails */
export async function runFirstCommands(
  server: Server,
  commands: readonly FirstCommand[],
): Promise<void> {
  if (commands.length === 0) return;
  const link = new Link(connectInside(server, IN_PROCESS, server.acl.superuser).near);
  const run = async ({ place, words }: FirstCommand) => {
    const reply = await link.request(words);
    const error = ('items' in reply ? reply.items : [reply]).find(({ type }) => type === 'error');
    if (error?.type !== 'error' || ELSEWHERE.test(String(error.bytes))) return;
    throw new ConfigError('BAD_VALUE', String(error.bytes), {
      ...place,
      hint: lookalikeAdvice(place.text!),
    });
  };
  try {
    await Promise.all(commands.map(run));
  } finally {
    link.close();
  }
}
