/**
 * Conditions on a string's value or digest (IFEQ, IFNE, IFDEQ, IFDNE), and the DIGEST command.
 * DELEX and Valkey's DELIFEQ delete a key on such a condition and are propagated as DEL.
 */
import { xxh3 } from '../../datastructs/hashing/xxh3.js';
import { compareBytes } from '../../datastructs/memory/move-bytes.js';
import type { Database } from '../../keyspace/database.js';
import { isString } from '../../keyspace/kinds.js';
import { onDemand } from '../../platform/on-demand.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { COMPARISONS, optionAt, SetOption } from './options.js';
import { deleteKey } from './store.js';

const DIGEST_LENGTH = 16;
const BAD_DIGEST = new ReplyError('ERR must be exactly 16 hexadecimal characters');
const NO_STRING = new ReplyError('ERR Key should be of string type if conditions are specified');
const BAD_CONDITION = new ReplyError('ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE');
const COMPLEXITY = 'O(N) for a string of N bytes.';

export const digest: CommandSpec = {
  name: 'digest',
  summary: "Returns a string value's XXH3 hash.",
  since: '8.4.0',
  group: 'string',
  complexity: COMPLEXITY,
  arity: 2,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key',
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const e = call.readString(1);
    if (e === 0) call.reply.nil();
    else call.reply.bulkText(digestOf(call.db, e));
  },
};

export const delex: CommandSpec = {
  name: 'delex',
  summary: 'Deletes a key, optionally only if its string value or digest meets a condition.',
  since: '8.4.0',
  group: 'string',
  complexity: COMPLEXITY,
  arity: -2,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'delete', 'variable_flags'])],
  args: 'key [condition: IFEQ ifeq-value|IFNE ifne-value|IFDEQ ifdeq-digest|IFDNE ifdne-digest]',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  keyFlags: (args) => [args.count > 2 ? 'RW' : 'RM', 'delete'],
  revealsValue: (args) => args.count > 2,
  run(call: Call) {
    deleteAndReply(call, call.args.count === 2 ? call.readNoStats(1) : entryOnCondition(call));
  },
};

export const delifeq: CommandSpec = {
  name: 'delifeq',
  summary: 'Deletes a key if its value equals the given string.',
  since: '9.0.0',
  onlyIn: 'valkey',
  group: 'string',
  complexity: COMPLEXITY,
  arity: 3,
  flags: ['write', 'fast'],
  keys: [oneKey(['RM', 'delete'])],
  revealsValue: () => true,
  args: 'key value',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const e = call.writeString(1);
    deleteAndReply(call, isComparisonMet(call, e, SetOption.IfEq, 2) ? e : 0);
  },
};

/**
 * Compares an entry's string with argument `i`. A missing key is unequal to everything.
 * @param bits of SetOption, including one of COMPARISONS
 * @throws ReplyError
 */
export function isComparisonMet({ args, db }: Call, e: number, bits: number, i: number): boolean {
  const wantsEqual = (bits & (SetOption.IfEq | SetOption.IfDeq)) !== 0;
  if (e === 0) return !wantsEqual;
  const len = args.len(i);
  if ((bits & (SetOption.IfDeq | SetOption.IfDne)) !== 0) {
    if (len !== DIGEST_LENGTH) throw BAD_DIGEST;
    return wantsEqual === (digestOf(db, e) === args.text(i).toLowerCase());
  }
  db.open(e);
  const isEqual =
    db.len === len && compareBytes(args.buf, args.off(i), len, db.buf, db.off, len) === 0;
  return wantsEqual === isEqual;
}

/**
 * The entry that DELEX deletes; 0 if the key is missing or fails the condition.
 * @throws ReplyError
 */
function entryOnCondition(call: Call): number {
  const { args, db } = call;
  if (args.count !== 4) throw wrongArity(call.command.fullName);
  const e = call.read(1);
  if (e === 0) return 0;
  if (!isString(db.kind(e))) throw NO_STRING;
  const comparison = optionAt(args, 2) & COMPARISONS;
  if (comparison === 0) throw BAD_CONDITION;
  return isComparisonMet(call, e, comparison, 3) ? e : 0;
}

function deleteAndReply(call: Call, e: number): void {
  deleteKey(call, e, call.server.config.values['lazyfree-lazy-user-del']);
  call.reply.int(e === 0 ? 0 : 1);
}

let hash: ((buf: Uint8Array, off: number, len: number) => bigint) | undefined;

function digestOf(db: Database, e: number): string {
  hash ??= onDemand(xxh3);
  db.open(e);
  return hash(db.buf, db.off, db.len).toString(16).padStart(DIGEST_LENGTH, '0');
}
