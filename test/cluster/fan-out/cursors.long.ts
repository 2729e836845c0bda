/** Cluster-wide aggregations: the traffic between nodes, and cursors through expiry, migration and failover. */
import { describe, expect, test } from 'vitest';
import type { CreateClusterOptions, RespdNode } from '../../../src/index.js';
import { infoNumber } from '../../support/info.js';
import { Opened } from '../../support/opened.js';
import { shardName, startIndexed } from './rig.js';
import { plain, Twins } from './twins.js';

const opened = new Opened();
const ROWS = 600;
const EXPORT = 'FT.AGGREGATE rows * LOAD 1 @n WITHCURSOR COUNT 20';
const CREATE = 'FT.CREATE rows PREFIX 1 row: SCHEMA n NUMERIC SORTABLE g TAG';
const range = (count: number) => Array.from({ length: count }, (_, i) => i);
const keyOf = (i: number) => `row:${String(i).padStart(5, '0')}`;

function figure({ server }: RespdNode, name: string): number {
  return infoNumber(server.call('INFO', 'everything') as string, name);
}

type Page = [[total: number, ...rows: string[][]], id: number] | { error: string };

/** Helpers for a cluster that has the index `rows`. */
function toolsFor(masters: readonly RespdNode[]) {
  const send = async (node: RespdNode, request: string) => {
    const client = await opened.client(node);
    const reply = plain(await client.send(...request.split(' ')));
    client.close();
    return reply;
  };
  const sum = (name: string, nodes = masters) =>
    nodes.reduce((total, node) => total + figure(node, name), 0);
  /** Opens a cursor on the first master. */
  const open = async (request = EXPORT) => {
    const cursor = { id: 0, numbers: [] as number[], error: '' };
    const take = (page: Page) => {
      if ('error' in page) Object.assign(cursor, { id: 0, error: page.error });
      else {
        cursor.numbers.push(...(page[0].slice(1) as string[][]).map(([, n]) => Number(n)));
        cursor.id = page[1];
      }
    };
    take((await send(masters[0], request)) as Page);
    const read = async (node = masters[0]) =>
      take((await send(node, `FT.CURSOR READ rows ${cursor.id}`)) as Page);
    const finish = async () => {
      while (cursor.id !== 0) await read();
      return cursor.error || cursor.numbers;
    };
    return Object.assign(cursor, { read, finish });
  };
  const internal = (nodes = masters) => sum('search_global_total_internal', nodes);
  return { internal, open, send, sum };
}

async function start(options: CreateClusterOptions = {}, key = keyOf) {
  const rig = await startIndexed(opened, { 'search-timeout': 0, ...options });
  const masters = [...rig.masters];
  for (const node of masters) await rig.once(node, CREATE);
  const write = (i: number) =>
    rig.cluster.masterOf(key(i)).server.call('HSET', key(i), 'n', i, 'g', i % 4);
  range(ROWS).forEach(write);
  return { ...rig, ...toolsFor(masters), masters, write };
}

test('the bytes between nodes follow the result, not the number of hits', async () => {
  const { masters, send, sum, write } = await start();
  const reducers = ['SUM 1 @n', 'STDDEV 1 @n', 'TOLIST 1 @g', 'QUANTILE 2 @g 0.5']
    .concat('FIRST_VALUE 3 @n BY @n', 'RANDOM_SAMPLE 2 @n 5', 'COLLECT 6 FIELDS 1 @n LIMIT 0 3')
    .map((reducer) => `REDUCE ${reducer}`);
  const traffic = async () => {
    const bytes: number[] = [];
    for (const request of [
      `FT.AGGREGATE rows * GROUPBY 1 @g ${reducers.join(' ')}`,
      'FT.AGGREGATE rows * SORTBY 2 @n DESC MAX 10 LOAD *',
      'FT.AGGREGATE rows * WITHCOUNT LOAD * LIMIT 5 5',
      EXPORT,
    ]) {
      const before = sum('total_net_output_bytes', masters.slice(1));
      expect(await send(masters[0], request)).toBeInstanceOf(Array);
      bytes.push(sum('total_net_output_bytes', masters.slice(1)) - before);
    }
    return bytes;
  };
  const few = await traffic();
  for (let i = ROWS; i < 10 * ROWS; i++) write(i);
  for (const [i, bytes] of (await traffic()).entries()) expect(bytes / few[i]).toBeCloseTo(1, 0);
  expect(Math.min(...few)).toBeGreaterThan(200);
});

