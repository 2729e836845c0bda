/** Which changes of a data file count, and which records are trusted. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { changedSeedWarning, recordSeed, seedDigest } from '../../src/library/seed-record.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

function seededThenEdited(text: string) {
  const dir = opened.folder();
  const file = join(dir, 'seed');
  writeFileSync(file, 'RPUSH a b "\\xff"');
  recordSeed(dir, seedDigest(file));
  writeFileSync(file, text);
  return { dir, warns: () => changedSeedWarning(dir, file) !== undefined };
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

test.each([undefined, '', 'null', '{"version":2,"digest":"a"}'])(
  'the record %j causes no warning',
  (record) => {
    const { dir, warns } = seededThenEdited('SET a 1');
    if (record === undefined) recordSeed(dir, undefined);
    else writeFileSync(join(dir, 'respd-seed.json'), record);
    expect(warns()).toBe(false);
  },
);
