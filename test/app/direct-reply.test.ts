/** A reply has the same bytes on either path, so only this test notices when the direct one is not taken. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { USES_INTERNALS } from '../../src/platform/internals.js';
import { HandleTransport } from '../../src/server/clients/handle-transport.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

test.skipIf(!USES_INTERNALS || process.platform === 'win32').each([
  [[], 1],
  [['AUTH', 'default', 'any'], 1],
  [['RESET'], 1],
  [['CLIENT', 'SETNAME', 'a'], 1],
  [['CLIENT', 'TRACKING', 'ON'], 0],
])('after %j, a large GET makes %i direct writes', async ([name = 'PING', ...args], writes) => {
  const redis = opened.redis(await opened.server());
  const value = 'x'.repeat(2 ** 21);
  await redis.set('k', value);
  await redis.call(name, ...args);
  const writeParts = vi.spyOn(HandleTransport.prototype, 'writeParts');
  onTestFinished(() => writeParts.mockRestore());
  expect((await redis.get('k')) === value).toBe(true);
  expect(writeParts.mock.calls.length).toBe(writes);
});
