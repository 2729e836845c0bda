/**
 * Compares ARGREP's regular expressions with Redis 8.8: seeded patterns, valid and malformed. The
 * generators avoid the differences that docs/arrays.md lists.
 */
import { describe, expect, it } from 'vitest';
import { Opened } from '../support/opened.js';
import { lacksSuccessors } from '../support/redis-8-valkey.js';
import { differences, SEEDS, sendToBoth } from './generated.js';
import { Random } from './random.js';

const PATTERNS = 1500;
const CHARACTERS = [...'aaabbAB1_ -.]\\\n\t\x01\xe9\xc9'];
const ATOMS = String.raw`a a b b A 1 _ - . . ] } \. \\ \w \W \d \D \s \S \n \t \x31 \x{5f} \xe9 \z
  [ab] [^a] [a-b1] [^A-Z] []a] [a-] [\d] [\n] [[:alpha:]] [^[:lower:]_] [[:punct:][:space:]] [[:print:]]`
  .split(/\s+/)
  .concat(' ', '\xe9');
const ASSERTIONS = ['^', '$', '\\<', '\\>', '\\b', '\\B'];
const REPEATS = ['*', '+', '?', '*?', '+?', '{2}', '{,2}', '{1,}', '{1,2}', '{0}', '{,}', '{1,2}?'];
const FRAGMENTS =
  String.raw`a b 1 2 ( ) (?: [ [^ ] { } , * + ? | . a-b b-a \ \Q. \E \x \1 [:digit:] [:no:] [. {256}`.split(
    ' ',
  );

/**
 * An assertion always stands next to a required byte. Redis mishandles assertions in a group that
 * can match the empty string in several ways (docs/arrays.md).
 */
function pattern(random: Random, depth: number): string {
  const piece = () => {
    const atom = random.pick(ATOMS);
    if (random.chance(0.25)) return random.shuffled([atom, random.pick(ASSERTIONS)]).join('');
    const opener = random.pick(['(', '(', '(?:', '(?i:', '(?-i:', '(?n:']);
    const item =
      depth > 0 && random.chance(0.25) ? `${opener}${pattern(random, depth - 1)})` : atom;
    return item + (random.chance(0.35) ? random.pick(REPEATS) : '');
  };
  const branch = () => Array.from({ length: random.between(1, 3) }, piece).join('');
  return Array.from({ length: random.pick([1, 1, 2]) }, branch).join('|');
}

describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']))('ARGREP compared with Redis 8.8', () => {
  const opened = new Opened();

  it.each(SEEDS)('finds the same elements and gives the same errors (seed %i)', async (seed) => {
    const random = new Random(seed);
    const join = (parts: string[], min: number) =>
      Array.from({ length: random.between(min, 5) }, () => random.pick(parts)).join('');
    const requests = [
      ['ARSET', 'k', '0', ...Array.from({ length: 40 }, () => join(CHARACTERS, 0))],
    ];
    for (let i = 0; i < PATTERNS; i++) {
      const flags = random.pick(['', '', '', '(?i)', '(?#note)', '^']);
      const source = i % 3 === 0 ? join(FRAGMENTS, 1) : flags + pattern(random, 2);
      requests.push(['ARGREP', 'k', '-', '+', 'RE', source, random.pick(['OR', 'OR', 'NOCASE'])]);
    }
    const all = await sendToBoth(opened, requests);
    const compared = all.filter(
      ({ ours }) => !(ours.kind === 'error' && /approximate/.test(ours.text)),
    );
    expect(compared.length).toBeGreaterThan(0.98 * all.length);
    expect(differences(compared)).toEqual([]);
  });
});
