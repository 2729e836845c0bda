/** Runs unmodified libraries that were written for RediSearch. */

import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { createCluster } from '../../../src/index.js';
import {
  Client,
  FluentRedisVectorStore,
  Num,
  RedisChatMessageHistory,
  RedisVectorStore,
  Repository,
  Schema,
  Tag,
} from '../../libraries/search.js';
import { Opened } from '../../support/opened.js';
import { say } from '../../support/resp-client.js';

const opened = new Opened();
const start = opened.serverStarter({ 'search-timeout': 0 });

async function connect(RESP: 2 | 3 = 2) {
  return opened.keep(await createClient({ url: (await start()).url, RESP }).connect());
}

/** How often each vowel occurs. */
const embed = (text: string) => [...'aeiou'].map((vowel) => text.split(vowel).length - 1);
const embeddings = {
  embedQuery: async (text: string) => embed(text),
  embedDocuments: async (texts: string[]) => texts.map(embed),
};
const documents = [
  { pageContent: 'banana', metadata: { kind: 'fruit', price: 1, note: 'sweet' } },
  { pageContent: 'orange', metadata: { kind: 'fruit', price: 3, note: 'sweet' } },
  { pageContent: 'tomato', metadata: { kind: 'salad', price: 2, note: 'a red one' } },
];

test("LangChain's vector store finds the nearest documents", async () => {
  const client = await connect();
  const store = await RedisVectorStore.fromDocuments(documents, embeddings, {
    redisClient: client as never,
    indexName: 'docs',
  });
  const [[nearest, distance], [second]] = await store.similaritySearchWithScore('papaya', 2);
  expect([nearest, second]).toMatchObject(documents.slice(0, 2));
  expect(distance).toBeCloseTo(0);
  expect(await store.similaritySearch('papaya', 2, ['red'])).toMatchObject([documents[2]]);
  await store.delete({ deleteAll: true });
  expect([await store.checkIndexExists(), await client.dbSize()]).toEqual([false, 0]);
});

test("LangChain's vector store filters by tags and numbers", async () => {
  const store = new FluentRedisVectorStore(embeddings, {
    redisClient: (await connect()) as never,
    indexName: 'docs',
    customSchema: [
      { name: 'kind', type: 'tag' },
      { name: 'price', type: 'numeric' },
      { name: 'note', type: 'text' },
    ],
  });
  await store.addDocuments(documents);
  expect(
    await store.similaritySearch('papaya', 3, Tag('kind').eq('fruit').and(Num('price').gt(1))),
  ).toMatchObject([documents[1]]);
});

test("LangChain's chat history keeps messages", async () => {
  const history = new RedisChatMessageHistory({
    sessionId: 'one',
    sessionTTL: 3000,
    client: await connect(),
  });
  await history.addUserMessage('Hello');
  await history.addAIMessage('Good day');
  expect((await history.getMessages()).map(({ content }) => content)).toEqual([
    'Hello',
    'Good day',
  ]);
  await history.clear();
  expect(await history.getMessages()).toEqual([]);
});

test.each(['HASH', 'JSON'] as const)(
  'Redis OM maps and finds objects as %s',
  async (dataStructure) => {
    const client = opened.keep(await new Client().open((await start()).url));
    const schema = new Schema(
      'album',
      {
        artist: { type: 'string' },
        title: { type: 'text' },
        year: { type: 'number', sortable: true },
        genres: { type: 'string[]' },
        sold: { type: 'boolean' },
        bought: { type: 'date' },
        place: { type: 'point' },
      },
      { dataStructure },
    );
    const albums = new Repository(schema, client);
    await albums.createIndex();
    const album = {
      artist: 'AC/DC & Co.',
      title: 'Running in the night',
      year: 1980,
      genres: ['hard rock', 'blues'],
      sold: true,
      bought: new Date(1e12),
      place: { longitude: 13.4, latitude: 52.5 },
    };
    await albums.save('a', album);
    await albums.save('b', { artist: 'Other', title: 'Night running', year: 2001, sold: false });
    const where = (field: string) => albums.search().where(field);
    for (const search of [
      where('artist').eq(album.artist),
      where('artist').not.eq('Other'),
      where('title').matches('runs').and('year').lt(2000),
      where('title').matchesExactly('running night'),
      where('genres').containsOneOf('hard rock', 'pop'),
      where('sold').true().or('year').between(1, 2),
      where('bought').after(new Date(0)),
      where('place').inRadius((circle) => circle.origin(13, 52).radius(90).miles),
    ])
      expect(await search.return.all()).toMatchObject([album]);
    expect(await albums.search().sortDescending('year').return.allIds()).toEqual(['b', 'a']);
    await albums.remove('a');
    expect(await albums.search().return.count()).toBe(1);
  },
);

