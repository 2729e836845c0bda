/** Search definitions on masters that were down, have restarted, join later, or were set up one by one. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { run } from '../../support/resp-client.js';
import { Nodes, type TestNode } from '../nodes.js';
import { ALL, COUNT, DOCUMENTS, definitionsOf, shardName, startIndexed, untilAll } from './rig.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const CREATE = 'FT.CREATE idx SCHEMA t TEXT';
const EXTRAS = ['FT.ALIASADD a idx', 'FT.SYNUPDATE idx g word term', 'FT.DICTADD words one two'];

describe('a master that was down', () => {
  test('gets aliases, synonyms and dictionaries without rebuilding the index', async () => {
    const { cluster, masters, once } = await startIndexed(opened);
    const [first, second, last] = masters;
    await cluster.cut([last]);
    await cluster.advance(5000);
    for (const request of EXTRAS) expect(await once(second, request)).toMatch(/^(\+OK|:2)$/);
    expect(await once(last, 'FT.DROPINDEX idx')).toContain(
      'A change needs at least half of the masters',
    );
    await run(
      await opened.client(last),
      'CONFIG SET cluster-query-scope node',
      ...Array(50).fill(COUNT),
      'CONFIG SET cluster-query-scope cluster',
    );
    await cluster.heal();
    await cluster.settled();
    expect(await once(first, 'FT.SEARCH a term LIMIT 0 0')).toBe(ALL);
    await untilAll(masters, definitionsOf(first.server));
    // A new index would count its uses from zero.
    const info = definitionsOf(last.server, ['number_of_uses']);
    expect(info.indexes[0].info[0]).toBeGreaterThan(50);
  });

  test.each([
    [['FT.ALTER idx SCHEMA ADD n NUMERIC', ...EXTRAS]],
    [['FT.DROPINDEX idx']],
    [
      [
        'FT.DROPINDEX idx',
        'FT.CREATE idx ON JSON SCHEMA $.v AS v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2',
      ],
    ],
  ])('catches up with %j', async (requests) => {
    const { cluster, masters, once } = await startIndexed(opened);
    await cluster.kill(masters[2]);
    for (const request of requests) expect(await once(masters[0], request)).toMatch(/^(\+OK|:2)$/);
    const expected = definitionsOf(masters[0].server);
    await cluster.restart(masters[2]);
    await cluster.settled();
    await untilAll(masters, expected);
  });

  test('makes a synchronous DD fail before anything is deleted', async () => {
    const { cluster, masters, once } = await startIndexed(opened);
    await cluster.kill(masters[2]);
    expect(() => masters[0].server.call('FT.DROPINDEX', 'idx', 'DD')).toThrow('CLUSTERDOWN');
    expect(await once(masters[1], 'FT.DROPINDEX idx DD')).toContain('-CLUSTERDOWN');
    await cluster.restart(masters[2]);
    await cluster.settled();
    expect(await once(masters[1], COUNT)).toBe(ALL);
    expect(masters[0].server.call('FT.DROPINDEX', 'idx', 'DD')).toBe('OK');
    expect(masters.flatMap(({ server }) => server.keys())).toEqual([]);
  });

  test('makes DD fail before anything is deleted', async () => {
    const { cluster, masters, once } = await startIndexed(opened, {
      'cluster-query-partial-results': true,
    });
    const name = shardName(masters[2]);
    await cluster.kill(masters[2]);
    expect(await once(masters[0], 'FT.DROPINDEX idx DD')).toContain(`-CLUSTERDOWN ${name}`);
    await cluster.restart(masters[2]);
    await cluster.settled();
    expect(await once(masters[1], COUNT)).toBe(`[:${DOCUMENTS}]`);
  });
});

test('a promoted replica knows of a drop that the only other master has missed', async () => {
  const { cluster, masters, once } = await startIndexed(opened, { masters: 2, replicas: 1 });
  const [first, second] = masters;
  await cluster.failover(first);
  expect(await once(first, COUNT)).toBe(ALL);
  const [promoted] = cluster.masters;
  await cluster.kill(second);
  await once(promoted, 'FT.DROPINDEX idx');
  await cluster.advance(200);
  await cluster.kill(promoted);
  first.server.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
  await cluster.restart(second);
  await cluster.advance(3000);
  await untilAll([first, second], { indexes: [], words: [] });
});

describe('after a restart from files', () => {
  async function startWithFiles() {
    const dirs = [opened.folder(), opened.folder(), opened.folder()];
    let count = 0;
    const masters = await nodes.masters(3, () => ({ dir: dirs[count++], save: '' }));
    const restart = (i: number) =>
      nodes.start({
        dir: dirs[i],
        save: '',
        port: masters[i].server.port,
        'cluster-port': masters[i].busPort,
      });
    await run(masters[0].client, CREATE, ...EXTRAS);
    for (const node of masters) await node.ask('SAVE');
    return { dirs, masters, restart };
  }

  test('a dropped index comes back neither from a master that missed the drop, nor from one with older files', async () => {
    const { dirs, masters, restart } = await startWithFiles();
    await nodes.stop(masters[2]);
    expect(await masters[0].ask('FT.DROPINDEX idx')).toBe('+OK');
    expect(readFileSync(join(dirs[1], 'nodes.conf'), 'latin1')).toMatch(
      /^vars definition \S+, created/m,
    );
    await masters[0].ask('SAVE');
    for (const node of masters.slice(0, 2)) await nodes.stop(node);
    const restarted = [await restart(2), await restart(1), await restart(0)];
    await nodes.untilUp();
    await untilAll(restarted, { indexes: [], words: ['one', 'two'] });
  });

  test('a dropped index is back once all masters have loaded a backup that has it', async () => {
    const { masters, restart } = await startWithFiles();
    const expected = definitionsOf(masters[0].server);
    expect(await masters[0].ask('FT.DROPINDEX idx DD')).toBe('+OK');
    for (const node of masters) await nodes.stop(node);
    const restarted = [await restart(0), await restart(1), await restart(2)];
    await nodes.untilUp();
    expect(await restarted[0].ask('FT.DICTADD words two')).toBe(':0');
    await untilAll(restarted, expected);
  });

  test('nodes.conf keeps only the newest tombstones', async () => {
    const { dirs, masters } = await startWithFiles();
    const { server } = masters[0];
    for (let i = 0; i < 1100; i++)
      for (const command of ['FT.DICTADD', 'FT.DICTDEL']) server.call(command, `d${i}`, 'word');
    const count = (dir: string) =>
      readFileSync(join(dir, 'nodes.conf'), 'latin1').match(/^vars definition \S+, created/gm)
        ?.length;
    const advanced = () => {
      for (const node of masters) node.server.advance(200);
      return dirs.map(count);
    };
    await expect.poll(advanced, { interval: 10, timeout: 20_000 }).toEqual([1000, 1000, 1000]);
  });

  test('a master without its data gets the definitions again', async () => {
    const { dirs, masters, restart } = await startWithFiles();
    await nodes.stop(masters[0]);
    rmSync(join(dirs[0], 'dump.rdb'));
    const restarted = await restart(0);
    await nodes.untilUp();
    await untilAll([restarted, masters[1]], definitionsOf(masters[2].server));
  });
});

describe('a master that joins', () => {
  test.each([
    (owner: TestNode) => `CLUSTER SETSLOT 1 IMPORTING ${owner.id}`,
    (_: TestNode, joiner: TestNode) => `CLUSTER SETSLOT 1 NODE ${joiner.id}`,
    () => 'CLUSTER MIGRATION IMPORT 1 5',
    () => 'CLUSTER ADDSLOTS 0',
  ])('has the definitions when it gets slots (%#)', async (request) => {
    const options = { 'cluster-require-full-coverage': false };
    const [owner, joiner] = [await nodes.start(options), await nodes.start(options)];
    await run(owner.client, 'CLUSTER ADDSLOTSRANGE 1 16383', CREATE, ...EXTRAS);
    await joiner.ask(`CLUSTER MEET 127.0.0.1 ${owner.server.port} ${owner.busPort}`);
    await nodes.until(owner, 'CLUSTER NODES', joiner.id);
    await nodes.until(joiner, 'CLUSTER NODES', '1-16383');
    if (request(owner, joiner).includes('MIGRATION')) await nodes.untilUp();
    expect(await joiner.ask(request(owner, joiner))).not.toMatch(/^-/);
    await nodes.until(joiner, 'CLUSTER NODES', /myself.* connected \S/);
    expect(definitionsOf(joiner.server)).toEqual(definitionsOf(owner.server));
  });

  test('gets a large definition where clients need a password', async () => {
    const [owner, joiner] = [await nodes.start(), await nodes.start()];
    const words = Array.from({ length: 5000 }, (_, i) => `word${i}`);
    await run(owner.client, 'CLUSTER ADDSLOTSRANGE 0 16383', `FT.DICTADD words ${words.join(' ')}`);
    for (const node of [owner, joiner]) await node.ask('CONFIG SET requirepass secret');
    await joiner.ask(`CLUSTER MEET 127.0.0.1 ${owner.server.port} ${owner.busPort}`);
    await nodes.until(joiner, 'FT.DICTDUMP words', 'word4999');
    owner.server.call('FT.DICTADD', 'words', 'last');
    await expect.poll(() => definitionsOf(joiner.server).words.length).toBe(5001);
    expect([...owner.log, ...joiner.log].join()).not.toContain('Could not exchange');
  });

  test('does not bring back a TEMPORARY index', async () => {
    const [owner] = await nodes.masters(1);
    const joiner = await nodes.start();
    await joiner.ask(`CLUSTER MEET 127.0.0.1 ${owner.server.port} ${owner.busPort}`);
    await owner.ask('FT.CREATE idx TEMPORARY 2 SCHEMA t TEXT');
    await nodes.until(joiner, 'FT._LIST', 'idx');
    owner.server.advance(3000);
    await untilAll([owner, joiner], { indexes: [], words: [] });
  });

  test('does not drop the indexes by a flush while it has no slots', async () => {
    const [owner] = await nodes.masters(1);
    const joiner = await nodes.start();
    await owner.ask(CREATE);
    await joiner.ask(`CLUSTER MEET 127.0.0.1 ${owner.server.port} ${owner.busPort}`);
    await nodes.until(joiner, 'FT._LIST', 'idx');
    await joiner.ask('FLUSHALL');
    await nodes.until(joiner, 'FT._LIST', 'idx');
    expect(owner.server.call('FT._LIST')).toEqual(['idx']);
  });
});

test('indexes that were created on each master are kept, and a conflict is named', async () => {
  const masters = await nodes.masters(3, () => ({ 'cluster-query-scope': 'node' }));
  const [a, b, c] = masters;
  for (const [i, node] of masters.entries())
    await run(node.client, CREATE, `FT.CREATE odd SCHEMA f${i >> 1} TAG`);
  await a.ask('FT.CREATE single SCHEMA t TEXT');
  expect(b.server.call('FT._LIST')).toEqual(['idx', 'odd']);
  for (const node of masters) await node.ask('CONFIG SET cluster-query-scope cluster');
  for (const node of masters) await nodes.until(node, 'FT._LIST', 'single');
  for (const name of ['idx', 'single']) expect(await c.ask(`FT.SEARCH ${name} *`)).toBe('[:0]');
  const conflict = `Shard ${c.address} (${c.id}) has a conflicting definition of index odd`;
  for (const request of [
    'FT.SEARCH odd *',
    'FT.SEARCH odd *',
    'FT.ALTER odd SCHEMA ADD n NUMERIC',
    'FT.DROPINDEX odd DD',
  ])
    expect(await a.ask(request)).toContain(`-ERR ${conflict}`);
  expect(a.log.filter((line) => line.includes(conflict))).toHaveLength(1);
  expect(JSON.stringify(definitionsOf(c.server))).toContain('"f1"');
  await run(a.client, 'FT.DROPINDEX odd', 'FT.CREATE odd SCHEMA f2 TAG');
  expect(await c.ask('FT.SEARCH odd @f2:{x}')).toBe('[:0]');
});
