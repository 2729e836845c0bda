/** Which changes of a data file count. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { recordSeed, seedWarning } from '../../src/library/seed-record.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

function seededThenEdited(text: string) {
  const dir = opened.folder();
  const file = join(dir, 'seed');
  writeFileSync(file, 'RPUSH a b "\\xff"');
  recordSeed(dir, { dataFile: file });
  writeFileSync(file, text);
  return { dir, warns: () => seedWarning(dir, { dataFile: file }) !== undefined };
}

test.each([
  ['\ufeff# A list\r\nRPUSH  "a" b "\\xff"\r\nconfig set hz 5', false],
  ['RPUSH a "', false],
  ['RPUSH a b "\\xfe"', true],
  ['RPUSH a "b\\xff"', true],
  ['', true],
])('whether %j causes a warning is %s', (text, warns) => {
  expect(seededThenEdited(text).warns()).toBe(warns);
});

test('an edit of the option data causes a warning too', () => {
  const dir = opened.folder();
  recordSeed(dir, { data: { tags: new Set(['a']) } });
  expect(seedWarning(dir, { data: { tags: new Set(['a']) } })).toBeUndefined();
  expect(seedWarning(dir, { data: { tags: new Set(['b']) } })).toContain('option data has changed');
});

test('a file without a record causes one warning', () => {
  const { dir, warns } = seededThenEdited('SET a 1');
  recordSeed(dir, {});
  expect([warns(), warns()]).toEqual([true, false]);
});