test.each([2, 3] as const)('node-redis searches in RESP%i', async (resp) => {
  const client = await connect(resp);
  const { ft } = client;
  await ft.create('idx', {
    name: 'TEXT',
    kind: 'TAG',
    price: { type: 'NUMERIC', SORTABLE: true },
    v: { type: 'VECTOR', ALGORITHM: 'HNSW', TYPE: 'UINT8', DIM: 5, DISTANCE_METRIC: 'L2' },
  });
  for (const { pageContent: name, metadata } of documents)
    await client.hSet(name, { name, ...metadata, v: Buffer.from(embed(name)) });
  expect(
    await ft.search('idx', '@kind:{fruit}', { SORTBY: { BY: 'price', DIRECTION: 'DESC' } }),
  ).toMatchObject({
    total: 2,
    documents: [{ id: 'orange', value: { price: '3' } }, { id: 'banana' }],
  });
  expect(
    await ft.aggregate('idx', '*', {
      STEPS: [
        {
          type: 'GROUPBY',
          properties: '@kind',
          REDUCE: { type: 'SUM', property: '@price', AS: 'sum' },
        },
      ],
    }),
  ).toMatchObject({
    results: [
      { kind: 'fruit', sum: '4' },
      { kind: 'salad', sum: '2' },
    ],
  });
  const { cursor } = await ft.aggregateWithCursor('idx', '*', { LOAD: '@name', COUNT: 2 });
  expect(await ft.cursorRead('idx', cursor)).toMatchObject({
    cursor: 0,
    results: [{ name: 'tomato' }],
  });
  expect(
    await ft.hybrid('idx', {
      SEARCH: { query: 'tomato' },
      VSIM: { field: '@v', vector: '$q' },
      PARAMS: { q: Buffer.from(embed('potato')) },
    }),
  ).toMatchObject({ totalResults: 3 });
  expect(await ft.info('idx')).toMatchObject({ index_name: 'idx', num_docs: 3 });
  expect(await ft.spellCheck('idx', 'tomatu')).toMatchObject([
    { suggestions: [{ suggestion: 'tomato' }] },
  ]);
  await ft.sugAdd('words', 'hello', 2);
  expect(await ft.sugGetWithScores('words', 'he')).toEqual([{ suggestion: 'hello', score: 1 }]);
  await ft.dropIndex('idx', { DD: true });
  expect([await ft._list(), await client.dbSize()]).toEqual([[], 1]);
});

test('with cluster-query-scope node, each node of a cluster searches its own keys', async () => {
  const cluster = opened.keep(await createCluster({ 'cluster-query-scope': 'node' }));
  const found: string[] = [];
  for (const node of cluster.masters) {
    const client = await opened.client(node);
    expect(await say(client, 'FT.CREATE idx SCHEMA t TEXT')).toBe('+OK');
    for (const key of 'abc') await client.send('HSET', key, 't', 'word');
    found.push(await say(client, 'FT.SEARCH idx word NOCONTENT'));
  }
  expect(found.sort()).toEqual(['[:1 "a"]', '[:1 "b"]', '[:1 "c"]']);
});
