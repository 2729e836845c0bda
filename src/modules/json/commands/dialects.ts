/**
 * Servers propagate JSON writes as they were sent, but do not agree on their meaning:
 *
 *                                       respd, Redis 8    RedisJSON 2     Valkey
 *     DEL empties the root              deletes the key   keeps it        keeps it
 *     CLEAR of a string or boolean      nothing           nothing         "" or false
 *     ARRTRIM with a negative index     from the end      from the end    before the start
 *     SET or MSET of the root           keeps the TTL     keeps it        removes it
 *
 * Also, an index in a path that is before the start of its array selects the first element in every
 * Redis, and nothing in respd and Valkey.
 *
 * A replayed command has its writer's meaning. Where the meanings differ, a deep path is created, or
 * Redis would fail, respd propagates the effect. It can therefore append to the AOF of any server.
 */
import { atOnce } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import { ClientGate } from '../../../server/api/client.js';
import { isRedisDialect, type JsonDialect } from '../../../server/api/config.js';
import type { JsonDispute } from '../../../server/api/loading.js';
import { editOutermost } from '../edit.js';
import { MAX_PATH_LENGTH } from '../path/compile.js';
import { findMatches } from '../path/evaluate.js';
import type { JsonPath, Key } from '../path/tree.js';
import { ARRAY, viewOf } from '../value/item.js';
import { Cursor, type Json } from '../value/json.js';
import { Budget } from '../value/limits.js';
import { Printer } from '../value/print.js';
import { isNumber } from '../value/scalars.js';

export type Requests = (string | Uint8Array)[][];

function dialectOf({ client, isReplayed, server }: Call): JsonDialect {
  if (!isReplayed || (client.gate & ClientGate.SlotSource) !== 0) return 'respd';
  const given = server.config.values['json-replay-dialect'];
  return given === 'auto' ? server.persistence.jsonDialect : given;
}

/**
 * Whether a write to the key at argument `i` has another meaning than respd's. Ask only if that gives
 * another result, because the user is told of the key if its writer is unknown.
 */
export function hasOtherMeaning(call: Call, i: number, dispute: JsonDispute): boolean {
  if (!call.isReplayed) return false;
  const { config, loading } = call.server;
  const writers = config.values['json-replay-dialect'] === 'auto' ? loading.jsonWriters : undefined;
  const dialect = writers?.writerOf(call.db, call.args.text(i), dispute) ?? dialectOf(call);
  return dialect === 'valkey' || (dialect === 'redisjson-2' && dispute === 'emptied');
}

/**
 * The matches of a write to the key at argument `i`. If `budget.hasEarlyIndex` is set afterwards, the
 * write must be propagated as its effect.
 * @param isOptional whether the command can change something even if this path has no match
 */
export function matchesOf(
  call: Call,
  i: number,
  root: Json,
  path: JsonPath,
  budget: Budget,
  isOptional = false,
): Json[] {
  const matches = atOnce(findMatches(root, path, budget));
  if (!call.isReplayed || !budget.hasEarlyIndex || budget.clampsIndexes) return matches;
  // respd propagates only writes that have changed something.
  budget.clampsIndexes = isFromRedis(call, i, isOptional || matches.length > 0);
  return budget.clampsIndexes ? atOnce(findMatches(root, path, budget)) : matches;
}

/**
 * Whether Redis wrote a command that has an index before the start. The dialect alone does not tell,
 * because respd 0.9.0 and older propagate such a write unchanged, also after Redis's commands.
 * @param canBeOwn whether respd could have propagated it
 */
function isFromRedis(call: Call, i: number, canBeOwn: boolean): boolean {
  const { config, loading, persistence } = call.server;
  const isRedis = isRedisDialect(dialectOf(call));
  if (config.values['json-replay-dialect'] !== 'auto') return isRedis;
  const isOnlyRedis = isRedis && !canBeOwn;
  const inAof = loading.jsonWriters?.clampsIndexes(call.db, call.args.text(i), isOnlyRedis);
  return inAof ?? (isOnlyRedis || (isRedis && persistence.isJsonDialectProven));
}

export function createsDeepPaths(call: Call): boolean {
  if (!call.server.config.values['json-auto-create-deep-paths']) return false;
  return !call.isReplayed || dialectOf(call) === 'redis-8';
}

/** From 8.4 on, Redis packs arrays of numbers, and refuses to clear or merge into their elements. */
export function mayBePacked(match: Json): boolean {
  return isNumber(match) && match.parent?.type === ARRAY;
}

/**
 * Whether a match repeats or lies in another. Redis finds all matches first, and can fail halfway
 * because its change of one has moved or removed another.
 */
export function overlap(root: Json, matches: readonly Json[]): boolean {
  if (matches.length < 2) return false;
  let outermost = 0;
  const count = (value: Json) => {
    outermost++;
    return value;
  };
  editOutermost(root, matches, count, new Budget());
  return outermost < matches.length;
}

export function propagateAll(call: Call, requests: Requests): void {
  for (const request of requests) call.propagateRequest(request);
}

/**
 * A write to the key at argument `i`, as a JSON.SET of the innermost value that has all matches.
 * Call it before the new root is stored.
 * @param added the names that the write has created in its only match
 */
export function effectOf(
  call: Call,
  i: number,
  root: Json,
  matches: readonly Json[],
  added: readonly Json[] = [],
): Requests {
  if (!call.propagating) return [];
  const budget = new Budget();
  let path = '$';
  let value = root;
  for (const key of [...keysTo(matches.reduce(commonAncestor)), ...added.slice(0, 1)]) {
    const step = typeof key === 'number' ? `[${key}]` : `["${viewOf(key)}"]`;
    // Servers read escapes in a path differently.
    if (step.includes('\\') || path.length + step.length > MAX_PATH_LENGTH) break;
    path += step;
    value = value.child(key, budget)!;
  }
  const printer = new Printer(budget);
  const json = Buffer.from(atOnce(printer.text(value)));
  printer.release();
  const set = ['JSON.SET', call.args.view(i), Buffer.from(path), json];
  return value === root ? [set, ...keptTtl(call, i)] : [set];
}

/** Keeps or removes the TTL after the root was set. @returns the request with that effect */
export function applyTtlRule(call: Call, i: number): Requests {
  const kept = keptTtl(call, i);
  if (kept.length === 0 || !hasOtherMeaning(call, i, 'ttl')) return kept;
  call.db.persist(call.write(i));
  return [['PERSIST', call.args.view(i)]];
}

function keptTtl(call: Call, i: number): Requests {
  const { args, db } = call;
  const e = call.readNoStats(i);
  return e !== 0 && db.isVolatile(e)
    ? [['PEXPIREAT', args.view(i), String(db.expiryExact(e))]]
    : [];
}

function commonAncestor(a: Json, b: Json): Json {
  if (a.depth > b.depth) return commonAncestor(a.parent!, b);
  if (a.depth < b.depth) return commonAncestor(a, b.parent!);
  if (a === b) return a;
  const outer = commonAncestor(a.parent!, b.parent!);
  return outer === a.parent && a.index === b.index ? a : outer;
}

function keysTo({ index, parent }: Json): Key[] {
  if (parent === undefined) return [];
  if (parent.type === ARRAY) return [...keysTo(parent), index];
  const cursor = new Cursor(parent).skip(index);
  cursor.next();
  return [...keysTo(parent), cursor.name];
}