test('RANDOM_SAMPLE weighs each shard by its rows', async () => {
  // One shard has nine tenths of the rows.
  const { masters, send } = await start({}, (i) => `row:{${i < 540 ? 'a' : 'b'}}${i}`);
  const sample = 'FT.AGGREGATE rows * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 50';
  let rare = 0;
  for (let i = 0; i < 20; i++) {
    const [, [, drawn]] = (await send(masters[0], sample)) as [number, [string, string[]]];
    expect(new Set(drawn).size).toBe(50);
    rare += drawn.filter((n) => Number(n) >= 540).length;
  }
  // The mean is 100, with a standard deviation of 9.
  expect(rare).toBeGreaterThan(40);
  expect(rare).toBeLessThan(160);
});

describe("the shards' cursors", () => {
  test('are released at the end, by DEL on any node, and by an error', async () => {
    const { internal, masters, open, send } = await start();
    const whole = await open();
    expect(internal()).toBe(3);
    expect(await whole.finish()).toEqual(range(ROWS));
    const { id } = await open();
    expect(await send(masters[1], `FT.CURSOR DEL rows ${id}`)).toBe('OK');
    expect(await send(masters[2], `FT.CURSOR READ rows ${id}`)).toEqual({
      error: expect.stringContaining(`Cursor not found, id: ${id}`),
    });
    const failing = await open(`${EXPORT} LIMIT 0 500 APPLY case(@n<100,1,1+'x') AS bad`);
    expect(failing.id).not.toBe(0);
    expect(await failing.finish()).toBeTypeOf('string');
    expect(internal()).toBe(0);
  });

  test('cannot be read or deleted by a client', async () => {
    const { internal, masters, open, send } = await start();
    const cursor = await open();
    for (const node of masters)
      for (const verb of ['READ', 'DEL'])
        expect(await send(node, `FT.CURSOR ${verb} rows 1`)).toHaveProperty('error');
    expect(internal()).toBe(3);
    expect(await cursor.finish()).toEqual(range(ROWS));
  });

  test("last while the client's cursor is in use, and expire after it", async () => {
    // The rows of the second shard are not needed until the first has none left.
    const key = (i: number) => `row:{${i < 500 ? 'a' : 'b'}}${keyOf(i)}`;
    const { cluster, internal, open } = await start({ 'cluster-query-timeout': 100 }, key);
    const cursor = await open(`${EXPORT} MAXIDLE 400`);
    for (let i = 0; i < 8; i++) {
      await cluster.advance(300);
      await cursor.read();
    }
    expect(await cursor.finish()).toEqual(range(ROWS));
    await open(`${EXPORT} MAXIDLE 400`);
    await cluster.advance(1500);
    expect(internal()).toBe(0);
  });

  test('do not pile up when clients abandon cursors, attempts are repeated, or a shard is down', async () => {
    const { cluster, internal, masters, open } = await start({ 'search-index-cursor-limit': 1 });
    await cluster.openSlot(masters[1].server.keys()[0], masters[2]);
    for (let i = 0; i < 12; i++) {
      expect((await open(`${EXPORT} MAXIDLE 50`)).error).toBe('');
      if (i === 0) expect(internal()).toBe(3);
      await cluster.advance(250);
    }
    await cluster.advance(30_000);
    await cluster.kill(masters[2]);
    expect((await open()).error).toContain('CLUSTERDOWN');
    expect(internal(masters.slice(0, 2))).toBe(0);
  });
});

