/** The notation for the servers that an emulated behavior applies to. */
import { expect, test } from 'vitest';
import { isAmong, requirementOf } from '../../../src/server/config/server-versions.js';

const SERVERS = 'r6.2 r7.0 r7.4 r8.10 v7.2 v8.0 v9.1'.split(' ');

test.each([
  ['redis 7.0', 'r7.0 r7.4 r8.10 v7.2 v8.0 v9.1'],
  ['redis 7.4', 'r7.4 r8.10'],
  ['redis 8.2.0, valkey 9.0.0', 'r8.10 v9.1'],
  ['redis 7.0, not valkey', 'r7.0 r7.4 r8.10 v7.2'],
  ['valkey 8.0', 'v8.0 v9.1'],
  ['respd', ''],
  ['before redis 7.0', 'r6.2'],
  ['before redis 7.4, valkey 8.0', 'r6.2 r7.0 v7.2'],
])('%s', (versions, expected) => {
  const matches = (name: string) =>
    isAmong({ product: name[0] === 'r' ? 'redis' : 'valkey', series: name.slice(1) }, versions);
  expect(SERVERS.filter(matches).join(' ')).toBe(expected);
});

test.each([
  ['redis 7.0.0', 'It needs Redis 7.0 or Valkey 7.2.'],
  ['redis 7.4, valkey 9.0', 'It needs Redis 7.4 or Valkey 9.0.'],
  ['redis 6.2, not valkey', 'It needs Redis 6.2.'],
  ['respd', 'Only respd has it.'],
])('the requirement of %s', (since, sentence) => expect(requirementOf(since)).toBe(sentence));
