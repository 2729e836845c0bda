/** ZSCORE, ZMSCORE, ZRANK and ZREVRANK: the score and rank of individual members. */

import type { Zset } from '../../keyspace/zset/zset.js';
import { SYNTAX_ERROR, wrongArity } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { readZset } from './scratch.js';
import { MEMBERS, ONE_MEMBER, READ_KEY } from './specs.js';

export const zscore: CommandSpec = {
  name: 'zscore',
  summary: "Returns the score of a sorted set's member.",
  since: '1.2.0',
  group: 'sorted-set',
  complexity: 'O(1)',
  arity: 3,
  flags: ['readonly', 'fast'],
  keys: [READ_KEY],
  members: { ...ONE_MEMBER, scoresOnly: true },
  args: 'key member',
  reply: { oneOf: ['double', 'null'] },
  run(call: Call) {
    replyScoreOf(call, readZset(call), 2);
  },
};

export const zmscore: CommandSpec = {
  name: 'zmscore',
  summary: "Returns the scores of a sorted set's members.",
  since: '6.2.0',
  group: 'sorted-set',
  complexity: 'O(N) for N members asked for.',
  arity: -3,
  flags: ['readonly', 'fast'],
  keys: [READ_KEY],
  members: { ...MEMBERS, scoresOnly: true },
  args: 'key member...',
  reply: { arrayOf: { oneOf: ['double', 'null'] } },
  run(call: Call) {
    const zset = readZset(call);
    zset?.expectLookups?.(call.args.count - 2);
    call.reply.array(call.args.count - 2);
    for (let i = 2; i < call.args.count; i++) replyScoreOf(call, zset, i);
  },
};

export const zrank: CommandSpec = {
  name: 'zrank',
  summary: "Returns a sorted set member's rank, counting from the lowest score.",
  since: '2.0.0',
  group: 'sorted-set',
  complexity: 'O(log(N))',
  arity: -3,
  flags: ['readonly', 'fast'],
  keys: [READ_KEY],
  members: ONE_MEMBER,
  args: 'key member [WITHSCORE]@7.2.0',
  history: [['7.2.0', 'Takes `WITHSCORE`.']],
  reply: { oneOf: ['integer', 'null', { tuple: ['integer', 'double'] }] },
  run(call: Call) {
    replyRank(call, false);
  },
};

export const zrevrank: CommandSpec = {
  name: 'zrevrank',
  summary: "Returns a sorted set member's rank, counting from the highest score.",
  since: '2.0.0',
  group: 'sorted-set',
  complexity: 'O(log(N))',
  arity: -3,
  flags: ['readonly', 'fast'],
  keys: [READ_KEY],
  members: ONE_MEMBER,
  args: 'key member [WITHSCORE]@7.2.0',
  history: [['7.2.0', 'Takes `WITHSCORE`.']],
  reply: { oneOf: ['integer', 'null', { tuple: ['integer', 'double'] }] },
  run(call: Call) {
    replyRank(call, true);
  },
};

/** Replies with the score of the member in argument `i`. */
function replyScoreOf(call: Call, zset: Zset | undefined, i: number): void {
  const { args, reply } = call;
  const p = zset === undefined ? 0 : zset.find(args.buf, args.off(i), args.len(i), args.hash(i));
  if (p === 0) reply.nil();
  else reply.double(zset!.score(p));
}

function replyRank(call: Call, reversed: boolean): void {
  const { args, reply } = call;
  if (args.count > 4) throw wrongArity(call.command.fullName);
  const withScore = args.count > 3;
  if (withScore && !args.is(3, 'WITHSCORE')) throw SYNTAX_ERROR;
  const zset = readZset(call);
  const p = zset === undefined ? 0 : zset.find(args.buf, args.off(2), args.len(2), args.hash(2));
  if (zset === undefined || p === 0) {
    if (withScore) reply.nilArray();
    else reply.nil();
    return;
  }
  const rank = zset.rank(p);
  if (withScore) reply.array(2);
  reply.int(reversed ? zset.size - 1 - rank : rank);
  if (withScore) reply.double(zset.score(p));
}
