/**
 * GEOADD: adds members to a sorted set, with the geohashes of their coordinates as scores.
 *
 * It is a ZADD with computed scores, and is propagated as one.
 */
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { addWithScores } from '../zset/add.js';
import { placeArgument } from './arguments.js';
import { encode, encodeText } from './geohash.js';

/** Arguments of one member: longitude, latitude, name. */
const PER_MEMBER = 3;

export const geoadd: CommandSpec = {
  name: 'geoadd',
  summary: 'Adds members with their coordinates to a geo index, creating it if needed.',
  since: '3.2.0',
  group: 'geo',
  complexity: 'O(log(N)) per member, in a sorted set of N members.',
  arity: -5,
  flags: ['write', 'denyoom'],
  keys: [oneKey(['RW', 'update'])],
  args:
    'key [condition: NX|XX]@6.2.0 [change: CH]@6.2.0 ' +
    '(data: longitude:double latitude:double member)...',
  history: [['6.2.0', 'Takes `CH`, `NX` and `XX`.']],
  reply: 'integer',
  run(call: Call) {
    const { args, dirty } = call;
    const from = behindOptions(args);
    const scores: number[] = [];
    for (let i = from; i < args.count; i += PER_MEMBER) {
      const { longitude, latitude } = placeArgument(args, i);
      scores.push(encode(longitude, latitude));
    }
    addWithScores(call, from, PER_MEMBER, scores);
    if (call.propagating && call.dirty !== dirty) call.propagateRequest(toZadd(args, from));
  },
};

/** Index of the first argument after the options. @throws ReplyError on a syntax error */
function behindOptions(args: Args): number {
  let from = 2;
  let hasNx = false;
  let hasXx = false;
  for (; from < args.count; from++) {
    if (args.is(from, 'NX')) hasNx = true;
    else if (args.is(from, 'XX')) hasXx = true;
    else if (!args.is(from, 'CH')) break;
  }
  const words = args.count - from;
  if (words === 0 || words % PER_MEMBER !== 0 || (hasNx && hasXx)) throw SYNTAX_ERROR;
  return from;
}

function toZadd(args: Args, from: number): (string | Uint8Array)[] {
  const request: (string | Uint8Array)[] = ['zadd'];
  for (let i = 1; i < from; i++) request.push(args.view(i));
  for (let i = from; i < args.count; i += PER_MEMBER) {
    const { longitude, latitude } = placeArgument(args, i);
    request.push(encodeText(longitude, latitude), args.view(i + 2));
  }
  return request;
}
