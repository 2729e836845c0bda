/** A second SIGINT abandons the final save only if it comes well after the first. */
import { expect, test } from 'vitest';
import { RepeatedSignal } from '../../src/cli/repeated-signal.js';
import { manualStopwatch } from '../support/work-time.js';

test('a signal within two seconds of the first is a copy of it', () => {
  const pass = manualStopwatch();
  const repeatedSignal = new RepeatedSignal();
  expect(repeatedSignal.isSeparate).toBe(true);
  repeatedSignal.begin();
  pass(1999);
  expect(repeatedSignal.isSeparate).toBe(false);
  pass(1);
  expect(repeatedSignal.isSeparate).toBe(true);
});
