/**
 * A few operators' histories that failed on 0.7.0. Building 0.6.0 would double the time, and it
 * could only excuse a difference from Redis. So these run without it, and must show none.
 */
import { describe, test } from 'vitest';
import { lacksSuccessors } from '../support/redis-8-valkey.js';
import { explain, findFault } from './compare.js';
import { History } from './generate.js';

describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']))('histories', () => {
  test.concurrent.each([
    [11, 'a live copy of repeating values'],
    [12, 'an RDB file in place of the open AOF'],
    [65, 'two detours through Redis'],
    [69, 'a copy without checksums over the open AOF'],
    [92, 'writes after the AOF has been replaced'],
  ])('history %i, with %s, goes as on Redis 8.8', async (seed) => {
    const fault = await findFault(new History(seed, false).steps);
    if (fault) throw explain(seed, fault);
  });
});