test('nodes forward many reads to each other at once', async () => {
  const { masters, send } = await start();
  const ids: number[] = [];
  for (let i = 0; i < 80; i++)
    ids.push(((await send(masters[i % 2], EXPORT)) as [unknown, number])[1]);
  expect(new Set(ids).size).toBe(ids.length);
  const clients = await Promise.all(ids.map((_, i) => opened.client(masters[1 - (i % 2)])));
  const pages = await Promise.all(
    clients.map((client, i) => client.send('FT.CURSOR', 'READ', 'rows', ids[i], 'COUNT', 90)),
  );
  for (const page of pages) expect((plain(page) as unknown[][])[0]).toHaveLength(91);
});

test('a read in a transaction fails, and leaves the cursor intact', async () => {
  const { connect, masters, open } = await start();
  const cursor = await open();
  const client = await connect(masters[0]);
  await client.send('MULTI');
  await client.send('FT.CURSOR', 'READ', 'rows', cursor.id);
  expect(plain(await client.send('EXEC'))).toEqual([
    { error: expect.stringContaining('Cannot block') },
  ]);
  expect(await cursor.finish()).toEqual(range(ROWS));
});

describe('an open cursor has each key once, or fails', () => {
  async function startTwins() {
    const twins = await Twins.start(opened, { replicas: 1 });
    await twins.define(...CREATE.split(' '));
    for (const i of range(ROWS)) twins.write('HSET', keyOf(i), 'n', i);
    await twins.cluster.settled();
    const masters = [...twins.cluster.masters];
    return { twins, masters, ...toolsFor(masters) };
  }

  test('when keys migrate', async () => {
    const { internal, masters, open, twins } = await startTwins();
    const last = keyOf(ROWS - 1);
    const home = twins.cluster.masterOf(last);
    const other = masters.find((node) => node !== home)!;
    const migrated = 'keys have left the shard in a slot migration';
    let cursor = await open();
    await twins.reshardByKey(
      [keyOf(0)],
      masters.find((node) => node !== twins.cluster.masterOf(keyOf(0)))!,
    );
    expect(await cursor.finish()).toEqual(range(ROWS));
    cursor = await open();
    await twins.reshardByKey([last], other);
    await twins.reshardByKey([last], home);
    expect(await cursor.finish()).toContain(migrated);
    cursor = await open();
    await twins.reshardAtomically(masters[2], 12_000, 16_000, masters[1]);
    expect(await cursor.finish()).toContain(migrated);
    cursor = await open();
    twins.write('DEL', last);
    expect(await cursor.finish()).toEqual(range(ROWS - 1));
    expect(internal()).toBe(0);
  });

  test('when a shard fails over', async () => {
    const { masters, open, twins } = await startTwins();
    const { cluster } = twins;
    let cursor = await open();
    await cluster.failover(masters[1]);
    expect(await cursor.finish()).toEqual(range(ROWS));
    cursor = await open();
    const name = shardName(masters[2]);
    await cluster.kill(masters[2]);
    await cluster.failover(masters[2]);
    expect(await cursor.finish()).toContain(name);
  });

  test('when a shard restarts', async () => {
    const { cluster, masters, once, open } = await start();
    const cursor = await open();
    await cluster.kill(masters[2]);
    await cluster.restart(masters[2]);
    await cluster.settled();
    await once(masters[2], CREATE);
    expect(await cursor.finish()).toContain('The cursor cannot continue');
  });

  test('or, with cluster-query-partial-results, warns', async () => {
    const { cluster, connect, masters, open } = await start({
      'cluster-query-partial-results': true,
    });
    const { id } = await open();
    const name = shardName(masters[2]);
    await cluster.kill(masters[2]);
    const client = await connect(masters[1]);
    await client.send('HELLO', 3);
    const reply = await client.send('FT.CURSOR', 'READ', 'rows', id, 'COUNT', ROWS);
    const [page, next] = plain(reply) as [Map<string, unknown>, number];
    expect(page.get('warning')).toEqual([expect.stringContaining(`is partial. ${name}`)]);
    expect(page.get('total_results')).toBeGreaterThan(ROWS / 2);
    expect(next).toBe(0);
  });
});
