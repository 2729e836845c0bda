/** Doubles are parsed and printed as Redis 8.8 does it, byte for byte. `TEST_SEED` selects others. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { sampleDoubles, sampleSpellings } from '../support/doubles.js';
import { Opened } from '../support/opened.js';
import { lacksSuccessors, startSuccessor } from '../support/redis-8-valkey.js';
import type { Arg } from '../support/resp-client.js';
import { hitsKnownBug } from './known-bugs.js';

const COUNT = 1500;

describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']))('doubles', () => {
  const opened = new Opened();

  async function expectSameReplies(requests: Arg[][], protocol = 2): Promise<void> {
    const servers = [
      await opened.server({ 'redis-version': '8.8.0' }),
      await startSuccessor(opened, 'REDIS_8_SERVER'),
    ];
    const [ours, theirs] = await Promise.all(
      servers.map(async (server) => {
        const client = await opened.client(server);
        await client.send('HELLO', protocol);
        const replies = await client.pipeline(requests);
        return replies.map(({ raw }, i) => `${requests[i]!.join(' ')}: ${raw.toString('latin1')}`);
      }),
    );
    expect(ours).toEqual(theirs);
  }

  test.each([
    ['listpack', 2, 'm'],
    ['skiplist', 3, 'm'.repeat(65)],
  ])('as scores of a %s in RESP%i', async (_encoding, protocol, member) =>
    expectSameReplies(
      (await sampleDoubles(COUNT)).flatMap((n) => [
        ['ZADD', n, n, member],
        ['ZRANGE', n, 0, -1, 'WITHSCORES'],
        ['ZSCAN', n, 0],
        ['ZINCRBY', n, n, member],
      ]),
      protocol,
    ),
  );

  test('in every spelling', async () =>
    expectSameReplies(
      (await sampleSpellings(2 * COUNT))
        .map((text, i) => ['ZINCRBY', `${i}`, text, 'm'])
        .filter((request) => !hitsKnownBug('Redis 8.8', request)),
    ));

  test('as coordinates and distances', async () =>
    expectSameReplies(
      (await fc.sample(fc.noBias(fc.bigInt(0n, 2n ** 52n - 1n)), { numRuns: COUNT })).flatMap(
        (score, i) => [
          ['ZADD', 'places', score, i],
          ['GEOPOS', 'places', i],
          ['GEODIST', 'places', i, 0, 'km'],
        ],
      ),
    ));

  test('as sums in strings and hashes', async () =>
    expectSameReplies(
      (await sampleDoubles(COUNT)).flatMap((n, i) => [
        ['INCRBYFLOAT', i >> 1, n],
        ['HINCRBYFLOAT', 'sums', i >> 1, n],
      ]),
    ));
});
