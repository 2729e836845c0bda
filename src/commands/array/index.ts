/** Declarations of the array commands (AR*). */

import { onDemand } from '../../platform/on-demand.js';
import type { Family } from '../declare/declare.js';
import { declareCommands } from '../declare/declare.js';
import { oneKey } from '../key-specs.js';
import { arrayHandlers } from './handlers.js';

const since = '8.8.0';
const READ = { since, flags: ['readonly'] } as const;
const QUICK = { since, flags: ['readonly', 'fast'] } as const;
const FILL = {
  since,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'update'])],
} as const;
const DELETE = { since, flags: ['write'], keys: [oneKey(['RW', 'delete'])] } as const;
const EACH = 'O(log N) for each element.';
const RANGE = 'O(M) for M elements in the range.';
const VALUE = { oneOf: ['bulk', 'null'] } as const;
/** An integer; from 2^63 on a big number, which is a string in RESP2. */
const INDEX = 'any';
const ELEMENT = { tuple: [INDEX, 'bulk'] } as const;

const FAMILY: Family = {
  group: 'array',
  category: 'array',
  handlers: () => onDemand(arrayHandlers),
};

export const arrayCommands = declareCommands(FAMILY, [
  {
    ...QUICK,
    syntax: 'ARCOUNT key',
    summary: 'Returns the number of elements of an array.',
    complexity: 'O(1)',
    arity: 2,
    reply: 'integer',
  },
  {
    ...DELETE,
    flags: ['write', 'fast'],
    syntax: 'ARDEL key index:int...',
    summary: 'Deletes the elements at the given indexes of an array.',
    complexity: EACH,
    arity: -3,
    reply: 'integer',
  },
  {
    ...DELETE,
    syntax: 'ARDELRANGE key (start:int end:int)...',
    summary: 'Deletes index ranges from an array.',
    complexity: RANGE,
    arity: -4,
    reply: 'integer',
  },
  {
    ...QUICK,
    syntax: 'ARGET key index:int',
    summary: 'Returns an element of an array.',
    complexity: EACH,
    arity: 3,
    reply: VALUE,
  },
  {
    ...READ,
    syntax: 'ARGETRANGE key start:int end:int',
    summary: 'Returns an index range of an array, with nil for each empty slot.',
    complexity: RANGE,
    arity: 4,
    reply: { arrayOf: VALUE },
  },
  {
    ...READ,
    syntax:
      'ARGREP key start end (EXACT string|MATCH string|GLOB pattern|RE pattern)... [AND|OR|LIMIT limit:int|WITHVALUES|NOCASE]...',
    summary: 'Finds elements of an array by their values.',
    complexity: RANGE,
    arity: -6,
    reply: { arrayOf: { oneOf: [INDEX, ELEMENT] } },
  },
  {
    ...READ,
    syntax: 'ARINFO key [FULL]',
    summary: 'Returns statistics on the internal layout of an array.',
    complexity: 'O(1)',
    arity: -2,
    reply: { mapOf: 'any' },
  },
  {
    ...FILL,
    syntax: 'ARINSERT key value...',
    summary: "Writes values at an array's insert cursor and advances the cursor.",
    complexity: EACH,
    arity: -3,
    reply: INDEX,
  },
  {
    ...READ,
    syntax: 'ARLASTITEMS key count:int [REV]',
    summary: "Returns the last elements written before an array's insert cursor.",
    complexity: EACH,
    arity: -3,
    reply: { arrayOf: VALUE },
  },
  {
    ...QUICK,
    syntax: 'ARLEN key',
    summary: 'Returns the highest index of an array, plus one.',
    complexity: 'O(1)',
    arity: 2,
    reply: INDEX,
  },
  {
    ...QUICK,
    syntax: 'ARMGET key index:int...',
    summary: 'Returns elements of an array.',
    complexity: EACH,
    arity: -3,
    reply: { arrayOf: VALUE },
  },
  {
    ...FILL,
    syntax: 'ARMSET key (index:int value)...',
    summary: 'Sets elements of an array, each at its index.',
    complexity: EACH,
    arity: -4,
    reply: 'integer',
  },
  {
    ...QUICK,
    syntax: 'ARNEXT key',
    summary: 'Returns the index that the next ARINSERT will write to.',
    complexity: 'O(1)',
    arity: 2,
    reply: { oneOf: [INDEX, 'null'] },
  },
  {
    ...READ,
    syntax: 'AROP key start:int end:int (SUM|MIN|MAX|AND|OR|XOR|MATCH value|USED)',
    summary: 'Computes an aggregate, such as SUM, MIN or MAX, over a range of an array.',
    complexity: RANGE,
    arity: -5,
    reply: { oneOf: ['bulk', 'integer', 'null'] },
  },
  {
    ...FILL,
    flags: ['write', 'denyoom'],
    syntax: 'ARRING key size:int value...',
    summary: 'Appends values to an array used as a ring buffer of a fixed size.',
    complexity: 'O(log N) for each element; O(N) if the size changes.',
    arity: -4,
    reply: 'integer',
  },
  {
    ...READ,
    syntax: 'ARSCAN key start:int end:int [LIMIT limit:int]',
    summary: 'Returns the non-empty slots in an index range of an array.',
    complexity: RANGE,
    arity: -4,
    reply: { arrayOf: ELEMENT },
  },
  {
    ...FILL,
    flags: ['write', 'fast'],
    syntax: 'ARSEEK key index:int',
    summary: "Sets an array's insert cursor.",
    complexity: 'O(1)',
    arity: 3,
    reply: 'integer',
  },
  {
    ...FILL,
    syntax: 'ARSET key index:int value...',
    summary: 'Sets consecutive elements of an array, starting at an index.',
    complexity: EACH,
    arity: -4,
    reply: 'integer',
  },
]);
