/** Queries, cursors, scripts and queued indexing stay within their limits, and nothing else pays for them. */
import { describe, expect, test } from 'vitest';
import { WIDE_MAX_BYTES } from '../../src/keyspace/wide-limits.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { ask, type RespClient, run, text } from '../support/resp-client.js';
import { info, REMEDY, withHeap } from './small-heap.js';

const MB = 1024 * 1024;
const OVER_BUDGET = /^-OOM .*Queries and cursors/;
const INDEX = 'FT.CREATE i PREFIX 1 d: SCHEMA u TAG n NUMERIC';
const GROUPS = 'FT.AGGREGATE i * TIMEOUT 0 GROUPBY 1 @u REDUCE SUM 1 @n';
const HUGE = `${GROUPS}${[1, 2, 3, 4, 5].map((i) => ` REDUCE TOLIST 1 @n AS l${i}`).join('')}`;
const DOCUMENT = "redis.call('HSET', 'd:' .. i, 'u', 'user' .. i, 'n', i)";
/** A key with objects on the heap, which the heap guard would evict. */
const HEAP_KEY = `redis.call('SADD', 's:' .. i, string.rep('v', ${WIDE_MAX_BYTES}))`;
const opened = new Opened();

const start = (heapMb: number, ...args: string[]) =>
  opened.process(withHeap(heapMb, opened.folder(), ...args));

async function repeat(client: RespClient, count: number, statement: string): Promise<void> {
  const [{ raw }] = await client.pipeline([
    ['EVAL', `for i = 1, ${count} do ${statement} end return 1`, 0],
  ]);
  expect(raw.toString()).toBe(':1\r\n');
}

/** The start of the reply, which may be large. */
async function head(client: RespClient, line: string): Promise<string> {
  const [{ raw }] = await client.pipeline([line.split(' ')]);
  return raw.toString('latin1', 0, 200);
}

const ARRAY_VALUES =
  "local t = {} for j = 1, 1000 do t[j] = 'value' end redis.call('ARSET', 'a', i * 1000, unpack(t))";

describe('the query budget', () => {
  test('fails queries and cursors that do not fit, and nothing else', async () => {
    const [client, server] = await start(48, '--maxmemory-policy', 'allkeys-lru');
    await run(client, INDEX);
    await repeat(client, 30_000, DOCUMENT);
    await repeat(client, 3000, HEAP_KEY);
    const readers = await Promise.all(
      Array.from({ length: 3 }, async () => opened.keep(await server.connect())),
    );
    let isRunning = true;
    const replies = Promise.all(readers.map((reader) => head(reader, HUGE))).finally(() => {
      isRunning = false;
    });
    while (isRunning) {
      expect(await text(client, 'HSET d:1 n 1')).toBe(':0');
      expect(await head(client, 'FT.SEARCH i @u:{user1} TIMEOUT 0')).toContain('d:1');
    }
    for (const reply of await replies) expect(reply).toMatch(OVER_BUDGET);
    await server.logs(REMEDY);
    await run(client, 'MULTI', HUGE);
    expect(await head(client, 'EXEC')).toContain('-OOM Queries');

    const cursor = `${GROUPS.replace('*', '@u:{user111*}|@u:{user22*}')} WITHCURSOR COUNT 1`;
    await run(client, 'CONFIG SET search-index-cursor-limit 100000');
    let reply = '';
    while (!reply.startsWith('-')) reply = await head(client, cursor);
    expect(reply).toMatch(OVER_BUDGET);
    expect(await head(client, 'FT.CURSOR READ i 1')).toContain('user');
    // The data take precedence over idle cursors.
    await repeat(client, 9000, HEAP_KEY);
    expect(await text(client, 'SET k v')).toBe('+OK');
    expect(await info(client, 'evicted_keys')).toBe(0);

    await run(
      client,
      `REPLICAOF 127.0.0.1 ${(await opened.server({ requirepass: 'no sync' })).port}`,
    );
    expect(await head(client, HUGE)).toMatch(OVER_BUDGET);
    expect(await text(client, 'DBSIZE')).toBe(':39001');
  });

  test.each([
    {
      // These indexes are bigints, so the matches outgrow the heap long before the array does.
      count: 1000,
      fill: ARRAY_VALUES.replace('i * 1000', "'90000000000' .. (10000 + i) .. '000'"),
      query: 'ARGREP a - + MATCH v',
      limit: ' LIMIT 5',
    },
    {
      count: 300,
      fill: ARRAY_VALUES,
      query: 'ARGREP a - + MATCH v WITHVALUES',
      limit: ' LIMIT 5',
    },
    {
      count: 1500,
      fill: "redis.call('TS.ADD', i, 1, 1, 'LABELS', 'a', 'b') redis.call('TS.ADD', i, 2000, 1)",
      query: 'TS.MRANGE - + AGGREGATION sum 1 EMPTY FILTER a=b',
      limit: ' c=d',
    },
  ])('covers $query', async ({ count, fill, limit, query }) => {
    const [client] = await start(32);
    await repeat(client, count, fill);
    expect(await head(client, query)).toMatch(OVER_BUDGET);
    expect(await head(client, query + limit)).toMatch(/^\*/);
    expect(await text(client, 'SET k v')).toBe('+OK');
  });
});

