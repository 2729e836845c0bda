/** A second SIGINT abandons the final save only if it comes well after the first. */
import { expect, test } from 'vitest';
import { Insistence } from '../../src/cli/insistence.js';
import { manualStopwatch } from '../support/work-time.js';

test('a signal within two seconds of the first is a copy of it', () => {
  const pass = manualStopwatch();
  const insistence = new Insistence();
  expect(insistence.isSeparate).toBe(true);
  insistence.begin();
  pass(1999);
  expect(insistence.isSeparate).toBe(false);
  pass(1);
  expect(insistence.isSeparate).toBe(true);
});
