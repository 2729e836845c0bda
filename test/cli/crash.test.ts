/** Which uncaught errors count as system errors, which are no reason to stop the server. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { expect, it } from 'vitest';
import { isOfSystem } from '../../src/cli/crash.js';

const thrownBy = (run: () => unknown) => {
  try {
    run();
  } catch (error) {
    return error;
  }
  throw new Error('it did not fail');
};

it('an error from a socket, or with only Node.js frames, is a system error', async () => {
  const [error] = await once(createServer().listen('/no/such/folder/s'), 'error').catch((e) => [e]);
  expect(isOfSystem(error)).toBe(true);
  const inside = Object.assign(new TypeError('x'), {
    stack: 'TypeError: x\n    at Socket.emit (node:events:1:2)\n    at node:internal/timers:3:4',
  });
  expect(isOfSystem(inside)).toBe(true);
});

it("an error from the server's own code is not a system error", () => {
  expect(isOfSystem(thrownBy(() => (undefined as unknown as string).length))).toBe(false);
  expect(isOfSystem(thrownBy(() => readFileSync('/no/such/file')))).toBe(false);
  expect(isOfSystem('text')).toBe(false);
});
