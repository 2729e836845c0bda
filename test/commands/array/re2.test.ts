/** ARGREP reads a pattern that Redis rejects as RE2 syntax. The RE2JS library is the reference. */
import { RE2JS } from 're2js';
import { expect, test } from 'vitest';
import { regexTest } from '../../../src/commands/array/regex.js';
import { atOnce } from '../../../src/datastructs/work.js';
import { Random } from '../../differential/random.js';

const VALUES = [
  '',
  'a\nb',
  'b\n',
  'a'.repeat(300),
  ...'a A ab ba 1 . { {"a":1} \xe9 \xc9 \v \0'.split(' '),
];
/** Redis rejects each of these. */
const EXTENSIONS = String.raw`(?s)a.b (?-s)a.b (?m)^b (?m:a$) (?i-s:a.) (?P<n>a)b (?<n>a|b)$ a{256}
  ^a{2,1000}$ \p{Lu} \P{^Latin} \p{Greek} \0 \012 \101 [[:word:]] [[:^alpha:]] [\w-.] [a-\x7a]
  [a-b-c] {"a":1} {+ \x{000000061}`.split(/\s+/);
const ELEMENTS = String.raw`a b . ^ $ | a* (b|)+? .{2} (?i) (?-s) (?m) (?U) \A \z \b \B \< \s \W \v
  \pL \xe9 [\d] [^\]a] \Qa.\E? a{,2}`.split(/\s+/);

function found(source: string, nocase = false): string[] {
  const matches = regexTest(Buffer.from(source, 'latin1'), nocase);
  return VALUES.filter((value) => {
    const result = matches({ buf: Buffer.from(`a${value}b`, 'latin1'), off: 1, len: value.length });
    return typeof result === 'boolean' ? result : atOnce(result);
  });
}

function expectRe2Meaning(source: string, nocase: boolean): void {
  const regex = RE2JS.compile(source, RE2JS.DOTALL | (nocase ? RE2JS.CASE_INSENSITIVE : 0));
  expect(found(source, nocase), source).toEqual(VALUES.filter((v) => regex.matcher(v).find()));
}

test.each(EXTENSIONS)('%s has its RE2 meaning', (source) => {
  expectRe2Meaning(source, false);
  expectRe2Meaning(source, true);
});

test('one extension gives the whole pattern its RE2 meaning', () => {
  const random = new Random(1);
  for (let i = 0; i < 300; i++) {
    const parts = Array.from({ length: random.between(1, 4) }, () => random.pick(ELEMENTS));
    expectRe2Meaning(`(?<n>${parts.join('')})`, random.chance(0.3));
  }
});

test('a pattern that Redis accepts keeps its Redis meaning', () => {
  expect(found('[\\d]')).toEqual([]);
  expect(found('^a{,2}$')).toEqual(['', 'a']);
  expect(() => found('a{+1}')).toThrow();
});

test.each(['a{1001}', '(?s)(', '(?<>a)', '(?<=a)b', '(a)\\1', '\\p{Nothing}', '(?s)a**'])(
  '%s is malformed in both syntaxes',
  (source) => expect(() => found(source)).toThrow(),
);
