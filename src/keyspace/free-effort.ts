/**
 * Estimates the cost of freeing a value, in allocations. Redis uses this number to decide whether a
 * background thread frees the value (lazyfree.c). respd never frees a large value synchronously, so
 * here the number decides only what INFO counts in lazyfreed_objects.
 */
import type { Quicklist } from '../datastructs/quicklist/quicklist.js';
import type { Database } from './database.js';
import type { HashTable } from './hash/hash-table.js';
import { Kind } from './kinds.js';
import type { DictSet } from './set/dict-set.js';
import type { Stream } from './stream/stream.js';
import type { ZsetSkiplist } from './zset/zset-skiplist.js';

/** A value with a greater effort counts as lazily freed (Redis: LAZYFREE_THRESHOLD). */
export const LAZY_FREE_FROM = 64;

export function freeEffort(db: Database, e: number): number {
  switch (db.kind(e)) {
    case Kind.ListQuicklist:
      return (db.peekObject(e) as Quicklist).nodes.length;
    case Kind.SetDict:
      return (db.peekObject(e) as DictSet).size;
    case Kind.ZsetSkiplist:
      return (db.peekObject(e) as ZsetSkiplist).size;
    case Kind.HashDict:
    case Kind.HashDictEx:
    case Kind.SetDictEx:
      return (db.peekObject(e) as HashTable).size;
    case Kind.Stream:
      return streamEffort(db.peekObject(e) as Stream);
    default:
      return 1;
  }
}

/** Assumes that all consumer groups are as large as the first. */
function streamEffort({ nodes, groups }: Stream): number {
  let effort = nodes.nodes;
  if (groups !== undefined) {
    for (const group of groups) {
      effort += groups.size * (1 + group.pel.size);
      break;
    }
  }
  return effort;
}
