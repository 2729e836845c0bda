import { describe, expect, it } from 'vitest';
import { PREFETCH_SIZE } from '../../src/datastructs/dict-prefetch.js';
import { Keyspace } from '../../src/keyspace/keyspace.js';
import { DictSet } from '../../src/keyspace/set/dict-set.js';
import { ZsetSkiplist } from '../../src/keyspace/zset/zset-skiplist.js';
import { seeded } from '../support/seeded.js';

const POPS = 4000;
const SIZE = PREFETCH_SIZE + POPS;
const { arena, hasher } = new Keyspace({ databases: 1, random: () => 0.5 }).databases[0]!;
const member = (i: number) => Buffer.from(String(i).padStart(6));

describe('Pops with prefetch', () => {
  it('draw from the current members of a set that changes meanwhile', () => {
    const below = seeded(1);
    const set = DictSet.create(arena, hasher, SIZE);
    for (let i = 0; i < SIZE; i++) set.add(member(i), 0, 6, 0);
    for (let i = 0; i < POPS; i++) {
      if (below(60) === 0) set.add(member(SIZE + i), 0, 6, 0);
      if (below(60) === 0) set.removeEntry(1);
      const e = set.draw(() => 1 - 1e-9);
      expect(e).toBe(set.size);
      set.removeEntry(e);
    }
  });

  it('keep the order and ranks of a sorted set correct', () => {
    const below = seeded(2);
    const zset = ZsetSkiplist.create(arena, hasher, SIZE);
    for (let i = 0; i < SIZE; i++) zset.add(member(i), 0, 6, i);
    for (let i = 0, lowest = 0; i < POPS; i++) {
      const isLow = below(2) === 0;
      zset.removeRange(isLow ? 0 : zset.size - 1, 1);
      if (isLow) lowest++;
      const rank = below(zset.size);
      expect(zset.score(zset.at(rank))).toBe(lowest + rank);
    }
  });
});
