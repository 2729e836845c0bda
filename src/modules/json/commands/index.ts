/** The JSON commands. */

import { declareCommands, type Family } from '../../../commands/declare/declare.js';
import { allKeys, oneKey } from '../../../commands/key-specs.js';
import { onDemand } from '../../../platform/on-demand.js';
import type { ReplySchema } from '../../../server/api/command.js';
import { jsonHandlers } from './handlers.js';

const FAMILY: Family = {
  module: { name: 'ReJSON', version: 81000 },
  category: 'json',
  handlers: () => onDemand(jsonHandlers),
};

const complexity = 'O(N) for the N values that the path visits, and that are read or written.';
const READS = { complexity, flags: ['readonly'] } as const;
const WRITES = { complexity, flags: ['write'] } as const;
const GROWS = { complexity, flags: ['write', 'denyoom'] } as const;
const OK_OR_NIL: ReplySchema = { oneOf: ['OK', 'null'] };
const COUNTS: ReplySchema = {
  oneOf: ['integer', 'null', { arrayOf: { oneOf: ['integer', 'null'] } }],
};

export const jsonCommands = declareCommands(FAMILY, [
  {
    ...GROWS,
    syntax: 'JSON.SET key path value [NX|XX] [FPHA (FP16|BF16|FP32|FP64)]',
    summary: 'Sets the values at a path, or adds a member.',
    arity: -4,
    reply: OK_OR_NIL,
  },
  {
    ...READS,
    syntax:
      'JSON.GET key [INDENT indent] [NEWLINE newline] [SPACE space] [FORMAT (STRING|EXPAND1|EXPAND)] [path]...',
    summary: 'Gives the values at paths as JSON text.',
    arity: -2,
    reply: 'any',
  },
  {
    ...READS,
    syntax: 'JSON.MGET key... path',
    summary: 'Gives the values at one path of several documents.',
    arity: -3,
    reply: { arrayOf: { oneOf: ['bulk', 'null'] } },
    keys: [{ ...allKeys(['RO', 'access']), find: { lastKey: -2, step: 1, limit: 0 } }],
  },
  {
    ...GROWS,
    syntax: 'JSON.MSET (key path value)...',
    summary: 'Sets values in several documents at once.',
    arity: -4,
    reply: OK_OR_NIL,
    since: '2.6.0',
    keys: [allKeys(['RW', 'update'], 1, 3)],
  },
  {
    ...GROWS,
    syntax: 'JSON.MERGE key path value',
    summary: 'Applies a merge patch to the values at a path.',
    arity: -4,
    reply: OK_OR_NIL,
    since: '2.6.0',
  },
  {
    ...WRITES,
    syntax: 'JSON.DEL key [path]',
    summary: 'Deletes the values at a path.',
    arity: -2,
    reply: 'integer',
  },
  {
    ...WRITES,
    syntax: 'JSON.FORGET key [path]',
    summary: 'Another name for JSON.DEL.',
    arity: -2,
    reply: 'integer',
  },
  {
    ...WRITES,
    syntax: 'JSON.CLEAR key [path]',
    summary: 'Empties arrays and objects, and sets numbers to 0.',
    arity: -2,
    reply: 'integer',
    since: '2.0.0',
  },
  {
    ...READS,
    syntax: 'JSON.TYPE key [path]',
    summary: 'Names the types of the values at a path.',
    arity: -2,
    reply: 'any',
  },
  {
    ...WRITES,
    syntax: 'JSON.NUMINCRBY key path number:double',
    summary: 'Adds to numbers.',
    arity: 4,
    reply: 'any',
  },
  {
    ...WRITES,
    syntax: 'JSON.NUMMULTBY key path number:double',
    summary: 'Multiplies numbers.',
    arity: 4,
    reply: 'any',
  },
  {
    ...WRITES,
    syntax: 'JSON.NUMPOWBY key path number:double',
    summary: 'Raises numbers to a power.',
    arity: 4,
    reply: 'any',
  },
  {
    ...GROWS,
    syntax: 'JSON.STRAPPEND key [path] string',
    summary: 'Appends to strings.',
    arity: -3,
    reply: COUNTS,
  },
  {
    ...READS,
    syntax: 'JSON.STRLEN key [path]',
    summary: 'Counts the bytes of strings.',
    arity: -2,
    reply: COUNTS,
  },
  {
    ...WRITES,
    syntax: 'JSON.TOGGLE key path',
    summary: 'Turns true into false, and false into true.',
    arity: 3,
    reply: 'any',
    since: '2.0.0',
  },
  {
    ...GROWS,
    syntax: 'JSON.ARRAPPEND key path value...',
    summary: 'Adds values at the end of arrays.',
    arity: -4,
    reply: COUNTS,
  },
  {
    ...GROWS,
    syntax: 'JSON.ARRINSERT key path index:int value...',
    summary: 'Adds values to arrays before an index.',
    arity: -5,
    reply: COUNTS,
  },
  {
    ...READS,
    syntax: 'JSON.ARRINDEX key path value [start:int [stop:int]]',
    summary: 'Finds a value in arrays.',
    arity: -4,
    reply: COUNTS,
  },
  {
    ...READS,
    syntax: 'JSON.ARRLEN key [path]',
    summary: 'Counts the elements of arrays.',
    arity: -2,
    reply: COUNTS,
  },
  {
    ...WRITES,
    syntax: 'JSON.ARRPOP key [FORMAT (STRINGS|EXPAND1|EXPAND)] [path [index:int]]',
    summary: 'Takes one element out of arrays.',
    arity: -2,
    reply: 'any',
  },
  {
    ...WRITES,
    syntax: 'JSON.ARRTRIM key path start:int stop:int',
    summary: 'Keeps only a range of arrays.',
    arity: 5,
    reply: COUNTS,
  },
  {
    ...READS,
    syntax: 'JSON.OBJKEYS key [path]',
    summary: 'Names the members of objects.',
    arity: -2,
    reply: 'any',
  },
  {
    ...READS,
    syntax: 'JSON.OBJLEN key [path]',
    summary: 'Counts the members of objects.',
    arity: -2,
    reply: COUNTS,
  },
  {
    ...READS,
    syntax: 'JSON.RESP key [path]',
    summary: 'Gives the values at a path in the types of the protocol.',
    arity: -2,
    reply: 'any',
  },
  {
    ...READS,
    syntax: 'JSON.DEBUG (MEMORY key [path]|HELP)',
    summary: 'Tells the memory that values take.',
    arity: -2,
    reply: 'any',
    keys: [{ ...oneKey(['RO']), begin: { keyword: 'MEMORY', from: 1 } }],
  },
]);
