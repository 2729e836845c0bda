/** Parsing of coordinates and units for the GEO commands, and coordinates in replies. */

import type { Zset } from '../../keyspace/zset/zset.js';
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { DecimalSum } from '../../text/decimal-sum.js';
import { replyDecimal, replyDecimalBytes } from '../reply-decimal.js';
import { coordinateText, errorText } from './format.js';
import type { Place } from './geohash.js';
import * as geohash from './geohash.js';

const UNKNOWN_UNIT = new ReplyError('ERR unsupported unit provided. please use M, KM, FT, MI');
const NO_SUCH_MEMBER = new ReplyError('ERR could not decode requested zset member');

/**
 * Parses arguments `i` and `i + 1` as longitude and latitude.
 * @throws ReplyError if out of range
 */
export function placeArgument(args: Args, i: number): Place {
  const longitude = args.double(i);
  const latitude = args.double(i + 1);
  if (!geohash.isOnMap(longitude, latitude)) {
    const pair = `${errorText(longitude)},${errorText(latitude)}`;
    throw new ReplyError(`ERR invalid longitude,latitude pair ${pair}`);
  }
  return { longitude, latitude };
}

/** The coordinates of the member in argument `i`. @throws ReplyError if there is no such member */
export function memberPlace(zset: Zset, args: Args, i: number): Place {
  const p = zset.find(args.buf, args.off(i), args.len(i));
  if (p === 0) throw NO_SUCH_MEMBER;
  geohash.decode(zset.score(p));
  const { longitude, latitude } = geohash;
  return { longitude, latitude };
}

/** Parses argument `i` as a unit and returns its length in metres. @throws ReplyError */
export function unitArgument(args: Args, i: number): number {
  if (args.is(i, 'M')) return 1;
  if (args.is(i, 'KM')) return 1000;
  if (args.is(i, 'FT')) return 0.3048;
  if (args.is(i, 'MI')) return 1609.34;
  throw UNKNOWN_UNIT;
}

/** Replies with a coordinate. Redis 7.2 has 17 decimals, and Redis 8 the shortest exact form. */
export function replyCoordinate({ follows, reply }: Call, degrees: number): void {
  if (follows.shortCoordinates) {
    reply.double(degrees);
    return;
  }
  const length = DECIMALS.format(degrees);
  if (length > 0) replyDecimalBytes(reply, DECIMALS.text, length);
  else replyDecimal(reply, coordinateText(degrees));
}

const DECIMALS = new DecimalSum();
