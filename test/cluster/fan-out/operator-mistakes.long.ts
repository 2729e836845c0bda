/** What an operator does to one node deletes no keys on the others, and leaks no password. */
import { createHash } from 'node:crypto';
import { once as onceEvent } from 'node:events';
import { cpSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { run } from '../../support/resp-client.js';
import { Nodes, type TestNode } from '../nodes.js';
import { COUNT, DOCUMENTS, definitionsOf, startIndexed, untilAll } from './rig.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const OWN = 'FT.CREATE idx PREFIX 1 smoke: SCHEMA x TAG';
const SERVE = 'CLUSTER ADDSLOTS 0';
const ALL_SLOTS = 'CLUSTER ADDSLOTSRANGE 0 16383';
const NO_SLOTS = 'CLUSTER FLUSHSLOTS';
const keyCount = (all: TestNode[]) => all.flatMap(({ server }) => server.keys()).length;

async function fill(masters: TestNode[]): Promise<TestNode[]> {
  await run(masters[0].client, 'FT.CREATE idx PREFIX 1 doc: SCHEMA t TEXT');
  // Only the owner of a key accepts it.
  for (let i = 0; i < DOCUMENTS; i++)
    for (const node of masters) await node.ask(`HSET doc:${i} t word`);
  return masters;
}

async function join(joiner: TestNode, masters: TestNode[]): Promise<void> {
  for (const { busPort, server } of masters)
    await joiner.ask(`CLUSTER MEET 127.0.0.1 ${server.port} ${busPort}`);
  for (const node of masters) await nodes.until(node, 'CLUSTER NODES', joiner.id);
  await nodes.untilUp();
  await nodes.until(joiner, COUNT, String(DOCUMENTS));
}

test.each([
  [[OWN, 'FT.DROPINDEX idx DD']],
  [[OWN]],
  [[SERVE, OWN, 'FT.DROPINDEX idx DD']],
  [[SERVE, OWN]],
  [[SERVE, 'FT.CREATE all TEMPORARY 5 SCHEMA t TEXT']],
  [[ALL_SLOTS, 'FT.CREATE scratch TEMPORARY 6 SCHEMA x TAG', NO_SLOTS]],
  [[ALL_SLOTS, OWN, NO_SLOTS]],
  [[ALL_SLOTS, OWN, 'FLUSHALL', NO_SLOTS]],
  [[ALL_SLOTS, 'FT.CREATE alias SCHEMA t TEXT', NO_SLOTS]],
  [['FT.CREATE other SCHEMA t TEXT']],
  [['FT.CREATE alias SCHEMA t TEXT']],
  [['FT.CREATE idx TEMPORARY 5 SCHEMA t TEXT']],
  [['FT.CREATE all TEMPORARY 5 SCHEMA t TEXT']],
])('a node that joins after %j changes nothing in the cluster', async (past) => {
  const masters = await fill(await nodes.masters(3));
  await run(masters[0].client, 'FT.ALIASADD alias idx');
  const expected = definitionsOf(masters[0].server);
  const joiner = await nodes.start();
  // Its changes are later than the cluster's.
  joiner.server.advance(60_000);
  await run(joiner.client, ...past);
  await join(joiner, masters);
  await nodes.until(joiner, 'FT._LIST', /^\W*idx\W*$/);
  await untilAll([joiner, ...masters], expected);
  expect(keyCount(masters)).toBe(DOCUMENTS);
});

test.each([1, 3])('two nodes with a common past change nothing among %i masters', async (count) => {
  const masters = await fill(await nodes.masters(count));
  const expected = definitionsOf(masters[0].server);
  const pair = [await nodes.start(), await nodes.start()];
  await pair[0].ask(`CLUSTER MEET 127.0.0.1 ${pair[1].server.port} ${pair[1].busPort}`);
  for (const [i, node] of pair.entries()) await nodes.until(node, 'CLUSTER NODES', pair[1 - i].id);
  await run(pair[0].client, OWN, 'FT.CREATE scratch TEMPORARY 600 SCHEMA x TAG');
  await nodes.until(pair[1], 'FT._LIST', 'scratch');
  await join(pair[0], masters);
  for (const node of pair) await nodes.until(node, 'FT._LIST', /^\W*idx\W*$/);
  await untilAll([...pair, ...masters], expected);
  expect(keyCount(masters)).toBe(DOCUMENTS);
});

test.each([0, 1])('of two new nodes, the one without definitions yields: node %i', async (i) => {
  const pair = [await nodes.start(), await nodes.start()];
  // So that each order of the two cluster IDs occurs.
  const digest = ({ server }) =>
    createHash('sha1').update(server.call('CLUSTER', 'MYSHARDID')).digest('hex');
  pair.sort((a, b) => digest(a).localeCompare(digest(b)));
  const [creator, other] = [pair[i], pair[1 - i]];
  await creator.ask(`CLUSTER MEET 127.0.0.1 ${other.server.port} ${other.busPort}`);
  await run(creator.client, 'FT.CREATE scratch TEMPORARY 600 SCHEMA x TAG');
  await nodes.until(other, 'FT._LIST', 'scratch');
});

test('a TEMPORARY index deletes nothing on a shard that has joined after its creation', async () => {
  const [owner] = await fill(await nodes.masters(1));
  await run(owner.client, 'FT.CREATE all TEMPORARY 20 SCHEMA t TEXT');
  const joiner = await nodes.start();
  await join(joiner, [owner]);
  for (const { client } of [joiner, owner])
    await run(client, `CLUSTER SETSLOT 15495 NODE ${joiner.id}`);
  await run(joiner.client, 'HSET a t word');
  expect(await owner.ask('FT.SEARCH all * LIMIT 0 0')).toBe(`[:${DOCUMENTS + 1}]`);
  for (const node of [owner, joiner]) await nodes.until(node, 'FT._LIST', /^\W*idx\W*$/);
  expect([owner.server.keys(), joiner.server.keys()]).toEqual([[], ['a']]);
  expect(joiner.log.join()).toContain('it was created before this shard joined');
});

test('a late drop does not apply to a newer index of the same name', async () => {
  const { cluster, masters, once } = await startIndexed(opened);
  await cluster.cut([masters[2]]);
  await cluster.advance(5000);
  for (const request of ['FT.DROPINDEX idx', OWN])
    expect(await once(masters[0], request)).toBe('+OK');
  const expected = definitionsOf(masters[0].server);
  await cluster.advance(1000);
  masters[2].server.call('FT.DROPINDEX', 'idx');
  await cluster.heal();
  await cluster.settled();
  await cluster.advance(10_000);
  await untilAll(masters, expected);
});

test('a node that rejoins after CLUSTER RESET takes the altered index', async () => {
  const masters = await fill(await nodes.masters(2));
  const joiner = await nodes.start();
  await join(joiner, masters);
  await run(joiner.client, 'CLUSTER RESET HARD');
  for (const { client } of masters) await run(client, `CLUSTER FORGET ${joiner.id}`);
  await run(masters[0].client, 'FT.ALTER idx SCHEMA ADD n NUMERIC');
  await join({ ...joiner, id: await joiner.text('CLUSTER MYID') }, masters);
  await untilAll([joiner], definitionsOf(masters[0].server));
});

test('a backup that is restored node by node after DD keeps its keys', async () => {
  const dirs = [opened.folder(), opened.folder(), opened.folder()];
  const backups = dirs.map(() => opened.folder());
  let count = 0;
  const masters = await fill(await nodes.masters(3, () => ({ dir: dirs[count++], save: '' })));
  for (const [i, node] of masters.entries()) {
    await run(node.client, 'SAVE', 'CLUSTER SAVECONFIG');
    cpSync(dirs[i], backups[i], { recursive: true });
  }
  await run(masters[0].client, 'FT.DROPINDEX idx DD');
  expect(keyCount(masters)).toBe(0);
  for (const [i, node] of masters.entries()) {
    const ports = { port: node.server.port, 'cluster-port': node.busPort };
    await nodes.stop(node);
    rmSync(dirs[i], { recursive: true });
    cpSync(backups[i], dirs[i], { recursive: true });
    masters[i] = await nodes.start({ dir: dirs[i], save: '', ...ports });
    await nodes.untilUp();
    await nodes.until(masters[i], 'FT._LIST', /^\W*$/);
    expect(masters[i].log.join()).toContain('Keeping the documents of index idx');
  }
  expect(await masters[1].ask('FT.DROPINDEX idx DD')).toMatch(/^-Unknown index/i);
  expect(keyCount(masters)).toBe(DOCUMENTS);
});

test.each(['~* +@all -ft.dropindex', '~other:* +@all'])(
  'FLUSHDB by a user with %s drops no index elsewhere',
  async (rules) => {
    const { connect, masters, once } = await startIndexed(opened);
    await run(
      await connect(masters[0]),
      `ACL SETUSER app on >pw ${rules}`,
      'AUTH app pw',
      'FLUSHDB',
    );
    const left = masters.flatMap(({ server }) => server.keys()).length;
    expect(await once(masters[1], COUNT)).toBe(`[:${left}]`);
  },
);

test("masterauth is not sent to a stranger at a dead node's address", async () => {
  const { cluster, masters, once } = await startIndexed(opened, { requirepass: 'secret' });
  await cluster.kill(masters[2]);
  await cluster.advance(100);
  let received = '';
  const stranger = createServer((socket) =>
    socket.on('data', (bytes) => {
      received += bytes;
      socket.destroy();
    }),
  );
  await onceEvent(stranger.listen(masters[2].port, '127.0.0.1'), 'listening');
  opened.keep({ close: () => void stranger.close() });
  expect(await once(masters[0], COUNT)).toContain('-CLUSTERDOWN');
  expect(received).toContain('LOGIN');
  expect(received).not.toContain('secret');
});
