/** Role changes with REPLICAOF and REPLICAOF NO ONE. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Keyspace } from '../../src/keyspace/keyspace.js';
import { nodeFiles } from '../../src/server/config/node-files.js';
import { configRewriter } from '../../src/server/config/rewrite.js';
import { FakeMaster } from '../support/fake-master.js';
import { writeRdb } from '../support/rdb-file.js';
import { until } from '../support/wait.js';
import { type RigClient, WaitingRig } from '../support/waiting-rig.js';

const ID = 'a'.repeat(40);
const DATA = writeRdb(new Keyspace({ databases: 16, random: () => 0.5 }));

let dir: string;
let master: FakeMaster;
let rig: WaitingRig;
let client: RigClient;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'respd-roles-'));
  master = new FakeMaster();
  rig = new WaitingRig({ dir, save: [], 'repl-backlog-ttl': 10 }, { dial: master.dial });
  rig.server.begin();
  client = rig.connect();
});

afterEach(async () => {
  await rig.close();
  rmSync(dir, { recursive: true, force: true });
});

async function sync(): Promise<void> {
  await master.shakeHands();
  await master.say(`+FULLRESYNC ${ID} 100\r\n$${DATA.length}\r\n`, DATA);
  await until(() => rig.server.replication.master?.state === 'connected');
}

test('REPLICAOF NO ONE keeps the backlog and the old replication ID, so that other replicas can resync partially', async () => {
  await rig.ask(client, 'REPLICAOF master 6379');
  await sync();
  // Longer than repl-backlog-ttl.
  await rig.advance(20_000);
  await rig.ask(client, 'REPLICAOF NO ONE');
  await rig.advance(3000);
  expect(rig.info('replication', 'role')).toBe('master');
  expect(rig.info('replication', 'master_replid2')).toBe(ID);
  expect(rig.info('replication', 'second_repl_offset')).toBe('101');
  expect(rig.info('replication', 'repl_backlog_active')).toBe('1');
});

test("Sentinel's transaction of SLAVEOF, CONFIG REWRITE and CLIENT KILL succeeds", async () => {
  const file = join(dir, 'redis.conf');
  writeFileSync(file, '');
  const { config } = rig.server;
  config.rewriter = configRewriter(file, config, nodeFiles());
  const other = rig.connect();
  await rig.ask(other, 'PING');
  const answers = await rig.ask(
    client,
    'MULTI',
    'SLAVEOF master 6379',
    'CONFIG REWRITE',
    'CLIENT KILL TYPE normal',
    'EXEC',
  );
  expect(answers).toBe('+OK +QUEUED +QUEUED +QUEUED *3 +OK +OK :1');
  expect(other.isEnded).toBe(true);
  expect(readFileSync(file, 'utf8')).toMatch(/^replicaof master 6379$/m);
  expect(rig.info('replication', 'master_link_status')).toBe('down');
});

test('a server that starts as a replica connects without waiting for the cron', async () => {
  await rig.close();
  rig = new WaitingRig({ dir, save: [], replicaof: 'master 6379' }, { dial: master.dial });
  await rig.server.load();
  expect(master.connections).toHaveLength(0);
  rig.server.begin();
  expect(master.connections).toHaveLength(1);
});

test('REPLICAOF unblocks blocked clients with an error and disconnects them', async () => {
  const waiting = rig.connect();
  await rig.ask(waiting, 'BLPOP list 0');
  await rig.ask(client, 'REPLICAOF master 6379');
  expect(waiting.taken()).toMatch(/^-UNBLOCKED force unblock/);
  expect(waiting.isEnded).toBe(true);
});

test('REPLICAOF to the current master changes nothing, and an invalid port is rejected', async () => {
  await rig.ask(client, 'REPLICAOF master 6379');
  expect(await rig.ask(client, 'REPLICAOF MASTER 6379')).toBe(
    '+OK Already connected to specified master',
  );
  expect(master.connections).toHaveLength(1);
  expect(await rig.ask(client, 'REPLICAOF master 65536')).toBe('-ERR Invalid master port');
  expect(await rig.ask(client, 'CONFIG GET replicaof')).toBe('*2 $9 replicaof $11 master 6379');
});

describe("a replica's own replica", () => {
  beforeEach(async () => {
    await rig.ask(client, 'REPLICAOF master 6379');
    await sync();
    expect(await rig.ask(client, `PSYNC ${ID} 101`)).toBe('+CONTINUE');
  });

  test("gets the master's stream and no other PING", async () => {
    for (let second = 0; second < 12; second++) await rig.advance(1000);
    master.send('DEL k');
    await rig.settle();
    expect(client.taken()).toBe('*2 $3 DEL $1 k');
  });

  test('cannot attach while the link to the master is down', async () => {
    master.hangUp();
    await rig.settle();
    expect(await rig.ask(rig.connect(), `PSYNC ${ID} 101`)).toMatch(/^-NOMASTERLINK/);
  });

  test.each([
    ['stays with the same', ID, '1'],
    ['is disconnected to learn a new', 'b'.repeat(40), '0'],
  ])('%s replication ID', async (_, id, replicas) => {
    master.hangUp();
    await rig.settle();
    await master.shakeHands();
    await master.say(`+CONTINUE ${id}\r\n`);
    expect(rig.info('replication', 'master_link_status')).toBe('up');
    expect(rig.info('replication', 'connected_slaves')).toBe(replicas);
  });
});
