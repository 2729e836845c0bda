import { expect, test } from 'vitest';
import { ttl } from '../../src/web/page/format.js';

test.each([
  [59_400, '59 s'],
  [59_600, '1 min 0 s'],
  [299_400, '4 min 59 s'],
  [299_990, '5 min 0 s'],
  [3_599_990, '1 h 0 min'],
  [86_399_990, '1 d 0 h'],
])('a TTL of %i ms reads %j', (ms, text) => expect(ttl(ms)).toBe(text));
