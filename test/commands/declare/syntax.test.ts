/** The notation of the commands' arguments. */
import { expect, test } from 'vitest';
import { commandsOf } from '../../../src/app/mode.js';
import { argumentsOf } from '../../../src/commands/declare/syntax.js';
import { oneKey } from '../../../src/commands/key-specs.js';
import type { ArgSpec } from '../../../src/server/api/command.js';

const A = { name: 'a', type: 'string' };
const NX = { name: 'nx', type: 'pure-token', token: 'NX' };

test.each([
  ['a:time', { name: 'a', type: 'unix-time' }],
  ['[NX]@6.2.0', { ...NX, optional: true, since: '6.2.0' }],
  ['a@deprecated-2.8.12 {Use b.}', { ...A, deprecatedSince: '2.8.12', summary: 'Use b.' }],
  ['(GET a...)', { ...A, token: 'GET', multiple: true }],
  ['(GET a)...', { ...A, token: 'GET', multiple: true, multipleToken: true }],
  ['(b: GET a)', { ...A, name: 'b', display: 'a', token: 'GET' }],
  ['(NX|a)', { name: 'nx-or-a', type: 'oneof', args: [NX, A] }],
  ['(b: NX a a)', { name: 'b', type: 'block', token: 'NX', args: [A, A] }],
  ['((NX) a)', { name: 'nx', type: 'block', args: [NX, A] }],
  ['(b: "")', { name: 'b', type: 'pure-token', token: '' }],
])('parses %s', (args, expected) => {
  expect(argumentsOf({ args })).toEqual([expected]);
});

test('keys take the key specs in order, unless they name one', () => {
  const keys = [oneKey(['RO']), oneKey(['RW'])];
  const args = argumentsOf({ args: 'key a b:key c:key d:key#0', keys });
  expect(args.map(({ keySpec }) => keySpec)).toEqual([0, undefined, 1, 1, 0]);
});

test.each(['[a', '(a]', 'a)', 'a|b'])('rejects %s', (args) => {
  expect(() => argumentsOf({ args })).toThrow('Unmatched bracket');
});

test('no declaration has a misspelled type or a misplaced mark', () => {
  const names = ({ args = [], display, name }: ArgSpec): string[] => [
    display ?? name,
    ...args.flatMap(names),
  ];
  const odd = [false, true]
    .flatMap((isSentinel) => commandsOf({ isSentinel }))
    .flatMap((spec) => [spec, ...(spec.subcommands ?? [])])
    .flatMap((spec) => argumentsOf(spec).flatMap(names))
    .filter((name) => /[:@#{.]/.test(name));
  expect(new Set(odd)).toEqual(new Set(['ip:port']));
});
