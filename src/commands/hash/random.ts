/**
 * HRANDFIELD: one random field, several distinct fields, or several fields with repetition.
 *
 * Expired fields are deleted first, as in Redis 7.4, so every pick is a live field. Distinct fields
 * are picked at random if the hash is much larger than the count. Otherwise one pass of selection
 * sampling (Knuth's Algorithm S) chooses them, without copying anything.
 */
import { removeExpiredFields } from '../../keyspace/hash/expire-fields.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { INT64_MAX } from '../../text/int64.js';
import { checkDrawn } from '../draw-limit.js';
import { oneKey } from '../key-specs.js';
import { FIELDS, openForRead, removesExpiredFields, replyField, replyValue } from './access.js';

const OUTSIDE_LONG = new ReplyError(
  `ERR value is out of range, value must between -${INT64_MAX} and ${INT64_MAX}`,
);
const OUT_OF_RANGE = new ReplyError('ERR value is out of range');
/** With values, a count is doubled for the reply. */
const MAX_WITH_VALUES = INT64_MAX / 2n;
/** A hash table at least this many times larger than the count is sampled instead of traversed. */
const SPARSE = 3;

export const hrandfield: CommandSpec = {
  name: 'hrandfield',
  summary: 'Returns random fields of a hash.',
  since: '6.2.0',
  group: 'hash',
  complexity: 'O(N) for N fields returned.',
  arity: -2,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key [options: count:int [WITHVALUES]]',
  tips: ['nondeterministic_output'],
  reply: {
    oneOf: ['null', 'bulk', { arrayOf: 'bulk' }, { arrayOf: { tuple: ['bulk', 'bulk'] } }],
  },
  run(call: Call) {
    const { args, reply } = call;
    const counted = args.count > 2;
    const count = counted ? parseCount(call) : 1;
    const withValues = args.count > 3;
    if (!openFresh(call)) {
      if (counted) reply.array(0);
      else reply.nil();
    } else if (!counted) {
      FIELDS.go(FIELDS.randomPlace(call.keyspace.random));
      replyField(call);
    } else if (count < 0) replyRepeated(call, -count, withValues);
    else replyDifferent(call, Math.min(count, FIELDS.count), withValues);
  },
};

/** The count, rounded if it is beyond 2^53. @throws ReplyError */
function parseCount(call: Call): number {
  const { args } = call;
  const count = args.int64(2);
  if (count < -INT64_MAX) throw OUTSIDE_LONG;
  if (args.count > 4 || (args.count === 4 && !args.is(3, 'WITHVALUES'))) throw SYNTAX_ERROR;
  if (args.count === 4 && (count < -MAX_WITH_VALUES || count > MAX_WITH_VALUES)) {
    throw OUT_OF_RANGE;
  }
  return Number(count);
}

/** Opens the hash and deletes its expired fields. @returns whether any fields remain */
function openFresh(call: Call): boolean {
  if (!openForRead(call)) return false;
  if (removesExpiredFields(call)) removeExpiredFields(call.keyspace, FIELDS, call.expiryNow);
  return FIELDS.count > 0;
}

function replyRepeated(call: Call, count: number, withValues: boolean): void {
  const { random } = call.keyspace;
  beginReply(call, count, withValues);
  // Traverse a listpack once to collect the positions of its fields.
  const places = FIELDS.table === undefined ? allPlaces() : undefined;
  for (let i = 0; i < count; i++) {
    checkDrawn(call.reply);
    FIELDS.go(
      places === undefined
        ? FIELDS.randomPlace(random)
        : places[Math.floor(random() * places.length)]!,
    );
    replyPair(call, withValues);
  }
}

/** @param count at most the number of fields */
function replyDifferent(call: Call, count: number, withValues: boolean): void {
  beginReply(call, count, withValues);
  if (FIELDS.table !== undefined && count * SPARSE <= FIELDS.count) draw(call, count, withValues);
  else select(call, count, withValues);
}

/** Picks random fields until there are `count` distinct ones. */
function draw(call: Call, count: number, withValues: boolean): void {
  const { random } = call.keyspace;
  const drawn = new Set<number>();
  while (drawn.size < count) {
    const place = FIELDS.randomPlace(random);
    if (drawn.has(place)) continue;
    drawn.add(place);
    FIELDS.go(place);
    replyPair(call, withValues);
  }
}

/** Selection sampling: takes each field with probability (fields still wanted) / (fields left). */
function select(call: Call, count: number, withValues: boolean): void {
  const { random } = call.keyspace;
  let left = FIELDS.count;
  let wanted = count;
  for (FIELDS.rewind(); wanted > 0 && FIELDS.next(); left--) {
    if (wanted < left && random() * left >= wanted) continue;
    wanted--;
    replyPair(call, withValues);
  }
}

function allPlaces(): Int32Array {
  const places = new Int32Array(FIELDS.count);
  let n = 0;
  for (FIELDS.rewind(); FIELDS.next();) places[n++] = FIELDS.place;
  return places;
}

/** In RESP2 a field's value follows it; in RESP3 each pair is an array of its own. */
function beginReply(call: Call, count: number, withValues: boolean): void {
  const { reply } = call;
  reply.array(withValues && !reply.resp3 ? count * 2 : count);
}

function replyPair(call: Call, withValues: boolean): void {
  if (withValues && call.reply.resp3) call.reply.array(2);
  replyField(call);
  if (withValues) replyValue(call);
}
