/** The TS.* queries by label in a cluster, against one server. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { showReply } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';
import { testEqualReplies } from './equal-replies.js';
import { labelQueries } from './series.js';
import { plain, Twins } from './twins.js';

const opened = new Opened();

testEqualReplies(labelQueries, 300);

test('replies are equal in every digit of their timestamps and values', async () => {
  const twins = await Twins.start(opened, { masters: 3 });
  await labelQueries.load(twins);
  const random = seeded(11);
  for (let i = 0; i < 200; i++) {
    const { args, resp3 } = labelQueries.query(random);
    const [expected, actual] = await Promise.all(
      [twins.single, twins.cluster.masters[i % 3]].map(async (each) =>
        showReply(await (await twins.client(each, resp3)).send(...args)),
      ),
    );
    expect(actual, args.join(' ')).toBe(expected);
  }
});

test('long series arrive whole, and the limit on a result holds for all shards together', async () => {
  const twins = await Twins.start(opened, { masters: 3 });
  for (let i = 0; i < 12; i++) {
    const key = `long:${i}`;
    twins.write('TS.CREATE', key, 'LABELS', 'site', 'a');
    const samples = Array.from({ length: 2500 }, (_, time) => [key, time, (time * i) % 97]);
    twins.write('TS.MADD', key, ...samples.flat().slice(1));
    twins.write('TS.ADD', key, 1_000_000, 1);
  }
  for (const grouping of ['', ' GROUPBY site REDUCE avg'])
    await twins.expectEqual({ args: `TS.MRANGE - + FILTER site=a${grouping}`.split(' ') });

  // 12 series of 110,000 rows of 17 numbers. No shard has more than half of them.
  const tooLarge = `TS.MRANGE 0 109999 AGGREGATION ${Array(16).fill('count')} 1 EMPTY FILTER site=a`;
  const client = await twins.client(twins.cluster.masters[0]);
  expect(plain(await client.send(...tooLarge.split(' ')))).toEqual({
    error: expect.stringMatching(/^ERR TSDB: the result has more than 20000000 numbers/),
  });
});
