/**
 * Searches a geo index: finds the members within a shape, sorts and limits them, and returns or
 * stores them.
 *
 * Each covering cell is a score range, whose members are tested against the shape. Matches are kept
 * as positions in the sorted set, which stay valid until it changes. Member names are read only
 * when the result is written.
 */

import { type Compare, partialSort } from '../../datastructs/partial-sort.js';
import { sortByWeight } from '../../datastructs/weight-sort.js';
import { KindSet } from '../../keyspace/kinds.js';
import { ScoreRange, type Zset } from '../../keyspace/zset/zset.js';
import type { Call } from '../../server/api/call.js';
import { asSent } from '../as-sent.js';
import { ByteTable } from '../sort/byte-table.js';
import { reader, writer } from '../zset/scratch.js';
import { propagateZset, storeZset } from '../zset/store.js';
import { replyCoordinate } from './arguments.js';
import { cellsCovering } from './cover.js';
import { distanceText } from './format.js';
import * as geohash from './geohash.js';
import { parseQuery, type Query, type QueryForm } from './query.js';
import { distanceWithin, OUTSIDE, type Shape } from './shape.js';

/** A member within the shape. */
interface Found {
  /** Position in the sorted set. */
  readonly position: number;
  readonly score: number;
  /** Distance from the shape's center. */
  readonly metres: number;
}

/** @param event the notification's name when the result is stored */
export function search(call: Call, form: QueryForm, event: string): void {
  const { args, db, reply } = call;
  const e = call.readKind(form.source, KindSet.Zset);
  const zset = e === 0 ? undefined : reader.open(db, e);
  const query = parseQuery(args, form, zset);
  const found = zset === undefined ? [] : select(findWithin(zset, query), query);
  if (query.destination !== 0) {
    const { dirty } = call;
    storeFound(call, zset, found, query, event);
    if (call.propagating && call.dirty !== dirty) {
      if (query.shape?.kind === 'polygon') propagateZset(call, query.destination);
      else propagateUnits(call, query.units);
    }
    reply.int(found.length);
  } else replyFound(call, zset, found, query);
}

/** Propagates the command with lowercase units, the only form that Redis 6.2 accepts. */
function propagateUnits(call: Call, units: readonly number[]): void {
  const request: (string | Buffer)[] = asSent(call);
  let isOdd = false;
  for (const i of units) {
    const unit = call.args.text(i);
    request[i] = unit.toLowerCase();
    isOdd ||= request[i] !== unit;
  }
  if (isOdd) call.propagateRequest(request);
}

function findWithin(zset: Zset, query: Query): Found[] {
  const shape = query.shape!;
  const limit = query.any ? query.count : Number.POSITIVE_INFINITY;
  const found: Found[] = [];
  for (const cell of cellsCovering(shape)) {
    if (found.length >= limit) break;
    const first = geohash.firstScore(cell);
    const range = new ScoreRange(first, first + geohash.cellScores(cell), false, true);
    collect(zset, range, shape, limit, found);
  }
  return found;
}

/** Adds the members of one cell that are within the shape, until there are `limit`. */
function collect(zset: Zset, range: ScoreRange, shape: Shape, limit: number, found: Found[]): void {
  zset.selectScores(range, false);
  const { count } = zset;
  let position = zset.from;
  for (let i = 0; i < count && found.length < limit; i++) {
    const score = zset.score(position);
    geohash.decode(score);
    const metres = distanceWithin(shape, geohash.longitude, geohash.latitude);
    if (metres !== OUTSIDE) found.push({ position, score, metres });
    position = zset.next(position);
  }
}

/** Sorts and applies COUNT. Without an order or ANY, COUNT selects the nearest members. */
function select(found: Found[], { order, count, any }: Query): Found[] {
  const isCut = count !== 0 && found.length > count;
  const compare = order === 'none' && count !== 0 && !any ? NEAREST : ORDERS[order];
  if (compare !== undefined) {
    if (isCut) partialSort(found, compare, 0, count - 1);
    else {
      const weights = found.map(({ metres }) => (order === 'desc' ? -metres : metres));
      const sorted = sortByWeight(weights, found.length, () => 0);
      return found.map((_, i) => found[sorted[i]!]!);
    }
  }
  if (isCut) found.length = count;
  return found;
}

const NEAREST: Compare<Found> = (a, b) =>
  a.metres > b.metres ? 1 : a.metres === b.metres ? 0 : -1;
const ORDERS = {
  none: undefined,
  asc: NEAREST,
  desc: (a: Found, b: Found) => -NEAREST(a, b),
} as const;

function replyFound(
  call: Call,
  zset: Zset | undefined,
  found: readonly Found[],
  query: Query,
): void {
  const { reply } = call;
  const { withDistance, withHash, withCoordinates } = query;
  const fields = 1 + Number(withDistance) + Number(withHash) + Number(withCoordinates);
  reply.array(found.length);
  if (zset === undefined) return;
  const { unitMetres } = query.shape!;
  for (const { position, score, metres } of found) {
    if (fields > 1) reply.array(fields);
    zset.read(position);
    reply.bulk(zset.buf, zset.off, zset.len);
    if (withDistance) reply.bulkText(distanceText(metres / unitMetres));
    if (withHash) replyHash(call, score);
    if (!withCoordinates) continue;
    geohash.decode(score);
    reply.array(2);
    replyCoordinate(call, geohash.longitude);
    replyCoordinate(call, geohash.latitude);
  }
}

function replyHash({ reply }: Call, score: number): void {
  const hash = Math.trunc(score);
  if (Number.isSafeInteger(hash)) reply.int(hash);
  else reply.int64(BigInt(hash));
}

function storeFound(
  call: Call,
  zset: Zset | undefined,
  found: readonly Found[],
  query: Query,
  event: string,
): void {
  const { destination, storesDistances } = query;
  // Copy the names first: the source lies in the memory in which the result is about to be built.
  const names = new ByteTable();
  for (const { position } of found) {
    zset!.read(position);
    names.add(zset!.buf, zset!.off, zset!.len);
  }
  const longest = names.lens.reduce((most, len) => Math.max(most, len), 0);
  writer.begin(call.db, names.count, longest);
  found.forEach(({ score, metres }, i) => {
    const stored = storesDistances ? metres / query.shape!.unitMetres : score;
    writer.add(names.buf, names.offs[i]!, names.lens[i]!, stored);
  });
  storeZset(call, destination, writer, event);
  if (names.count > 0) call.dirty += names.count - 1;
}
