/** The commands that change search definitions, in a cluster whose masters all run. */
import { describe, expect, test } from 'vitest';
import { createCluster, type RespdNode } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { ask, run } from '../../support/resp-client.js';
import { ALL, COUNT, definitionsOf, shardName, startIndexed, untilAll } from './rig.js';

const opened = new Opened();
const CREATE = 'FT.CREATE new PREFIX 1 doc: SCHEMA t TEXT';
const SETUP = [
  CREATE,
  'FT.ALTER new SCHEMA ADD n NUMERIC',
  'FT.ALIASADD a new',
  'FT.SYNUPDATE new g word term',
];
const listOf = ({ server }: RespdNode) => server.call('FT._LIST');
const keysOf = (nodes: readonly RespdNode[]) => nodes.flatMap(({ server }) => server.keys());

test('each command reaches all masters before its reply, and their replicas', async () => {
  const { cluster, masters, once } = await startIndexed(opened, { replicas: 1 });
  const single = await opened.server();
  const client = await opened.client(single);
  await run(client, 'FT.CREATE idx PREFIX 1 doc: SCHEMA t TEXT');
  const requests = [
    ...SETUP,
    'FT.ALIASUPDATE a idx',
    'FT.DICTADD words one two three',
    'FT.DICTDEL words two four',
    '_FT._CREATEIFNX other SCHEMA t TAG',
    'FT._CREATEIFNX other SCHEMA u TAG',
    'FT.CREATE other SCHEMA u TAG',
    'FT._ALTERIFNX other SCHEMA ADD t TAG v TEXT',
    'FT._ALIASADDIFNX b other',
    '_FT.SYNUPDATE other g x y',
    'FT.ALIASDEL a',
    'FT._ALIASDELIFX a',
    'FT.ALIASADD c missing',
    'FT.DROP b KEEPDOCS',
    'FT._DROPINDEXIFX new',
    'FT.CREATE bad SCHEMA t',
  ];
  for (const [i, request] of requests.entries()) {
    expect(await once(masters[i % 3], request), request).toBe(await ask(client, request));
    for (const { server } of masters)
      expect(definitionsOf(server), request).toEqual(definitionsOf(single));
  }
  await untilAll(cluster.nodes, definitionsOf(single));
});

test('a replica that lags behind waits for the index instead of denying it', async () => {
  const { cluster, masters, once } = await startIndexed(opened, { replicas: 1 });
  const [replica] = cluster.replicasOf(masters[1]);
  replica.server.call('CLIENT', 'PAUSE', 100_000, 'WRITE');
  expect(await once(masters[0], CREATE)).toBe('+OK');
  const reply = once(replica, COUNT.replace('idx', 'new'));
  await expect.poll(() => replica.server.call('INFO', 'clients')).toMatch(/blocked_clients:[12]/);
  replica.server.call('CLIENT', 'UNPAUSE');
  expect(await reply).toBe(ALL);
  expect(await once(replica, 'FT.SEARCH missing *')).toBe('-No such index missing');
});

test.each(['FT.DROPINDEX idx DD', 'FT.DROP idx'])('%s deletes on every shard', async (request) => {
  const { cluster, masters, once } = await startIndexed(opened, { replicas: 1 });
  const move = await cluster.openSlot('doc:1');
  await move.move('doc:1');
  expect(await once(masters[1], request)).toBe('+OK');
  expect(keysOf(masters)).toEqual([]);
  await expect.poll(() => keysOf(cluster.nodes)).toEqual([]);
});

test('changes that arrive at different masters at once are all applied, in one order', async () => {
  const { masters, once } = await startIndexed(opened);
  const atOnce = (request: (i: number) => string) =>
    Promise.all(masters.map((node, i) => once(node, request(i))));
  expect((await atOnce((i) => `FT.CREATE new SCHEMA f${i} TEXT`)).sort()).toEqual([
    '+OK',
    '-Index already exists',
    '-Index already exists',
  ]);
  expect(await atOnce((i) => `FT.DICTADD words w${i}`)).toEqual([':1', ':1', ':1']);
  expect(await atOnce((i) => `FT.ALTER idx SCHEMA ADD f${i} TAG`)).toEqual(['+OK', '+OK', '+OK']);
  expect(await atOnce(() => 'FT.CREATE same SCHEMA t TEXT')).toEqual(['+OK', '+OK', '+OK']);
  expect(await once(masters[0], 'FT.SEARCH idx @f0:{x}|@f1:{x}|@f2:{x}')).toBe('[:0]');
  for (const { server } of masters) {
    expect(server.call('FT.DICTDUMP', 'words')).toEqual(['w0', 'w1', 'w2']);
    expect(definitionsOf(server)).toEqual(definitionsOf(masters[0].server));
  }
});

