/** Turns the options `data` and `dataFile` into commands. seeding.ts runs them. */
import { constants } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { types } from 'node:util';
import { ConfigError, type ConfigErrorPlace } from '../../server/config/config-error.js';
import { fileText, isBlankOrComment, linesOf } from '../../server/config/config-lines.js';
import { bytesFromText } from '../../server/config/config-text.js';
import type { Argument } from '../../server/network/link.js';
import { HEADER, TRAILER, TRUNCATED } from '../../text/export-marks.js';
import { splitArgs } from '../../text/quote.js';
import { systemErrorText } from '../../text/system-error.js';
import { isWord } from './call-values.js';

/** Of a line in an error message. A line of an export can have megabytes. */
const SHOWN_CHARACTERS = 2000;

export interface FirstCommand {
  readonly words: readonly Argument[];
  readonly place: ConfigErrorPlace;
}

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
    if (!items.every(isWord)) {
      const reason = 'expected a string, a number, bytes, or an array, object, Set or Map of these';
      throw new ConfigError('BAD_VALUE', reason, {
        ...place,
        hint: 'convert other values with JSON.stringify',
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
  if (content.length > constants.MAX_STRING_LENGTH) {
    const reason = 'it exceeds 512 MiB. Load it with respd cli --import or --pipe';
    throw new ConfigError('BAD_VALUE', reason, { directive: 'dataFile', file });
  }
  const lines = linesOf(fileText(content));
  const count = (mark: string) => lines.filter((line) => line === mark).length;
  if (count(HEADER) > count(TRAILER))
    throw new ConfigError('BAD_VALUE', TRUNCATED, { directive: 'dataFile', file });
  return lines.flatMap((text, i) => {
    if (isBlankOrComment(text)) return [];
    const place = {
      directive: 'dataFile',
      file,
      line: i + 1,
      text: text.slice(0, SHOWN_CHARACTERS),
    };
    const words = splitArgs(bytesFromText(text))?.map((word) => Buffer.from(word));
    if (words === undefined) throw new ConfigError('BAD_LINE', 'unbalanced quotes', place);
    return words.length === 0 ? [] : { words, place };
  });
}
