/**
 * Replacing a running Redis 8.8 or Valkey 9.1 with respd, and going back: by replication, as a pair and
 * in a cluster, by files, and by MIGRATE. The master runs a seeded workload of all write commands of
 * the real server, and the contents are compared by reading them back.
 *
 * Redis and Valkey do not replicate everything, such as the delivery count of a pending entry that is
 * read again. While one of them is the master, respd is therefore compared with a real replica.
 */
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { takeOver } from '../../cluster/interchange/node-process.js';
import { type Facts, textOf } from '../../matrix/read-back.js';
import { Samples } from '../../matrix/workload.js';
import { infoField } from '../../support/info.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { lacksSuccessors, SUCCESSORS, type Successor } from '../../support/redis-8-valkey.js';
import { type Kind, TcpProcess } from '../../support/tcp-process.js';
import {
  contentsOf,
  expectContents,
  runWorkload,
  supportedCases,
  unusedWriteCommands,
} from './peer-workload.js';

const opened = new Opened();
const SETTINGS = ['save ""', 'repl-diskless-sync-delay 0', 'repl-backlog-size 200mb'];

/** Write commands that only work on whole slots. They are not part of the workload. */
const NOT_IN_WORKLOAD: Record<Successor, string[]> = {
  REDIS_8_SERVER: ['trimslots'],
  VALKEY_SERVER: ['cluster|flushslot'],
};

let samples: Samples;
beforeAll(async () => {
  samples = await Samples.make();
});
afterAll(() => samples.close());

function start(kind: Kind, ...lines: string[]): Promise<TcpProcess> {
  return TcpProcess.start(opened, kind, [...SETTINGS, ...lines]);
}

async function info(server: TcpProcess, name: string): Promise<string | undefined> {
  return infoField(await server.text('INFO all'), name);
}

async function catchUp(replica: TcpProcess, master: TcpProcess): Promise<void> {
  await replica.until('INFO replication', 'master_link_status:up');
  const offset = Number(await info(master, 'master_repl_offset'));
  await expect
    .poll(async () => Number(await info(replica, 'slave_repl_offset')))
    .toBeGreaterThanOrEqual(offset);
}

/** Waits until the replica has all of the master's writes, and compares it. @returns the contents */
async function expectInSync(
  replica: TcpProcess,
  master: TcpProcess,
  reference = master,
): Promise<Facts> {
  await replica.until('INFO replication', 'master_link_status:up');
  // Reading deletes the keys and fields whose short TTLs have run out.
  await contentsOf(master);
  if (reference !== master) await catchUp(reference, master);
  await catchUp(replica, master);
  const contents = await contentsOf(reference);
  await expectContents(replica, contents);
  expect(replica.process.output.match(/.*CRITICAL.*/g)).toBeNull();
  return contents;
}

async function failOver(master: TcpProcess, replica: TcpProcess): Promise<void> {
  expect(await master.text(`FAILOVER TO 127.0.0.1 ${replica.port}`)).toBe('+OK');
  await replica.until('INFO replication', 'role:master');
  await master.until('INFO replication', 'master_failover_state:no-failover');
}

/** Starts a server on a copy of one of `from`'s files. */
async function startOn(kind: Kind, from: TcpProcess, file: string): Promise<TcpProcess> {
  const server = await start(kind, `appendonly ${file === 'dump.rdb' ? 'no' : 'yes'}`);
  await server.close();
  rmSync(join(server.dir, file), { recursive: true, force: true });
  cpSync(join(from.dir, file), join(server.dir, file), { recursive: true });
  await server.run();
  return server;
}

/** @param replicated what `from` has propagated, which is what its AOF holds */
async function expectFilesLoad(from: TcpProcess, kind: Kind, replicated: Facts): Promise<void> {
  expect(await from.text('SAVE')).toBe('+OK');
  const files = { 'dump.rdb': await contentsOf(from), appendonlydir: replicated };
  for (const [file, contents] of Object.entries(files)) {
    const server = await startOn(kind, from, file);
    await expectContents(server, contents);
    expect(server.process.output.match(/.*CRITICAL.*/g)).toBeNull();
    await server.close();
  }
}

it('the compatibility table says "Tested" for these servers and Redis 7 only', () => {
  const page = readFileSync(new URL('../../../docs/compatibility.md', import.meta.url), 'utf8');
  const [header, , ...rows] = /^\| Other server[\s\S]*?\n\n/m.exec(page)![0].trim().split('\n');
  const testedIn = (column: string) => {
    const at = header.split(' | ').findIndex((title) => title.startsWith(column));
    const tested = rows.filter((row) => row.split(' | ')[at].startsWith('Tested'));
    return tested.map((row) => row.slice(2).split(' | ')[0]);
  };
  // Redis 7.2 is a peer of ../generated.
  for (const column of ['It reads', 'respd as its replica', 'respd as its master'])
    expect(testedIn(column)).toEqual(['Redis 7.0', 'Redis 7.2', 'Redis 8.8', 'Valkey 9.1']);
  expect(testedIn('Same cluster')).toEqual(['Redis 7.0', 'Redis 8.8', 'Valkey 9.1']);
  expect(testedIn('Same Sentinel set')).toEqual(['Redis 7.0']);
});

