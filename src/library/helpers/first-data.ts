/** Turns the option `data` into commands, as data-file.ts does for `dataFile`. seeding.ts runs them. */
import { types } from 'node:util';
import { ConfigError, type ConfigErrorPlace } from '../../server/config/config-error.js';
import type { Argument } from '../../server/network/link.js';
import { isWord } from './call-values.js';

export interface FirstCommand {
  readonly words: readonly Argument[];
  readonly place: ConfigErrorPlace;
}

/** The commands of `data` and `dataFile`. They can be iterated more than once. */
export interface FirstCommands extends Iterable<FirstCommand> {
  /** Whether either option was given, even if it has no command. */
  readonly isGiven: boolean;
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
