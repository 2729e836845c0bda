/** The skip list against a sorted array, with checked memory. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Dict } from '../../../src/datastructs/dict.js';
import { SipHasher } from '../../../src/datastructs/hashing/siphash.js';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { SkipList } from '../../../src/datastructs/skiplist/skiplist.js';
import { seeded } from '../../support/seeded.js';

const hasher = new SipHasher(1, 2);

interface Pair {
  member: string;
  score: number;
}

/** A dict and a skip list, beside a sorted array with their expected contents. */
class Model {
  readonly dict = new Dict(new Arena({ debug: true }));
  readonly list: SkipList;
  expected: Pair[] = [];

  constructor(seed = 1) {
    this.list = new SkipList(this.dict, seed);
  }

  /** The member's entry, 0 if there is none. */
  entry(member: string): number {
    const bytes = Buffer.from(`x${member}y`, 'latin1');
    return this.dict.find(bytes, 1, member.length, hasher.hash(bytes, 1, member.length));
  }

  /** The member's position, 0 if there is none. */
  find(member: string): number {
    const e = this.entry(member);
    return e === 0 ? 0 : this.list.positionOf(e);
  }

  set(member: string, score: number): void {
    const p = this.find(member);
    if (p === 0) {
      const bytes = Buffer.from(member, 'latin1');
      const hash = hasher.hash(bytes, 0, bytes.length);
      this.list.insert(score, this.dict.insert(bytes, 0, bytes.length, hash, 0, 0));
    } else this.list.setScore(p, score);
    this.expected = this.expected.filter((pair) => pair.member !== member);
    const at = this.expected.findIndex((pair) => comparePairs(pair, { member, score }) > 0);
    this.expected.splice(at < 0 ? this.expected.length : at, 0, { member, score });
  }

  remove(member: string): void {
    const p = this.find(member);
    if (p === 0) return;
    this.list.remove(p);
    this.expected = this.expected.filter((pair) => pair.member !== member);
  }

  removeRange(rank: number, count: number): void {
    const from = Math.min(rank, this.expected.length);
    const n = Math.min(count, this.expected.length - from);
    if (n > 0) this.list.removeRange(from, n);
    this.expected.splice(from, n);
  }

  pair(p: number): Pair {
    const { dict, list } = this;
    dict.locate(list.entry(p));
    const key = dict.buf.subarray(dict.keyOff, dict.keyOff + dict.keyLen);
    return { member: Buffer.from(key).toString('latin1'), score: list.score(p) };
  }

  /** Walks both ways, and asks for every rank. */
  check(): void {
    const { list, expected } = this;
    const forwards: Pair[] = [];
    for (let p = list.first; p !== 0; p = list.next(p)) forwards.push(this.pair(p));
    expect(forwards).toEqual(expected);
    const backwards: Pair[] = [];
    for (let p = list.last; p !== 0; p = list.prev(p)) backwards.push(this.pair(p));
    expect(backwards.reverse()).toEqual(expected);
    expect(list.size).toBe(expected.length);
    expect(this.dict.size).toBe(expected.length);
    const positions = expected.map(({ member }) => this.find(member));
    expect(expected.map((_, rank) => list.at(rank))).toEqual(positions);
    expect(positions.map((p) => list.rank(p))).toEqual([...expected.keys()]);
    expect(list.at(expected.length)).toBe(0);
    expect(list.at(-1)).toBe(0);
  }
}

function comparePairs(a: Pair, b: Pair): number {
  if (a.score !== b.score) return a.score < b.score ? -1 : 1;
  return a.member < b.member ? -1 : Number(a.member > b.member);
}

const members = fc.oneof(
  fc.integer({ min: 0, max: 40 }).map((n) => `m${n}`),
  fc.constantFrom('', 'm', '\0', '\xff', 'm1\0', 'a'.repeat(70), `${'a'.repeat(70)}b`),
);
const scores = fc.oneof(
  fc.integer({ min: -3, max: 3 }),
  fc.constantFrom(-Infinity, Infinity, 0.5, -0.25, 1e300),
);