describe.skipIf(lacksSuccessors()).each(SUCCESSORS)('respd and %s', (peer) => {
  const isValkey = peer === 'VALKEY_SERVER';

  it('hand over in both directions as a pair, and load each other’s files', async () => {
    const theirs = await start(peer, 'appendonly yes', 'auto-aof-rewrite-percentage 0');
    const cases = await supportedCases(theirs.client, samples, true);
    await theirs.text('CONFIG RESETSTAT');
    await runWorkload(theirs, cases, samples, 1);
    expect(await unusedWriteCommands(theirs)).toEqual(NOT_IN_WORKLOAD[peer]);

    const ours = await start('respd', 'appendonly yes', `replicaof 127.0.0.1 ${theirs.port}`);
    if (isValkey) await ours.text('CONFIG SET rdb-version 80');
    await expectInSync(ours, theirs);
    const twin = await start(peer, `replicaof 127.0.0.1 ${theirs.port}`);
    await catchUp(twin, theirs);
    await runWorkload(theirs, cases, samples, 2);
    await expectFilesLoad(theirs, 'respd', await expectInSync(ours, theirs, twin));

    await failOver(theirs, ours);
    await runWorkload(ours, cases, samples, 3);
    const contents = await expectInSync(theirs, ours);
    await ours.until('INFO persistence', 'aof_rewrite_in_progress:0');
    await expectFilesLoad(ours, peer, contents);

    await failOver(ours, theirs);
    await runWorkload(theirs, cases, samples, 4);
    await expectInSync(ours, theirs, twin);
    expect(await info(ours, 'replica_divergences')).toBe('0');
    expect(await info(ours, 'sync_full')).toBe('0');
    expect(await info(theirs, 'sync_full')).toBe('2');
  });

  it('exchange all data by full sync and by MIGRATE, without any setting', async () => {
    const theirs = await start(peer);
    const cases = await supportedCases(theirs.client, samples, false);
    const ours = await start('respd');
    await runWorkload(ours, cases, samples, 5);
    for (const diskless of ['yes', 'no']) {
      await ours.text(`CONFIG SET repl-diskless-sync ${diskless}`);
      const replica = await start(peer, `replicaof 127.0.0.1 ${ours.port}`);
      await expectInSync(replica, ours);
      await replica.close();
    }

    // The replica must also apply the RESTORE commands with which the keys come back.
    const replica = await start(peer, `replicaof 127.0.0.1 ${ours.port}`);
    const contents = await expectInSync(replica, ours);
    const functions = await ours.client.send('FUNCTION', 'DUMP');
    await theirs.client.send('FUNCTION', 'RESTORE', functions.bytes);
    const keys = (await ours.client.send('KEYS', '*')).items.map(textOf);
    // MIGRATE sends relative TTLs, so expiry times shift.
    const expiries = [...contents]
      .filter(([query, reply]) => query.includes(' PEXPIRETIME ') && reply !== ':-1')
      .map(([query, reply]) => ['PEXPIREAT', query.split(' ')[2], reply.slice(1), 'XX']);
    for (const [from, to] of [
      [ours, theirs],
      [theirs, ours],
    ]) {
      const request = ['MIGRATE', '127.0.0.1', to.port, '', 0, 60_000, 'KEYS', ...keys];
      expect(textOf(await from.client.send(...request))).toBe('OK');
      await to.client.pipeline(expiries);
      await expectContents(to, contents);
    }
    await expectInSync(replica, ours);
  });

  it('hand over in both directions in a cluster', async () => {
    const startNode = async (kind: Kind) => {
      const bus = await freePort();
      const lines = ['cluster-enabled yes', `cluster-port ${bus}`, 'cluster-node-timeout 5000'];
      if (isValkey) lines.push('cluster-databases 16');
      return Object.assign(await start(kind, ...lines), { bus });
    };
    const theirs = await startNode(peer);
    const ours = await startNode('respd');
    const twin = await startNode(peer);
    const id = await theirs.text('CLUSTER MYID');
    await theirs.text('CLUSTER ADDSLOTSRANGE 0 16383');
    await theirs.until('CLUSTER INFO', 'cluster_state:ok');
    const cases = await supportedCases(theirs.client, samples, isValkey);
    expect(cases.length).toBeGreaterThan(100);
    for (const node of [ours, twin]) {
      await node.text(`CLUSTER MEET 127.0.0.1 ${theirs.port} ${theirs.bus}`);
      await node.until(`CLUSTER REPLICATE ${id}`, 'OK');
      await catchUp(node, theirs);
    }
    for (const node of [ours, theirs, twin]) {
      // A Redis replica that does not know the promoted node yet keeps following the old master.
      await node.until('CLUSTER NODES', new RegExp(`(slave ${id} [^\\n]* connected[\\s\\S]*){2}`));
      await node.text('READONLY');
    }

    for (const [seed, master, replica] of [
      [6, theirs, ours],
      [7, ours, theirs],
      [8, theirs, ours],
    ] as const) {
      if (seed > 6) await takeOver(master);
      await master.until('CLUSTER INFO', 'cluster_state:ok');
      // Redis 8.8 stays with the old master if it hears of the demotion before the promotion, even
      // in a cluster of Redis nodes alone. It does give the slots to the new master.
      const masterId = await master.text('CLUSTER MYID');
      await twin.until('CLUSTER NODES', new RegExp(`${masterId} \\S+ master .* 0-16383`));
      if (!isValkey && Number(await info(twin, 'master_port')) !== master.port)
        await twin.text(`CLUSTER REPLICATE ${masterId}`);
      for (const node of [replica, twin]) {
        await node.until(
          'INFO replication',
          new RegExp(`port:${master.port}\\s+master_link_status:up`),
        );
      }
      await runWorkload(master, cases, samples, seed);
      await expectInSync(replica, master, master === theirs ? twin : master);
    }
    expect(await info(ours, 'replica_divergences')).toBe('0');
  });
});
