/** Runs unmodified client libraries against a cluster of three shards. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import * as nodeRedis from 'redis';
import { expect, test } from 'vitest';
import { createCluster, type RespdCluster } from '../../../src/index.js';
import {
  FluentRedisVectorStore,
  Num,
  nodeRedisOf,
  RedisVectorStore,
  Repository,
  Schema,
  Tag,
} from '../../libraries/search.js';
import { Opened } from '../../support/opened.js';
import { PYTHON_REDIS } from '../../support/programs.js';
import { lacks } from '../../support/requirements.js';

const opened = new Opened();
const COUNT = 30;
const numbers = Array.from({ length: COUNT }, (_, i) => i);
const kindOf = (i: number) => (i % 3 === 0 ? 'fruit' : 'salad');
const sizesOf = ({ masters }: RespdCluster) => masters.map(({ server }) => server.keys().length);
const rootsOf = ({ nodes }: RespdCluster) => ({
  rootNodes: nodes.map(({ port }) => ({ url: `redis://127.0.0.1:${port}` })),
});

async function start(): Promise<RespdCluster> {
  const patient = { 'search-timeout': 0, 'cluster-node-timeout': 60_000 };
  return opened.keep(await createCluster({ masters: 3, replicas: 1, ...patient }));
}

/** A cluster client of the node-redis version that a library depends on. */
async function clientFor(library: string, cluster: RespdCluster): Promise<never> {
  const client = nodeRedisOf(library).createCluster(rootsOf(cluster));
  await client.connect();
  opened.keep({ close: () => client.disconnect() });
  return client as never;
}

test.each([2, 3] as const)("node-redis's cluster client queries in RESP%i", async (RESP) => {
  const cluster = await start();
  const client = opened.keep(
    await nodeRedis.createCluster({ ...rootsOf(cluster), RESP }).connect(),
  );
  const { ft, ts } = client;
  await ft.create('idx', {
    name: 'TEXT',
    kind: 'TAG',
    price: { type: 'NUMERIC', SORTABLE: true },
    v: { type: 'VECTOR', ALGORITHM: 'HNSW', TYPE: 'UINT8', DIM: 1, DISTANCE_METRIC: 'L2' },
  });
  for (const i of numbers) {
    const name = i === 7 ? 'tomato tomato' : 'red tomato';
    await client.hSet(`item:${i}`, { name, kind: kindOf(i), price: i, v: Buffer.of(5 * i) });
  }
  expect(sizesOf(cluster)).not.toContain(0);
  const idsOf = async (...args: Parameters<typeof ft.search>) => {
    const { total, documents } = (await ft.search(...args)) as {
      total: number;
      documents: { id: string }[];
    };
    return [total, ...documents.map(({ id }) => id)];
  };
  const LIMIT = { from: 0, size: 2 };
  expect(await idsOf('idx', 'tomato', { LIMIT })).toEqual([COUNT, 'item:7', 'item:0']);
  expect(
    await idsOf('idx', '@kind:{fruit}', { SORTBY: { BY: 'price', DIRECTION: 'DESC' }, LIMIT }),
  ).toEqual([10, 'item:27', 'item:24']);
  expect(await idsOf('idx', '*=>[KNN 3 @v $q]', { PARAMS: { q: Buffer.of(51) } })).toEqual([
    3,
    'item:10',
    'item:11',
    'item:9',
  ]);
  const REDUCE = { type: 'SUM', property: '@price', AS: 'sum' } as const;
  const STEPS = [
    { type: 'GROUPBY', properties: '@kind', REDUCE },
    { type: 'SORTBY', BY: '@kind' },
  ] as const;
  expect(await ft.aggregate('idx', '*', { STEPS: [...STEPS] })).toMatchObject({
    results: [
      { kind: 'fruit', sum: '135' },
      { kind: 'salad', sum: '300' },
    ],
  });
  type Page = { cursor: number; results: Record<string, string>[] };
  let page = (await ft.aggregateWithCursor('idx', '*', { LOAD: '@price', COUNT: 7 })) as Page;
  const rows = [...page.results];
  while (Number(page.cursor) !== 0) {
    page = (await ft.cursorRead('idx', page.cursor as never)) as Page;
    rows.push(...page.results);
  }
  expect(rows.map(({ price }) => Number(price)).sort((a, b) => a - b)).toEqual(numbers);
  expect(await ft.info('idx')).toMatchObject({ index_name: 'idx', num_docs: COUNT });
  expect([...((await ft.tagVals('idx', 'kind')) as string[])]).toEqual(['fruit', 'salad']);
  expect(await ft.spellCheck('idx', 'tomatu')).toEqual([
    { term: 'tomatu', suggestions: [{ suggestion: 'tomato', score: 1 }] },
  ]);
  await ft.dropIndex('idx', { DD: true });
  expect([await ft._list(), sizesOf(cluster)]).toEqual([[], [0, 0, 0]]);

  for (const i of numbers) await ts.add(`heat:${i}`, 1, 10, { LABELS: { site: 'a' } });
  expect(Object.keys(await ts.mRange('-', '+', 'site=a'))).toHaveLength(COUNT);
  expect(
    await ts.mRangeGroupBy('-', '+', 'site=a', { label: 'site', REDUCE: 'SUM' }),
  ).toMatchObject({
    'site=a': { samples: [{ timestamp: 1, value: 300 }] },
  });
});