describe('programs that address each master in turn', () => {
  test('each command succeeds once on each master', async () => {
    const { masters, once } = await startIndexed(opened);
    for (const script of [SETUP, ['FT.ALIASDEL a', 'FT.DROPINDEX new'], SETUP])
      for (const node of masters)
        for (const request of script) expect(await once(node, request), request).toBe('+OK');
    for (const node of masters) expect(await once(node, CREATE)).toBe('-Index already exists');
  });

  test('a command is no repeat if its schema differs, or its effect has been undone', async () => {
    const { masters, once } = await startIndexed(opened);
    const [first, second] = masters;
    await once(first, CREATE);
    expect(await once(second, `${CREATE} SORTABLE`)).toBe('-Index already exists');
    for (const request of [
      'FT.DROPINDEX new',
      `${CREATE} NOSTEM`,
      'FT.ALIASADD a new',
      'FT.ALIASUPDATE a idx',
    ])
      await once(first, request);
    expect(await once(second, CREATE)).toBe('-Index already exists');
    expect(await once(second, 'FT.ALIASADD a new')).toBe('-Alias already exists');
  });

  test('flushing and creating again works every time', async () => {
    const { cluster, masters, once } = await startIndexed(opened);
    for (let i = 0; i < 12; i++) {
      if (i % 3 === 0) cluster.flush();
      else for (const node of masters) await once(node, i % 3 === 1 ? 'FLUSHALL' : 'FLUSHDB');
      const create = `FT.CREATE new SCHEMA f${i >> 2} TEXT`;
      for (const node of i % 2 ? masters : [masters[i % 3]])
        expect(await once(node, create)).toBe('+OK');
      for (const node of masters) expect(listOf(node)).toEqual(['new']);
    }
  });

  test('a flush of one master drops the indexes everywhere, and only its own keys', async () => {
    const { masters, once } = await startIndexed(opened);
    const kept = keysOf(masters.slice(1));
    await once(masters[0], 'FLUSHALL');
    await expect.poll(() => masters.flatMap(listOf)).toEqual([]);
    expect(keysOf(masters)).toEqual(kept);
  });
});

describe('the library', () => {
  test('a synchronous call applies at once, and spreads in the background', async () => {
    const { cluster, masters, once } = await startIndexed(opened);
    const [first, second, third] = masters;
    for (const request of SETUP) first.server.call(...(request.split(' ') as [string]));
    await untilAll(masters, definitionsOf(first.server));
    expect(second.server.call(...(CREATE.split(' ') as [string]))).toBe('OK');
    second.server.call('FT.DROPINDEX', 'new', 'DD');
    await expect.poll(() => keysOf(masters)).toEqual([]);
    cluster.flush();
    third.server.call('FT.CREATE', 'idx', 'SCHEMA', 'other', 'TAG');
    expect(await once(first, 'FT.SEARCH idx @other:{x}')).toBe('[:0]');
  });

  test('a cluster without definitions opens no connections for them', async () => {
    const cluster = opened.keep(await createCluster({ clock: 'manual', replicas: 0 }));
    await cluster.advance(10_000);
    cluster.flush();
    for (const { server } of cluster.nodes)
      expect(server.call('INFO', 'commandstats')).not.toContain('cluster|peer');
  });
});

describe('a refusal changes nothing', () => {
  test.each([
    ['ACL SETUSER app -ft.create', 'NOPERM'],
    ['ACL SETUSER app resetkeys ~other:*', 'NOPERM'],
    ['ACL DELUSER app', 'NOPERM'],
    ['CONFIG SET maxmemory 1', 'OOM'],
    ['CONFIG SET cluster-query-scope node', 'ERR'],
  ])('%s on one shard', async (obstacle, code) => {
    const { connect, masters, once } = await startIndexed(opened);
    for (const node of masters) await once(node, 'ACL SETUSER app on >pw ~* +@all');
    await once(masters[2], obstacle);
    const client = await connect(masters[0]);
    await run(client, 'AUTH app pw');
    expect(await ask(client, CREATE)).toContain(`-${code} ${shardName(masters[2])}`);
    for (const node of masters) expect(listOf(node)).toEqual(['idx']);
  });

  test('in a transaction or script', async () => {
    const { connect, masters } = await startIndexed(opened);
    const client = await connect(masters[0]);
    await run(client, 'MULTI', CREATE);
    expect(await ask(client, 'EXEC')).toContain('Cannot perform `FT.CREATE`: Cannot block');
    expect(await client.send('EVAL', 'return redis.call("FT.DROPINDEX", "idx")', 0)).toMatchObject({
      text: expect.stringContaining('Cannot block'),
    });
    expect(listOf(masters[0])).toEqual(['idx']);
  });
});

test('a master whose writes are paused applies a change afterwards', async () => {
  const { masters, once } = await startIndexed(opened);
  const [first, second, paused] = masters;
  paused.server.call('CLIENT', 'PAUSE', 100_000, 'WRITE');
  first.server.call('FT.DROPINDEX', 'idx');
  first.server.call(...(CREATE.split(' ') as [string]));
  await expect.poll(() => listOf(second)).toEqual(['new']);
  expect(await once(first, 'FT.SEARCH new *')).toBe(
    `-ERR ${shardName(paused)} has a different definition of index new`,
  );
  expect(listOf(paused)).toEqual(['idx']);
  paused.server.call('CLIENT', 'UNPAUSE');
  await expect.poll(() => listOf(paused)).toEqual(['new']);
});

test('a TEMPORARY index expires only when no shard has used it', async () => {
  const { cluster, masters, once } = await startIndexed(opened);
  await once(masters[0], CREATE.replace('SCHEMA', 'TEMPORARY 2 SCHEMA'));
  const keys = keysOf(masters);
  for (let i = 0; i < 6; i++) {
    await once(cluster.masterOf('doc:1'), `HSET doc:1 t ${i}`);
    await cluster.advance(1000);
  }
  expect(keysOf(masters)).toEqual(keys);
  await cluster.advance(3000);
  await expect
    .poll(() => [keysOf(masters), masters.flatMap(listOf)])
    .toEqual([[], ['idx', 'idx', 'idx']]);
});