const steps = fc.array(
  fc.oneof(
    fc.record({ op: fc.constant('set' as const), member: members, score: scores }),
    fc.record({ op: fc.constant('remove' as const), member: members }),
    fc.record({ op: fc.constant('range' as const), rank: fc.nat(20), count: fc.nat(6) }),
  ),
  { maxLength: 120 },
);

describe('a skip list', () => {
  it('keeps members in order, both ways and by rank, through any changes', async () => {
    await fc.assert(
      fc.property(fc.integer(), steps, (seed, list) => {
        const model = new Model(seed);
        for (const step of list) {
          if (step.op === 'set') model.set(step.member, step.score);
          else if (step.op === 'remove') model.remove(step.member);
          else model.removeRange(step.rank, step.count);
        }
        model.check();
      }),
      { numRuns: 150 },
    );
  });

  // Many runs, which are split and merged. Scores tie with the fences in every way.
  it.each([
    ['all the same', () => 0],
    ['of a few kinds', (below) => [-Infinity, -0, 0, 1, 2.5, Infinity][below(6)]],
    ['often the same', (below) => below(150)],
    ['all different', (below) => below(1e9) / 7],
    ['rising', (_, step) => step],
    ['falling', (_, step) => -step],
  ])(
    'grows, shrinks and grows again, with or without prefetch, with scores that are %s',
    (name, scoreOf) => {
      const below = seeded(name.length);
      const model = new Model(below(1e9));
      const other = new Model();
      for (let i = 0; i < 300; i++) other.set(`m${i}`, i);
      let step = 0;
      for (const share of [90, 50, 10, 0, 95, 30]) {
        for (let round = 0; round < 80; round++) {
          const batch = Array.from({ length: 16 }, () => [
            `m${below(3000)}`,
            scoreOf(below, step++),
          ]);
          const scores = Float64Array.from(batch, ([, score]) => score);
          for (const warmed of [model, other].filter(() => below(2) === 0)) {
            const entries = Int32Array.from(batch, ([member]) => warmed.entry(member));
            warmed.list.prefetch(entries, scores, batch.length);
          }
          for (const [member, score] of batch) {
            const { expected } = model;
            const rank = below(expected.length + 1);
            if (below(100) < share) model.set(member, score);
            else if (below(60) === 0) model.removeRange(rank, below(120));
            else if (below(4) === 0)
              model.removeRange(below(2) * Math.max(expected.length - 1, 0), 1);
            else model.remove(expected[rank]?.member ?? member);
          }
          const score = model.expected[below(model.expected.length + 1)]?.score ?? scores[0];
          expect(
            [false, true].map((orEqual) => model.list.countScoresBelow(score, orEqual)),
          ).toEqual([
            model.expected.filter((pair) => pair.score < score).length,
            model.expected.filter((pair) => pair.score <= score).length,
          ]);
          if (round % 20 === 19) model.check();
        }
      }
    },
  );

  it('counts the members below one where all scores are the same', () => {
    const model = new Model();
    // The fences stay those of the first scores.
    for (let i = 0; i < 600; i++) model.set(`m${(i * 37) % 600}`, i);
    for (let i = 0; i < 600; i++) model.set(`m${i}`, 300);
    for (const member of ['', '\xff', 'm5 ', ...model.expected.map((pair) => pair.member)]) {
      const bytes = Buffer.from(member, 'latin1');
      const count = (orEqual) => model.list.countMembersBelow(bytes, 0, bytes.length, orEqual);
      expect([count(false), count(true)]).toEqual([
        model.expected.filter((pair) => pair.member < member).length,
        model.expected.filter((pair) => pair.member <= member).length,
      ]);
    }
  });

  it('keeps the order when scores change by a little, across the ends of runs', () => {
    const below = seeded(5);
    const model = new Model();
    for (let i = 0; i < 400; i++) model.set(`m${i}`, i * 10);
    for (let i = 0; i < 3000; i++) {
      const { member, score } = model.expected[below(400)];
      model.set(member, score + below(21) - 10);
    }
    model.check();
  });

  it('merges runs that have become small, so that their pages are reused', () => {
    const model = new Model();
    for (let i = 0; i < 2000; i++) model.set(`m${i}`, i);
    const { bytes } = model.list;
    for (let i = 0; i < 2000; i++) if (i % 20 !== 0) model.remove(`m${i}`);
    for (let i = 2000; i < 3600; i++) model.set(`m${i}`, i);
    expect(model.list.bytes).toBe(bytes);
    model.check();
  });

  it('reuses the memory of removed members', () => {
    const model = new Model();
    for (let i = 0; i < 1000; i++) model.set(`m${i}`, i);
    const { bytes } = model.list;
    for (let round = 0; round < 20; round++) {
      for (let i = 0; i < 1000; i += 2) model.remove(`m${i}`);
      for (let i = 0; i < 1000; i += 2) model.set(`m${i}`, i);
    }
    expect(model.list.bytes).toBeLessThan(bytes * 1.6);
    model.check();
  });

  it.each([
    ['rising', (i) => i, 15],
    ['falling', (i) => -i, 15],
    ['no', (i) => Math.imul(i * i, 0x9e3779b1), 22],
    ['falling, but behind a full run,', (i) => (i < 41 ? i : 1e9 - i), 28],
  ])('takes few bytes for members that come in %s order', (_, score, bytes) => {
    const list = new SkipList(new Dict(new Arena()), 7);
    fill(list, 280_000, score);
    expect(list.bytes / list.size).toBeLessThan(bytes * 1.1);
  });

  it('spans many segments', () => {
    const list = new SkipList(new Dict(new Arena()), 7);
    fill(list, 200_000, (i) => (i * 7919) % 200_000);
    for (let rank = 0; rank < 200_000; rank += 997) {
      const p = list.at(rank);
      expect(list.score(p)).toBe(rank);
      expect(list.rank(p)).toBe(rank);
    }
    list.removeRange(10, 199_980);
    expect(list.size).toBe(20);
    expect(list.score(list.at(10))).toBe(199_990);
  });

  it('is not changed by a prefetch', () => {
    const model = new Model();
    model.list.prefetch(new Int32Array(2), Float64Array.of(1, 2), 2);
    for (let i = 0; i < 500; i++) model.set(`m${i}`, (i * 37) % 101);
    const scores = Float64Array.of(-Infinity, 0, 50, 50.5, 1000, Infinity, Number.NaN);
    model.list.prefetch(Int32Array.of(0, 1, 2, 3, 0, 499, 500), scores, 7);
    model.check();
  });

  it('copies itself over a copy of its dict', () => {
    const model = new Model();
    for (let i = 0; i < 300; i++) model.set(`m${i}`, (i * 37) % 101);
    const dict = model.dict.copy(new Arena({ debug: true }));
    const copy = model.list.copy(dict);
    model.list.removeRange(0, 300);
    let rank = 0;
    for (let p = copy.first; p !== 0; p = copy.next(p), rank++) {
      dict.locate(copy.entry(p));
      const name = Buffer.from(dict.buf.subarray(dict.keyOff, dict.keyOff + dict.keyLen));
      expect(name.toString('latin1')).toBe(model.expected[rank]!.member);
    }
    expect(rank).toBe(300);
    copy.remove(copy.at(150));
    expect(copy.size).toBe(299);
  });

  it('copies itself when it has several segments', () => {
    const dict = new Dict(new Arena());
    const list = new SkipList(dict, 1);
    fill(list, 200_000, (i) => i);
    const other = dict.copy(new Arena());
    const copy = list.copy(other);
    expect(copy.bytes).toBe(list.bytes);
    list.mapTables((table) => table.fill(0));
    for (let rank = 0; rank < 200_000; rank += 997) {
      expect(copy.score(copy.at(rank))).toBe(rank);
    }
  });
});

function fill(list: SkipList, count: number, score: (i: number) => number): void {
  const dict = (list as unknown as { dict: Dict }).dict;
  for (let i = 0; i < count; i++) {
    const bytes = Buffer.from(`member:${i}`);
    const hash = hasher.hash(bytes, 0, bytes.length);
    list.insert(score(i), dict.insert(bytes, 0, bytes.length, hash, 0, 0));
  }
}
