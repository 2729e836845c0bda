import { expect, test } from 'vitest';
import { nameText } from '../../src/web/page/name-text.js';

test.each(['user:1', 'a b', 'größe', '日本語', 'a\\n', '"json"', 'say "a "'])(
  '%j is shown as it is',
  (name) => expect(nameText(name)).toBe(name),
);

test.each([
  ['', '""'],
  [' a', '" a"'],
  ['a b ', '"a b "'],
  ['a  b', '"a\\x20\\x20b"'],
  ['a\r\n', '"a\\r\\n"'],
  ['a\0', '"a\\x00"'],
  ['ä\u00a0b', '"ä\\xc2\\xa0b"'],
  ['\ufeffa', '"\\xef\\xbb\\xbfa"'],
  ['a\u202e', '"a\\xe2\\x80\\xae"'],
  ['a\u3164', '"a\\xe3\\x85\\xa4"'],
  ['"a "', '"\\"a \\""'],
])('%j is shown as %s', (name, shown) => expect(nameText(name)).toBe(shown));

test('no two names get the same text, and no text has white space that HTML would hide', () => {
  let names = [''];
  for (let length = 0; length < 6; length++)
    names = ['', ...names.flatMap((name) => [...' "\\n\n'].map((next) => name + next))];
  const texts = names.map(nameText);
  expect(new Set(texts).size).toBe(names.length);
  expect(texts.filter((text) => /^$|^ | $| {2}|\n/.test(text))).toEqual([]);
});
