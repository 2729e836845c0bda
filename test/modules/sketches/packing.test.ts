/** Small sketches own no objects between commands, and behave like those that do. */
import { expect, test } from 'vitest';
import { PayloadWriter } from '../../../src/formats/rdb/payload.js';
import { Opened } from '../../support/opened.js';
import { numbers, packedTwins } from '../../support/packed-twins.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();

test.each([
  ['BF.ADD k a', `BF.MADD k ${numbers(900)}`, 'BF.INFO k', 'BF.DEBUG k', 'BF.SCANDUMP k 1'],
  ['CF.ADD k a', `CF.INSERT k ITEMS ${numbers(2000)}`, 'CF.DEL k a', 'CF.INFO k', 'CF.COUNT k 0'],
  ['CMS.INITBYPROB k 0.001 0.01', 'CMS.INCRBY k a 4000000000 b 4000000000', 'CMS.INFO k'],
  ['CMS.INITBYDIM k 9 2 CELL_SIZE 8', `CMS.INCRBY k a ${2n ** 61n + 1n}`, 'CMS.MERGE k 2 k k'],
  ['TOPK.RESERVE k 50', `TOPK.ADD k ${numbers(300)}`, 'TOPK.INCRBY k a 99', 'TOPK.LIST k'],
  ['TDIGEST.CREATE k', `TDIGEST.ADD k ${numbers(900)}`, 'TDIGEST.CDF k 9999', 'TDIGEST.INFO k'],
])('%s stays packed', async (create, ...lines) => {
  const { finish, run } = await packedTwins(opened);
  const moves = ['COPY k c DB 1', 'SELECT 1', 'MOVE c 0', 'SELECT 0', 'RENAME c k'];
  for (const line of [create, ...lines, ...moves, ...lines.slice(0, 1)])
    expect(await run(line)).toBe(0);
  await finish();
});

test.each([
  ['CF.RESERVE k 2 BUCKETSIZE 1 EXPANSION 32768', 'CF.INSERT k ITEMS a a', 'CF.DEL k a'],
  ['TOPK.RESERVE k 1', `TOPK.ADD k ${'x'.repeat(40_000)}`, 'TOPK.INCRBY k a 9'],
  ['TDIGEST.CREATE k COMPRESSION 1000', `TDIGEST.ADD k ${numbers(5000)}`, 'TDIGEST.RESET k'],
])('%s outgrows packing, and returns to it', async (create, grow, shrink) => {
  const { finish, run } = await packedTwins(opened);
  expect([await run(create), await run(grow), await run(shrink)]).toEqual([0, 1, 0]);
  await finish();
});

test('a top-k list keeps each item until it reports its expulsion', async () => {
  const server = await opened.server();
  const below = seeded(1);
  const listed = new Set();
  server.call('TOPK.RESERVE', 'k', 7, 5000, 3, 0.9);
  for (let step = 1; step < 300; step++) {
    const item = `${below(40)}`.repeat([0, 1, 2, 50, 9000][below(5)]);
    listed.add(item).delete(server.call('TOPK.INCRBY', 'k', item, step * step)[0]);
    if (!server.call('TOPK.QUERY', 'k', item)[0]) listed.delete(item);
    expect(new Set(server.call('TOPK.LIST', 'k'))).toEqual(listed);
  }
  expect(listed.size).toBe(7);
});

test.each(['DUMP k', 'SAVE', 'TDIGEST.QUANTILE k 0.5'])(
  '%s compresses a packed t-digest',
  async (line) => {
    const { packed, run } = await packedTwins(opened);
    await run('TDIGEST.CREATE k', 'TDIGEST.ADD k 3 1 2', line, 'TDIGEST.ADD k 4', 'DEBUG DIGEST');
    const [, , , , , merged, , unmerged] = packed.server.call('TDIGEST.INFO', 'k');
    expect([merged, unmerged]).toEqual([3, 1]);
  },
);

test('a save that has begun is not disturbed when a merge moves the nodes of its source', async () => {
  const { db, run } = await packedTwins(opened);
  await run('TDIGEST.CREATE k', `TDIGEST.ADD k ${numbers(500)}`);
  const e = db.find(Buffer.from('k'), 0, 1, 0);
  const writer = new PayloadWriter();
  const wanted = Buffer.from(writer.write(db, e, false));
  writer['begin'](db, e, false);
  await run('TDIGEST.MERGE other 1 k');
  writer['encoder'].finish();
  expect(writer['lastPiece']()).toEqual(wanted);
});
