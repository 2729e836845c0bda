/** GEOPOS, GEOHASH and GEODIST: the positions of members and the distances between them. */

import { distance } from '../../datastructs/geo/distance.js';
import type { Zset } from '../../keyspace/zset/zset.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { readZset } from '../zset/scratch.js';
import { replyCoordinate, unitArgument } from './arguments.js';
import { distanceText } from './format.js';
import * as geohash from './geohash.js';
import { COORDINATES } from './specs.js';

export const geopos: CommandSpec = {
  name: 'geopos',
  summary: 'Returns the longitudes and latitudes of members of a geo index.',
  since: '3.2.0',
  group: 'geo',
  complexity: 'O(1) for each member asked for.',
  arity: -2,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key [member]...',
  reply: { arrayOf: { oneOf: ['null', COORDINATES] } },
  run(call: Call) {
    const { args, reply } = call;
    const zset = readZset(call);
    reply.array(args.count - 2);
    for (let i = 2; i < args.count; i++) {
      if (!locate(call, zset, i)) {
        reply.nilArray();
        continue;
      }
      reply.array(2);
      replyCoordinate(call, geohash.longitude);
      replyCoordinate(call, geohash.latitude);
    }
  },
};

export const geohashCommand: CommandSpec = {
  name: 'geohash',
  summary: 'Returns the standard geohash strings of members of a geo index.',
  since: '3.2.0',
  group: 'geo',
  complexity: 'O(1) for each member asked for.',
  arity: -2,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key [member]...',
  reply: { arrayOf: { oneOf: ['bulk', 'null'] } },
  run(call: Call) {
    const { args, reply } = call;
    const zset = readZset(call);
    reply.array(args.count - 2);
    for (let i = 2; i < args.count; i++) {
      if (!locate(call, zset, i)) reply.nil();
      else {
        const text = geohash.geohashText(geohash.longitude, geohash.latitude);
        reply.bulk(text, 0, text.length);
      }
    }
  },
};

export const geodist: CommandSpec = {
  name: 'geodist',
  summary: 'Computes how far apart two members of a geo index are.',
  since: '3.2.0',
  group: 'geo',
  complexity: 'O(1)',
  arity: -4,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key member1 member2 [unit: M|KM|FT|MI]',
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const { args, reply } = call;
    if (args.count > 5) throw SYNTAX_ERROR;
    const unitMetres = args.count === 5 ? unitArgument(args, 4) : 1;
    const zset = readZset(call);
    if (!locate(call, zset, 2)) {
      reply.nil();
      return;
    }
    const { longitude, latitude } = geohash;
    if (!locate(call, zset, 3)) {
      reply.nil();
      return;
    }
    const metres = distance(longitude, latitude, geohash.longitude, geohash.latitude);
    reply.bulkText(distanceText(metres / unitMetres));
  },
};

/** Decodes the position of the member in argument `i`. @returns whether the member exists */
function locate({ args }: Call, zset: Zset | undefined, i: number): boolean {
  const p = zset === undefined ? 0 : zset.find(args.buf, args.off(i), args.len(i));
  if (p === 0) return false;
  geohash.decode(zset!.score(p));
  return true;
}
