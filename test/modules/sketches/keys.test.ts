// @slow
/** Sketches as keys of a server, and through node-redis. */
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { describeModuleType } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';

describeModuleType({
  type: 'MBbloom--',
  category: 'bloom',
  build: ['BF.RESERVE k 0.01 2 EXPANSION 2', 'BF.MADD k a b c'],
  changes: ['BF.ADD k d', 'BF.MADD k e f', 'BF.INSERT k NOCREATE ITEMS g h', 'BF.LOADCHUNK k 3 xy'],
  reads: [
    'BF.INFO k',
    'BF.EXISTS k a',
    'BF.MEXISTS k b h',
    'BF.CARD k',
    'BF.DEBUG k',
    'BF.SCANDUMP k 0',
  ],
});

describeModuleType({
  type: 'MBbloomCF',
  category: 'cuckoo',
  build: ['CF.RESERVE k 4 EXPANSION 2', 'CF.INSERT k ITEMS a b c d e'],
  changes: [
    'CF.ADD k a',
    'CF.ADDNX k f',
    'CF.INSERT k ITEMS g',
    'CF.INSERTNX k ITEMS h',
    'CF.DEL k b',
    'CF.COMPACT k',
    'CF.LOADCHUNK k 2 x',
  ],
  reads: [
    'CF.INFO k',
    'CF.EXISTS k a',
    'CF.MEXISTS k b h',
    'CF.COUNT k a',
    'CF.DEBUG k',
    'CF.SCANDUMP k 0',
  ],
});

describeModuleType({
  type: 'CMSk-TYPE',
  category: 'cms',
  build: ['CMS.INITBYDIM k 5 2', 'CMS.INCRBY k a 1'],
  changes: ['CMS.INCRBY k a 2 b 3', 'CMS.MERGE k 2 k k WEIGHTS 1 2'],
  reads: ['CMS.INFO k', 'CMS.QUERY k a b'],
});

describeModuleType({
  type: 'CMSk-TYPE',
  category: 'cms',
  build: ['CMS.INITBYDIM k 5 3 CELL_SIZE 8', 'CMS.INCRBY k a 9007199254740993'],
  changes: ['CMS.INCRBY k a -2 b 3', 'CMS.MERGE k 2 k k WEIGHTS 1 2'],
  reads: ['CMS.INFO k', 'CMS.QUERY k a b'],
});

describeModuleType({
  type: 'TopK-TYPE',
  category: 'topk',
  build: ['TOPK.RESERVE k 3 2 2 0.7', 'TOPK.ADD k a b c a ""'],
  changes: ['TOPK.ADD k d e d', 'TOPK.INCRBY k "f\\x00g" 9 h 70'],
  reads: ['TOPK.INFO k', 'TOPK.LIST k WITHCOUNT', 'TOPK.QUERY k a h ""', 'TOPK.COUNT k a h'],
});

describeModuleType({
  type: 'TDIS-TYPE',
  category: 'tdigest',
  build: ['TDIGEST.CREATE k COMPRESSION 5', 'TDIGEST.ADD k 1 2 3 4 5 6'],
  changes: ['TDIGEST.RESET k', 'TDIGEST.ADD k 9 7 8 0.5', 'TDIGEST.MERGE k 1 k COMPRESSION 9'],
  reads: [
    'MIN k',
    'MAX k',
    'QUANTILE k 0.5',
    'CDF k 3',
    'RANK k 3',
    'REVRANK k 3',
    'BYRANK k 2',
    'BYREVRANK k 2',
    'TRIMMED_MEAN k 0.1 0.9',
    'INFO k',
  ].map((rest) => `TDIGEST.${rest}`),
});

const opened = new Opened();

test.each([2, 3] as const)('node-redis works with all five in RESP%i', async (RESP) => {
  const { url } = await opened.server();
  const { bf, cf, cms, tDigest, topK } = opened.keep(await createClient({ url, RESP }).connect());
  await bf.reserve('b', 0.01, 50, { EXPANSION: 4 });
  expect(await bf.mAdd('b', ['x', 'x'])).toEqual([true, false]);
  expect(await bf.info('b')).toMatchObject({ Capacity: 50, 'Expansion rate': 4 });
  expect(await cf.insert('c', ['x'], { CAPACITY: 64 })).toEqual([true]);
  expect(await cf.del('c', 'x')).toBe(true);
  await cms.initByProb('m', 0.01, 0.01);
  expect(await cms.incrBy('m', { item: 'x', incrementBy: 3 })).toEqual([3]);
  await cms.initByDim('small', 9, 2, { CELL_SIZE: 1 });
  const changes = [5, -2].map((incrementBy) => ({ item: 'x', incrementBy }));
  expect(await cms.incrBy('small', changes)).toEqual([5, 3]);
  expect(await cms.info('small')).toEqual({ width: 9, depth: 2, count: 3, cell_size: 1 });
  await topK.reserve('t', 1);
  await topK.add('t', ['x', 'x']);
  expect(await topK.listWithCount('t')).toEqual([{ item: 'x', count: 2 }]);
  expect(await topK.info('t')).toMatchObject({ k: 1, decay: 0.9 });
  await tDigest.create('d');
  await tDigest.add('d', [1, 2, 3]);
  expect(await tDigest.byRank('d', [1, 3])).toEqual([2, Infinity]);
});