test('a cluster-wide query fails if its merge does not fit', async () => {
  const startNode = async (heapMb: number, slots: string) => {
    const port = await freePort(2);
    const busPort = port + 1;
    const [client] = await start(
      heapMb,
      '--port',
      `${port}`,
      '--bind',
      '127.0.0.1',
      '--cluster-enabled',
      'yes',
      '--cluster-port',
      `${busPort}`,
      '--cluster-query-timeout',
      '60000',
    );
    await run(client, `CLUSTER ADDSLOTSRANGE ${slots}`);
    return { client, address: `127.0.0.1 ${port} ${busPort}` };
  };
  const [small, large] = await Promise.all([startNode(32, '0 0'), startNode(256, '1 16383')]);
  await run(small.client, `CLUSTER MEET ${large.address}`);
  for (const { client } of [small, large])
    await expect.poll(() => text(client, 'CLUSTER INFO')).toContain('cluster_state:ok');
  await run(small.client, INDEX);
  await repeat(large.client, 20_000, DOCUMENT.replace('d:', 'd:{a}'));
  expect(await head(small.client, HUGE)).toMatch(OVER_BUDGET);
  expect(await head(small.client, 'FT.SEARCH i @u:{user1} TIMEOUT 0')).toContain('d:{a}1');
});

describe('a script', () => {
  test('is not charged for the keys that it writes', async () => {
    const [client] = await start(128);
    await repeat(client, 60_000, "redis.call('SET', i, string.rep('v', 2000))");
  });

  test('is charged for long strings, which are outside the heap', async () => {
    const [client] = await start(64);
    await run(client, `SETRANGE k ${4 * MB} x`);
    const script = "local t = {} for i = 1, 100 do t[i] = redis.call('GET', 'k') end";
    expect(await client.send('EVAL', script, 0)).toMatchObject({
      text: expect.stringContaining('not enough memory'),
    });
  });

  test('gets a memory error for a string that is too long for V8', async () => {
    const [client] = await start(4096);
    await run(client, `SETRANGE k ${512 * MB - 1} x`);
    expect(await ask(client, "EVAL return#redis.call('GET','k') 0")).toMatch(
      /ERR not enough memory/,
    );
  });
});

test('queued indexing does not take memory past maxmemory', async () => {
  const [client] = await start(256, '--maxmemory', '4mb', '--maxmemory-policy', 'allkeys-lru');
  await run(client, `${INDEX} t TEXT`);
  const writes = Array.from({ length: 30_000 }, (_, i) =>
    `HSET d:${i} u u${i} n ${i} t a${i},b${i},c${i}`.split(' '),
  );
  const replies = await client.pipeline(writes);
  expect(replies.filter(({ reply }) => reply.kind === 'error')).toEqual([]);
  await run(client, 'FT.SEARCH i * LIMIT 0 0 TIMEOUT 0');
  expect(await info(client, 'used_memory_peak')).toBeLessThan(5 * MB);
});
