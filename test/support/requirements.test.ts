import { expect, test } from 'vitest';
import { maySkip } from './requirements.js';

test.each([
  [{}, true, true],
  [{ CI: 'true' }, false, false],
  [{ CI: 'true', TEST_ALLOW_OTHER_REDIS: '1' }, false, true],
])('with %j, a missing program may skip: %s, another Redis version: %s', (env, missing, other) => {
  const unmet = { isMet: false, needs: 'Redis' };
  expect(maySkip(unmet, env)).toBe(missing);
  expect(maySkip({ ...unmet, hasOtherRedis: true }, env)).toBe(other);
  expect(maySkip({ ...unmet, isOptional: true }, env)).toBe(true);
});