test.skipIf(lacks(PYTHON_REDIS))("redis-py's cluster client queries", async () => {
  const { masters } = await start();
  const program = fileURLToPath(new URL('python-client.py', import.meta.url));
  const run = promisify(execFile)('/usr/bin/python3', [program, `${masters[0].port}`]);
  expect((await run).stdout).toBe('all is well\n');
});

test.each(['HASH', 'JSON'] as const)(
  'Redis OM finds objects stored as %s',
  async (dataStructure) => {
    const cluster = await start();
    const schema = new Schema(
      'item',
      {
        name: { type: 'text' },
        kind: { type: 'string' },
        price: { type: 'number', sortable: true },
      },
      { dataStructure },
    );
    const items = new Repository(schema, await clientFor('redis-om', cluster));
    await items.createIndex();
    for (const i of numbers)
      await items.save(`${i}`, { name: 'tomatoes', kind: kindOf(i), price: i });
    expect(sizesOf(cluster)).not.toContain(0);
    const fruit = () => items.search().where('kind').eq('fruit').and('name').matches('tomato');
    const all = await fruit().sortAscending('price').return.all({ pageSize: 4 });
    expect(all.map(({ price }) => price)).toEqual(numbers.filter((i) => kindOf(i) === 'fruit'));
    expect(await fruit().return.maxId('price')).toBe('27');
    await items.remove('27');
    expect(await items.search().return.count()).toBe(COUNT - 1);
    await items.dropIndex();
    for (const { server } of cluster.masters) expect(server.call('FT._LIST')).toEqual([]);
  },
);

/** The text is a number, which becomes an angle. */
const embed = (text: string) => [Math.cos(Number(text) / COUNT), Math.sin(Number(text) / COUNT)];
const embeddings = {
  embedQuery: async (text: string) => embed(text),
  embedDocuments: async (texts: string[]) => texts.map(embed),
};
const documents = numbers.map((i) => ({
  pageContent: `${i}`,
  metadata: { kind: kindOf(i), price: i, note: `a ${kindOf(i)} for sale` },
}));
const contentsOf = (found: { pageContent: string }[]) => found.map((each) => each.pageContent);

// LangChain writes the documents of one call in one transaction, so their keys must have the same slot.
test("LangChain's vector store finds documents that were added one by one", async () => {
  const cluster = await start();
  const redisClient = await clientFor('@langchain/redis', cluster);
  const store = new RedisVectorStore(embeddings, { redisClient, indexName: 'docs' });
  // Each key is numbered by FT.INFO's num_docs.
  for (const document of documents) await store.addDocuments([document]);
  expect(sizesOf(cluster)).not.toContain(0);
  expect(contentsOf(await store.similaritySearch('10.2', 3))).toEqual(['10', '11', '9']);
  expect(contentsOf(await store.similaritySearch('10.2', 2, ['fruit']))).toEqual(['9', '12']);
  await expect(store.addDocuments(documents)).rejects.toThrow(/MOVED|CROSSSLOT|EXECABORT/);
  await store.delete({ deleteAll: true });
  expect([await store.checkIndexExists(), sizesOf(cluster)]).toEqual([false, [0, 0, 0]]);
});

test("LangChain's vector store filters documents that were added in batches with a hash tag", async () => {
  const cluster = await start();
  const store = new FluentRedisVectorStore(embeddings, {
    redisClient: await clientFor('@langchain/redis', cluster),
    indexName: 'docs',
    customSchema: [
      { name: 'kind', type: 'tag' },
      { name: 'price', type: 'numeric' },
      { name: 'note', type: 'text' },
    ],
  });
  for (const [n, tag] of [...'abc'].entries()) {
    const batch = documents.slice(10 * n, 10 * n + 10);
    const keys = batch.map(({ pageContent }) => `doc:docs:{${tag}}${pageContent}`);
    await store.addDocuments(batch, { keys });
  }
  expect(sizesOf(cluster)).toEqual([10, 10, 10]);
  const filter = Tag('kind').eq('fruit').and(Num('price').gt(6));
  expect(contentsOf(await store.similaritySearch('14', 5, filter))).toEqual(
    '15 12 18 9 21'.split(' '),
  );
});
