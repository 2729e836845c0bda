/** Compares seeded sequences of array commands with Redis 8.8. */
import { describe, expect, it } from 'vitest';
import { Opened } from '../support/opened.js';
import { lacksSuccessors } from '../support/redis-8-valkey.js';
import { differences, SEEDS, sendToBoth } from './generated.js';
import { Random } from './random.js';

const BASES = [0n, 2n ** 32n - 200n, 2n ** 53n - 200n, 2n ** 64n - 402n];
const EDGES =
  `-0 0 inf 1e300 -1e300 1e-30 0x1p70 +5 .5 5. 1e 9223372036854775807 -9223372036854775808
  9223372036854775808 4294967295.99999999000 -4294967295.99999999000 Error 2026-01-01`.split(/\s+/);
const PREDICATES = `EXACT:error EXACT:0 MATCH:rr MATCH:xE MATCH:-1 MATCH: GLOB:*.?0 RE:error RE:^-1 RE:x+Er RE:0$|ro`;

function randomValue(random: Random): string {
  const integer = (max: number) => random.between(-max, max);
  if (random.chance(0.06)) return random.pick([...EDGES, '', `${'x'.repeat(5000)}Error`]);
  // Redis keeps a decimal with a trailing zero as a string, as respd keeps all (docs/arrays.md).
  if (random.chance(0.4)) return `${integer(999)}.${random.between(1, 99_999)}0`;
  return String(random.chance(0.1) ? BigInt(integer(1e9)) * 9_000_000_011n : integer(70_000));
}

function requestOf(random: Random, base: bigint): string[] {
  const key = `${base}`;
  const at = random.between(0, 400);
  const near = (reach: number) => `${base + BigInt(Math.abs(at + random.between(-reach, reach)))}`;
  const range = () => [near(0), near(random.pick([1, 4, 300]))];
  const values = (max: number) =>
    Array.from({ length: random.between(1, max) }, () => randomValue(random));
  const aggregate = () => [
    'AROP',
    key,
    ...range(),
    random.pick(['SUM', 'MIN', 'MAX', 'AND', 'OR', 'XOR', 'USED']),
  ];
  const predicate = () => random.pick(PREDICATES.split(' ')).split(':');
  const option = () => random.pick(['AND', 'NOCASE', 'WITHVALUES']);
  return random.pick([
    () => ['ARSET', key, near(0), ...values(90)],
    () => ['ARMSET', key, ...values(9).flatMap((value) => [near(5), value])],
    () => ['ARSEEK', key, near(0)],
    () => ['ARINSERT', key, ...values(9)],
    () => ['ARRING', 'ring', random.chance(0.9) ? '300' : `${at}`, ...values(90)],
    () => ['ARDEL', key, near(2), near(2), near(200)],
    () => ['ARDELRANGE', key, ...range()],
    () => ['ARMGET', key, near(2), near(2), near(200)],
    () => [random.pick(['ARGETRANGE', 'ARSCAN']), key, ...range()],
    () => [random.pick(['ARLEN', 'ARNEXT', 'ARCOUNT']), key],
    () => ['ARLASTITEMS', random.pick([key, 'ring']), `${at}`, ...random.pick([[], ['REV']])],
    () => ['ARGREP', key, ...range(), ...predicate(), ...predicate(), option(), option()],
    () => ['AROP', key, ...range(), 'MATCH', random.pick(EDGES)],
    aggregate,
    aggregate,
    aggregate,
  ])();
}

describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']))('arrays compared with Redis 8.8', () => {
  const opened = new Opened();

  it.each(SEEDS)('give the same replies (seed %i)', async (seed) => {
    const random = new Random(seed);
    const requests = BASES.flatMap((base) =>
      Array.from({ length: 2000 }, () => requestOf(random, base)),
    );
    expect(differences(await sendToBoth(opened, requests))).toEqual([]);
  });
});
