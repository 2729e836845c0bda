/** The declarations of the vector set commands: named vectors, with similarity search. */

import { declareCommands } from '../../../commands/declare/declare.js';
import { onDemand } from '../../../platform/on-demand.js';
import { vectorSetHandlers } from './handlers.js';

const VECTOR = 'FP32 blob|VALUES dimensions:int coordinate:double...';
const WALK = { since: '8.0.0', complexity: 'O(log(N)) for a set of N elements.' };
const OF_ELEMENT = { ...WALK, flags: ['readonly', 'fast'] } as const;
const OF_SET = { ...OF_ELEMENT, complexity: 'O(1)', arity: 2 };

export const vectorSetCommands = declareCommands(
  {
    module: { name: 'vectorset', version: 1, hasCapitalNames: true },
    category: 'vectorset',
    handlers: () => onDemand(vectorSetHandlers),
  },
  [
    {
      ...WALK,
      syntax: `VADD key [REDUCE dim:int] (${VECTOR}) element [CAS] [NOQUANT|Q8|BIN] [EF candidates:int] [SETATTR attribute] [M links:int]`,
      summary: 'Adds an element to a vector set, or replaces its vector.',
      arity: -5,
      flags: ['write', 'denyoom'],
      reply: 'boolean',
    },
    {
      ...WALK,
      syntax: 'VREM key element',
      summary: 'Removes a vector set element. An empty set is deleted.',
      arity: 3,
      flags: ['write'],
      reply: 'boolean',
    },
    {
      ...WALK,
      syntax: `VSIM key (ELE element|${VECTOR}) [WITHSCORES] [WITHATTRIBS] [COUNT count:int] [EPSILON delta:double] [EF candidates:int] [FILTER expression] [FILTER-EF effort:int] [TRUTH] [NOTHREAD]`,
      summary: 'Returns the elements that are most similar to a vector or an element.',
      arity: -4,
      flags: ['readonly'],
      reply: 'any',
    },
    {
      ...OF_SET,
      syntax: 'VCARD key',
      summary: 'Returns the number of elements of a vector set.',
      reply: 'integer',
    },
    {
      ...OF_SET,
      syntax: 'VDIM key',
      summary: 'Returns the dimension of the stored vectors.',
      reply: 'integer',
    },
    {
      ...OF_SET,
      syntax: 'VINFO key',
      summary: 'Describes a vector set.',
      reply: { oneOf: ['null', { mapOf: 'any' }] },
    },
    {
      ...OF_ELEMENT,
      syntax: 'VEMB key element [RAW]',
      summary: 'Returns the vector of an element.',
      arity: -3,
      reply: { oneOf: ['null', { arrayOf: 'any' }] },
    },
    {
      ...WALK,
      syntax: 'VSETATTR key element attribute',
      summary: 'Sets the JSON attribute of an element; an empty string removes it.',
      arity: 4,
      flags: ['write', 'fast'],
      reply: 'boolean',
    },
    {
      ...OF_ELEMENT,
      syntax: 'VGETATTR key element',
      summary: 'Returns the JSON attribute of an element.',
      arity: 3,
      reply: { oneOf: ['null', 'bulk'] },
    },
    {
      ...OF_ELEMENT,
      syntax: 'VLINKS key element [WITHSCORES]',
      summary: "Returns an element's neighbors in each layer of the HNSW graph.",
      arity: -3,
      reply: { oneOf: ['null', { arrayOf: 'any' }] },
    },
    {
      syntax: 'VRANDMEMBER key [count:int]',
      summary: 'Returns random elements of a vector set.',
      since: '8.0.0',
      complexity: 'O(N) for N elements returned.',
      arity: -2,
      flags: ['readonly'],
      tips: ['nondeterministic_output'],
      reply: { oneOf: ['null', 'bulk', { arrayOf: 'bulk' }] },
    },
    {
      ...WALK,
      syntax: 'VISMEMBER key element',
      summary: 'Checks whether a vector set contains an element.',
      since: '8.2.0',
      arity: 3,
      flags: ['readonly'],
      reply: 'boolean',
    },
    {
      syntax: 'VRANGE key start end [count:int]',
      summary: 'Returns the elements of a vector set in a lexicographical range.',
      since: '8.4.0',
      complexity: 'O(log(N)+M) for a set of N elements and M elements returned.',
      arity: -4,
      flags: ['readonly'],
      reply: { arrayOf: 'bulk' },
    },
  ],
);
