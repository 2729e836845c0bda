/** OBJECT: a value's encoding, reference count and LRU/LFU data. */
import {
  counterDecayMinutes,
  idleSeconds,
  isIdlePolicy,
  isLfuPolicy,
  lfuCounter,
} from '../../keyspace/access-clock.js';

import { Kind } from '../../keyspace/kinds.js';
import { encodingOf } from '../../keyspace/type-of.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { helpCommand } from '../server/help.js';

/** The refcount that Redis reports for its shared integers, 0 to 9999. */
export const SHARED_REFCOUNT = 0x7fffffff;
const SHARED_DIGITS = 4;
const MINUS = 45;

const LFU_SELECTED = new ReplyError(
  'ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when ' +
    'switching between policies at runtime LRU and LFU data will take some time to adjust.',
);
const LFU_NOT_SELECTED = new ReplyError(
  'ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that ' +
    'when switching between policies at runtime LRU and LFU data will take some time to adjust.',
);

/** Declaration fields shared by the subcommands. */
const FORM = {
  group: 'generic',
  complexity: 'O(1)',
  arity: 3,
  flags: ['readonly'],
  keys: [oneKey(['RO'], 2)],
  args: 'key',
  tips: ['nondeterministic_output'],
} as const;

const encoding: CommandSpec = {
  ...FORM,
  name: 'encoding',
  summary: "Returns the name of the encoding that a key's value has in memory.",
  since: '2.2.3',
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const e = lookUp(call);
    if (e === 0) call.reply.nil();
    else call.reply.bulkText(encodingOf(call.db, e));
  },
};

const freq: CommandSpec = {
  ...FORM,
  name: 'freq',
  summary: "Returns a key's logarithmic access counter (LFU).",
  since: '4.0.0',
  reply: { oneOf: ['integer', 'null'] },
  run(call: Call) {
    const { db, reply } = call;
    const { values } = call.server.config;
    const e = lookUp(call);
    if (e === 0) {
      reply.nil();
      return;
    }
    if (!isLfuPolicy(values['maxmemory-policy'])) throw LFU_NOT_SELECTED;
    reply.int(lfuCounter(db.clockOf(e), db.clock, counterDecayMinutes(values)));
  },
};

const idletime: CommandSpec = {
  ...FORM,
  name: 'idletime',
  summary: 'Returns the seconds since a key was last used.',
  since: '2.2.3',
  reply: { oneOf: ['integer', 'null'] },
  run(call: Call) {
    const { db, reply } = call;
    const e = lookUp(call);
    if (e === 0) {
      reply.nil();
      return;
    }
    if (isLfuPolicy(call.server.config.values['maxmemory-policy'])) throw LFU_SELECTED;
    reply.int(idleSeconds(db.clockOf(e), db.clock));
  },
};

const refcount: CommandSpec = {
  ...FORM,
  name: 'refcount',
  summary: "Returns how many references a key's value has.",
  since: '2.2.3',
  reply: { oneOf: ['integer', 'null'] },
  run(call: Call) {
    const e = lookUp(call);
    if (e === 0) call.reply.nil();
    else call.reply.int(isShared(call, e) ? SHARED_REFCOUNT : 1);
  },
};

export const object: CommandSpec = {
  name: 'object',
  summary: 'Inspects the encoding and access statistics of a key.',
  since: '2.2.3',
  group: 'generic',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    encoding,
    freq,
    {
      ...helpCommand(
        'OBJECT',
        '6.2.0',
        [],
        [
          'ENCODING <key>',
          '    Return how the value is encoded in memory, such as listpack or hashtable.',
          'FREQ <key>',
          "    Return the key's logarithmic access counter. Needs an LFU maxmemory-policy.",
          'IDLETIME <key>',
          '    Return the seconds since the key was last used. Fails under an LFU maxmemory-policy.',
          'REFCOUNT <key>',
          '    Return how many references the value has.',
        ],
      ),
      group: 'generic',
    },
    idletime,
    refcount,
  ],
};

/** Looks up argument 2. It counts as a hit or miss, but a miss emits no keyspace event. */
function lookUp(call: Call): number {
  const e = call.readNoStats(2);
  if (e === 0) call.keyspace.misses++;
  else call.keyspace.hits++;
  return e;
}

/** Whether Redis would keep this value as one of its shared integers. */
export function isShared(call: Call, e: number): boolean {
  const { db } = call;
  if (db.kind(e) !== Kind.StringInt) return false;
  const { maxmemory, 'maxmemory-policy': policy } = call.server.config.values;
  // Shared objects have no access clock of their own, which these policies need.
  if (maxmemory > 0 && (isIdlePolicy(policy) || isLfuPolicy(policy))) return false;
  db.open(e);
  return db.len <= SHARED_DIGITS && db.buf[db.off] !== MINUS;
}
