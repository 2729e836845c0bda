/** `trySystem` hides the errors of the system, and no bug. */
import { readFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { expect, test } from 'vitest';
import { trySystem } from '../../src/platform/try-system.js';
import { execFileSync } from '../support/run-sync.js';

test.each([
  ['a missing file', () => readFileSync('/no/such/file')],
  ['a path with a zero byte', () => readFileSync('a\0b')],
  ['a missing process', () => setPriority(2 ** 30, 1)],
  ['a program that fails', () => execFileSync(process.execPath, ['-e', 'process.exit(1)'])],
])('%s gives undefined', (_, act) => {
  expect(trySystem(act)).toBeUndefined();
});

test('another error is thrown, unless its class is expected', () => {
  expect(() => trySystem(() => readFileSync(undefined))).toThrow(TypeError);
  expect(() => trySystem(() => JSON.parse('{'))).toThrow(SyntaxError);
  expect(trySystem(() => JSON.parse('{'), SyntaxError)).toBeUndefined();
});
