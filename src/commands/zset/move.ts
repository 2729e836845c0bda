/**
 * ZMOVE, BZMOVE and ZMOVEMEMBER: move members with their scores to another sorted set.
 *
 * Members pass through copies, because a change of one key can relocate the other's listpack. The
 * commands are propagated as ZREM and ZADD, which every replica knows.
 *
 * Source: https://redis.io/docs/latest/commands/zmove/
 */
import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import type { Args } from '../../resp/args.js';
import { COUNT_NOT_POSITIVE, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { parseTimeout } from '../block-timeout.js';
import { oneKey } from '../key-specs.js';
import { propagateElements } from '../propagate-elements.js';
import { NX_AND_XX } from './add.js';
import { parseScoreRange } from './range-args.js';
import { reader, writer } from './scratch.js';
import { addZset, scoreArgument } from './store.js';

const BAD_NUMBER = new ReplyError('ERR Number of members must be a positive integer');
const WRONG_NUMBER = new ReplyError(
  'ERR The `num-members` parameter must match the number of arguments',
);

const SOURCE = 1;
const DESTINATION = 2;
/** The most members that are on the heap at one time. */
const BATCH_MEMBERS = 512;

const MOVING = {
  since: '8.12.0',
  group: 'sorted-set',
  complexity: 'O(M*log(N)) for sorted sets of up to N members and M members moved.',
  flags: ['write', 'denyoom'],
  keys: [oneKey(['RW', 'access', 'delete']), oneKey(['RW', 'update'], DESTINATION)],
  reply: { oneOf: [{ arrayOf: { tuple: ['bulk', 'double'] } }, 'null'] },
} satisfies Partial<CommandSpec>;

export const zmove: CommandSpec = {
  ...MOVING,
  name: 'zmove',
  summary: 'Moves members from one end or a score range of a sorted set to another sorted set.',
  arity: -4,
  args:
    'source:key destination:key ' +
    '(selection: MIN|MAX|(score-range: (BYSCORE) score-min:double score-max:double)) ' +
    '[COUNT count:int]',
  run(call: Call) {
    const { args } = call;
    const hasMoved = args.is(3, 'BYSCORE')
      ? moveScores(call)
      : moveEnd(call, isMax(args), parseCount(args, 4) ?? 1);
    if (!hasMoved) call.reply.nilArray();
  },
};

export const bzmove: CommandSpec = {
  ...MOVING,
  name: 'bzmove',
  summary: 'Like ZMOVE with MIN or MAX, but blocks while the source is empty.',
  arity: -5,
  flags: ['write', 'denyoom', 'blocking'],
  args: 'source:key destination:key (where: MIN|MAX) timeout:double [COUNT count:int]',
  run(call: Call) {
    const { args } = call;
    const max = isMax(args);
    const deadlineMs = parseTimeout(call, 4);
    if (moveEnd(call, max, parseCount(args, 5) ?? 1)) return;
    if (!call.canBlock || args.same(SOURCE, DESTINATION)) call.reply.nilArray();
    else call.blockOnKeys({ keys: [SOURCE], deadlineMs, nullReply: 'array' });
  },
};

export const zmovemember: CommandSpec = {
  ...MOVING,
  name: 'zmovemember',
  summary: 'Moves the given members of a sorted set to another sorted set.',
  arity: -6,
  args: 'source:key destination:key [condition: NX|XX] (MEMBERS nummembers:int member...)',
  run(call: Call) {
    const request = parseMembers(call.args);
    const e = openSource(call);
    if (e === 0 || !moveMembers(call, e, request)) call.reply.nilArray();
  },
};

function isMax(args: Args): boolean {
  if (!args.is(3, 'MAX') && !args.is(3, 'MIN')) throw SYNTAX_ERROR;
  return args.is(3, 'MAX');
}

/** Parses an optional COUNT at argument `at`, which must end the request. */
function parseCount(args: Args, at: number): number | undefined {
  if (args.count === at) return undefined;
  if (args.count !== at + 2 || !args.is(at, 'COUNT')) throw SYNTAX_ERROR;
  return args.intWithin(at + 1, 1, Number.MAX_VALUE, COUNT_NOT_POSITIVE, COUNT_NOT_POSITIVE);
}

interface MembersRequest {
  /** The argument indexes of the members. */
  first: number;
  end: number;
  nx: boolean;
  xx: boolean;
}

/** The command's arity leaves no request without MEMBERS, since no option may be repeated. */
function parseMembers(args: Args): MembersRequest {
  const request = { first: 0, end: 0, nx: false, xx: false };
  for (let cursor = new ArgCursor(args, 3); cursor.hasNext;) {
    if (!request.nx && cursor.take('NX')) request.nx = true;
    else if (!request.xx && cursor.take('XX')) request.xx = true;
    else if (request.first === 0 && cursor.take('MEMBERS')) {
      const at = cursor.next();
      request.first = at + 1;
      request.end = at + 1 + args.intWithin(at, 1, Number.MAX_VALUE, BAD_NUMBER, BAD_NUMBER);
      if (request.end > args.count) throw WRONG_NUMBER;
      cursor = new ArgCursor(args, request.end);
    } else throw SYNTAX_ERROR;
  }
  if (request.nx && request.xx) throw NX_AND_XX;
  return request;
}

/** Checks the types of both keys. @returns the source's entry, or 0 if nothing can be moved */
function openSource(call: Call): number {
  const e = call.writeKind(SOURCE, KindSet.Zset);
  if (e === 0 || call.args.same(SOURCE, DESTINATION)) return 0;
  call.writeKind(DESTINATION, KindSet.Zset);
  return e;
}

// Each of the next three returns false, without replying, if it moves nothing.

function moveEnd(call: Call, max: boolean, limit: number): boolean {
  const e = openSource(call);
  if (e === 0) return false;
  const { size } = reader.open(call.db, e);
  const count = Math.min(limit, size);
  const move = new Move(call, e);
  move.ranks(max ? size - count : 0, count, max);
  move.signal(max ? 'zpopmax' : 'zpopmin');
  return true;
}

function moveScores(call: Call): boolean {
  const limit = parseCount(call.args, 6) ?? Number.POSITIVE_INFINITY;
  const range = parseScoreRange(call.args, 4, 5);
  const e = openSource(call);
  if (e === 0) return false;
  const zset = reader.open(call.db, e);
  zset.selectScores(range, false);
  const count = Math.min(limit, zset.count);
  if (count === 0) return false;
  const move = new Move(call, e);
  move.ranks(zset.rank(zset.from), count, false);
  move.signal('zrem');
  return true;
}

function moveMembers(call: Call, e: number, { first, end, nx, xx }: MembersRequest): boolean {
  const { args, db, reply } = call;
  const move = new Move(call, e);
  const target = call.readNoStats(DESTINATION);
  let begun: number | undefined;
  for (let i = first; i < end; i++) {
    const member = args.view(i);
    if (nx || xx) {
      const isThere = target !== 0 && reader.open(db, target).find(member, 0, member.length) !== 0;
      if (isThere === nx) continue;
    }
    const zset = writer.open(db, e);
    const p = zset.find(member, 0, member.length);
    if (p === 0) continue;
    begun ??= reply.beginDeferred();
    move.batch.push({ member, score: zset.score(p) });
    zset.remove(p);
    writer.commitChanges();
    if (move.batch.length === BATCH_MEMBERS) move.flush();
  }
  if (begun === undefined) return false;
  move.flush();
  reply.endDeferred(begun, 'array', move.count);
  move.signal('zrem');
  return true;
}

/** The members that one command moves. */
class Move {
  /** Removed from the source, and not yet added to the destination. */
  readonly batch: { readonly member: Uint8Array; readonly score: number }[] = [];
  count = 0;
  private changesDestination = false;

  constructor(
    private readonly call: Call,
    private readonly source: number,
  ) {}

  /** Moves `count` members from `rank` on, and replies with them. */
  ranks(rank: number, count: number, reversed: boolean): void {
    const { batch, call } = this;
    call.reply.array(count);
    for (let left = count; left > 0; left -= BATCH_MEMBERS) {
      const zset = writer.open(call.db, this.source);
      const n = Math.min(left, BATCH_MEMBERS);
      const from = reversed ? rank + left - n : rank;
      for (let p = zset.at(from); batch.length < n; p = zset.next(p)) {
        zset.read(p);
        const member = Buffer.from(zset.buf.subarray(zset.off, zset.off + zset.len));
        batch.push({ member, score: zset.score(p) });
      }
      zset.removeRange(from, n);
      writer.commitChanges();
      if (reversed) batch.reverse();
      this.flush();
    }
  }

  /** Adds the batch to the destination and to the reply, and propagates it. */
  flush(): void {
    const { call } = this;
    const { db, reply } = call;
    const batch = this.batch.splice(0);
    const e = call.readNoStats(DESTINATION);
    if (e === 0) writer.begin(db, batch.length, 0);
    else writer.open(db, e);
    for (const { member, score } of batch) {
      this.put(member, score);
      reply.array(2);
      reply.bulk(member, 0, member.length);
      reply.double(score);
    }
    if (e === 0) addZset(call, DESTINATION, writer);
    else writer.commitChanges();
    this.count += batch.length;
    if (!call.propagating) return;
    const members = batch.map(({ member }) => member);
    const pairs = batch.flatMap(({ member, score }) => [scoreArgument(score), member]);
    propagateElements(call, 'ZREM', SOURCE, members);
    propagateElements(call, 'ZADD', DESTINATION, pairs);
  }

  /** Signals the changes of both keys, and deletes an emptied source. */
  signal(event: string): void {
    const { call, source } = this;
    call.changed(SOURCE, EventClass.Zset, event);
    call.dirty += this.count - 1;
    if (reader.open(call.db, source).size === 0) call.emptied(SOURCE, source);
    if (this.changesDestination) call.changed(DESTINATION, EventClass.Zset, 'zadd');
  }

  private put(member: Uint8Array, score: number): void {
    const { zset } = writer;
    const p = zset.find(member, 0, member.length);
    if (p === 0) writer.add(member, 0, member.length, score);
    else if (zset.score(p) === score) return;
    else zset.setScore(p, member, 0, member.length, score);
    this.changesDestination = true;
  }
}
