/**
 * What a full sync does to a replica's dataset when the RDB payload is complete, partial, corrupt
 * or empty.
 */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import type { DirectiveOptions } from '../../../src/server/config/directives/index.js';
import { silentLog } from '../../../src/server/log/silent-log.js';
import { FakeMaster } from '../../support/fake-master.js';
import { writeRdb } from '../../support/rdb-file.js';
import { until } from '../../support/wait.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

const ID = 'a'.repeat(40);
const OTHER_ID = 'b'.repeat(40);
const MARK = 'f'.repeat(40);
/** In microseconds. With this `key-load-delay`, loading advances only when the clock does. */
const SLOW = 1_000_000;

let dir: string;
let lines: string[];
let master: FakeMaster;
let rig: WaitingRig;
let client: RigClient;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'respd-takeover-'));
  lines = [];
  master = new FakeMaster();
});

afterEach(async () => {
  await rig.close();
  rmSync(dir, { recursive: true, force: true });
});

/** A replica that has a key of its own. */
async function start(directives: DirectiveOptions = {}): Promise<void> {
  const note = (line: string) => void lines.push(line);
  rig = new WaitingRig(
    { dir, save: [], ...directives },
    { dial: master.dial, log: { ...silentLog, notice: note, warning: note } },
  );
  rig.server.begin();
  client = rig.connect();
  await rig.ask(client, 'SET old 1', 'SELECT 2', 'SET other 1', 'SELECT 0');
  await rig.ask(client, 'REPLICAOF master 6379');
  await master.shakeHands();
}

/** An RDB payload with these keys; names that start with `2:` go to database 2. */
function dataOf(...keys: string[]): Buffer {
  const keyspace = new Keyspace({ databases: 16, random: () => 0.5 });
  for (const key of keys) {
    const name = Buffer.from(key);
    const db = keyspace.databases[key.startsWith('2:') ? 2 : 0]!;
    db.addString(name, 0, name.length, 0, name, 0, name.length);
  }
  return writeRdb(keyspace, { compresses: false });
}

async function send(data: Buffer, id = ID): Promise<void> {
  await master.say(`+FULLRESYNC ${id} 100\r\n$EOF:${MARK}\r\n`, data, MARK);
  await until(() => role() !== 'sync');
}

function role(): string | undefined {
  return rig.server.replication.master?.state;
}

describe.each(['disabled', 'swapdb'] as const)('with repl-diskless-load %s', (way) => {
  test('the old dataset is replaced only once the new one is complete', async () => {
    await start({ 'repl-diskless-load': way });
    const data = dataOf('new', '2:new');
    await master.say(`+FULLRESYNC ${ID} 100\r\n$EOF:${MARK}\r\n`, data.subarray(0, 30));
    if (way === 'disabled') expect(await rig.ask(client, 'EXISTS old')).toBe(':1');
    await master.say(data.subarray(30), MARK);
    await until(() => role() === 'connected');
    expect(await rig.ask(client, 'KEYS *', 'SELECT 2', 'KEYS *')).toBe('*1 $3 new +OK *1 $5 2:new');
    expect(rig.info('replication', 'slave_repl_offset')).toBe('100');
    expect(master.last.received).toMatch(/REPLCONF\r\n\$3\r\nACK\r\n\$3\r\n100\r\n/);
  });

  test('a connection lost during the transfer leaves the old dataset intact', async () => {
    await start({ 'repl-diskless-load': way });
    await master.say(`+FULLRESYNC ${ID} 100\r\n$1000\r\n`, dataOf('new'));
    master.hangUp();
    await until(() => role() === 'connect');
    expect(await rig.ask(client, 'KEYS *')).toBe('*1 $3 old');
    expect(readdirSync(dir)).toEqual([]);
  });

  test('an unknown RDB version is refused before any data is lost', async () => {
    await start({ 'repl-diskless-load': way });
    await master.say(`+FULLRESYNC ${ID} 100\r\n$1000\r\nREDIS0099`);
    await until(() => role() === 'connect');
    expect(lines.join('\n')).toMatch(/version 0?0?99/);
    expect(master.last.isGone).toBe(true);
    expect(await rig.ask(client, 'KEYS *')).toBe('*1 $3 old');
    expect(readdirSync(dir)).toEqual([]);
  });

  test('INFO shows why a snapshot is refused, and rdb-version-check relaxed ends the wait', async () => {
    const file = (start: string) =>
      Buffer.from(`${start}\x01k\x01v\xff${'\0'.repeat(8)}`, 'latin1');
    await start({ 'repl-diskless-load': way });
    await send(file('REDIS0017\x21'));
    expect(rig.info('replication', 'master_sync_error')).toMatch(/key "k".*Roaring bitmap/);
    for (const ms of [1100, 2100]) {
      await rig.advance(ms);
      await master.shakeHands();
      await send(file('REDIS0018\0'));
    }
    expect(rig.info('replication', 'master_sync_error')).toMatch(/0018.*rdb-version-check relaxed/);
    expect(Number(rig.info('replication', 'master_sync_retry_in_seconds'))).toBeGreaterThan(1);
    await rig.ask(client, 'CONFIG SET rdb-version-check relaxed');
    await rig.advance(200);
    await master.shakeHands();
    await send(file('REDIS0018\0'));
    expect(await rig.ask(client, 'GET k')).toBe('$1 v');
    expect(await rig.ask(client, 'INFO replication')).not.toContain('master_sync_error');
  });

  test('keep-previous-files refuses the sync until the old file has been kept', async () => {
    await start({ 'repl-diskless-load': way, 'keep-previous-files': true });
    await rig.ask(client, 'SAVE');
    const old = readFileSync(join(dir, 'dump.rdb'));
    const kept = join(dir, 'dump.rdb.kept');
    writeFileSync(kept, '');
    await send(dataOf());
    expect(await rig.ask(client, 'KEYS *')).toBe('*1 $3 old');
    expect(readdirSync(dir).sort()).toEqual(['dump.rdb', 'dump.rdb.kept']);
    rmSync(kept);
    for (let i = 0; i < 2; i++) {
      await rig.advance(1500);
      await master.shakeHands();
      await send(dataOf());
      expect(await rig.ask(client, 'KEYS *', 'CLIENT KILL TYPE master')).toBe('*0 :1');
    }
    expect(readdirSync(kept).map((name) => readFileSync(join(kept, name, 'dump.rdb')))).toEqual([
      old,
    ]);
  });

  test('replica-refuse-empty-master keeps the dataset when the master has no keys', async () => {
    await start({ 'repl-diskless-load': way, 'replica-refuse-empty-master': true });
    await send(dataOf());
    expect(role()).toBe('connect');
    expect(await rig.ask(client, 'KEYS *')).toBe('*1 $3 old');
    expect(existsSync(join(dir, 'dump.rdb'))).toBe(false);
    expect(lines.join('\n')).toMatch(/Refusing a full sync from an empty master/);
    await rig.ask(client, 'CONFIG SET replica-refuse-empty-master no');
    await rig.advance(1500);
    await master.shakeHands();
    await send(dataOf());
    expect(role()).toBe('connected');
    expect(await rig.ask(client, 'KEYS *')).toBe('*0');
  });
});

test('after a failed load, a promotion lets no replica continue the lost history', async () => {
  await start();
  await send(dataOf('first'));
  master.hangUp();
  await until(() => role() !== 'connected');
  await master.shakeHands();
  await send(dataOf('second').subarray(0, -12), OTHER_ID);
  expect(await rig.ask(client, 'REPLICAOF NO ONE', 'DBSIZE')).toBe('+OK :0');
  expect(rig.info('replication', 'master_replid2')).toBe('0'.repeat(40));
});

test('a save of the old dataset never overwrites the RDB file from the master', async () => {
  await start();
  const { dataLoading, rdbSaves } = rig.server.persistence;
  const sent = send(dataOf('new'));
  while (role() !== 'connected') {
    if (!dataLoading.isActive) rdbSaves.save();
    await new Promise(setImmediate);
  }
  await sent;
  expect(await rig.ask(client, 'KEYS *')).toBe('*1 $3 new');
});

test('a corrupt RDB payload leaves no partial dataset', async () => {
  await start();
  const data = dataOf('one', 'two');
  data[data.indexOf('two') - 2] = 0x63;
  await send(data);
  expect(role()).toBe('connect');
  expect(rig.server.keyspace.databases[0]!.size).toBe(0);
  // There is no offset left to resume from, so the replica asks for a full sync.
  await rig.advance(1500);
  await master.shakeHands();
  expect(master.last.received).toMatch(/PSYNC\r\n\$1\r\n\?/);
});

test('without persistence, the received RDB file is deleted, unless it has replaced one', async () => {
  await start();
  await send(dataOf('first'));
  expect(readdirSync(dir)).toEqual([]);
  await rig.ask(client, 'SAVE', 'REPLICAOF other 1');
  await master.shakeHands();
  const data = dataOf('second');
  await send(data);
  expect(readFileSync(join(dir, 'dump.rdb')).equals(data)).toBe(true);
});

test('the received RDB file becomes dump.rdb, unless rdb-del-sync-files is on', async () => {
  await start({ 'replica-refuse-empty-master': false });
  const data = dataOf('new');
  await send(data);
  expect(readFileSync(join(dir, 'dump.rdb')).equals(data)).toBe(true);
  await rig.ask(client, 'CONFIG SET rdb-del-sync-files yes', 'REPLICAOF other 1');
  await master.shakeHands();
  await send(data);
  expect(readdirSync(dir)).toEqual([]);
});

test('the AOF restarts with the received RDB file as its base', async () => {
  await start({ appendonly: true });
  const data = dataOf('new');
  await send(data);
  const log = join(dir, 'appendonlydir');
  const manifest = readFileSync(join(log, 'appendonly.aof.manifest'), 'latin1');
  const [, base] = /^file (\S+\.base\.rdb) seq \d+ type b$/m.exec(manifest)!;
  expect(readFileSync(join(log, base!)).equals(data)).toBe(true);
  await master.say('*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n');
  const [, incr] = /^file (\S+) seq \d+ type i$/m.exec(manifest)!;
  expect(readFileSync(join(log, incr!), 'latin1')).toMatch(/SET\r\n\$1\r\na\r\n/);
});

test('while loading, a replica sends its master a newline every second and replies -LOADING to clients', async () => {
  await start({ 'key-load-delay': SLOW });
  const keys = Array.from({ length: 3000 }, (_, i) => `key:${i}`);
  await master.say(`+FULLRESYNC ${ID} 100\r\n$EOF:${MARK}\r\n`, dataOf(...keys), MARK);
  await until(() => rig.server.loading.isActive);
  expect(await rig.ask(client, 'GET old')).toMatch(/^-LOADING/);
  const before = master.last.received.length;
  await rig.advance(3050);
  expect(master.last.received.slice(before)).toBe('\n\n\n');
  await until(() => role() === 'connected', { step: () => rig.advance(SLOW) });
});

test('a replica that loads from the socket sends newlines before the snapshot has ended', async () => {
  await start({ 'repl-diskless-load': 'swapdb' });
  await master.say(`+FULLRESYNC ${ID} 100\r\n$EOF:${MARK}\r\n`, dataOf('new'));
  master.taken();
  await rig.advance(3050);
  expect(master.taken()).toBe('\n\n\n');
});

describe('during a swapdb load the old dataset', () => {
  /** Starts a second full sync, and waits until it is loading. */
  async function begin(id: string): Promise<void> {
    await start({ 'repl-diskless-load': 'swapdb' });
    await send(dataOf('old', '2:x'));
    await rig.ask(client, `CONFIG SET key-load-delay ${SLOW}`);
    master.hangUp();
    await rig.settle();
    await master.shakeHands();
    await master.say(`+FULLRESYNC ${id} 200\r\n$EOF:${MARK}\r\n`, dataOf('new', '2:y', 'z'));
    await until(() => rig.server.loading.isActive);
  }

  async function end(): Promise<void> {
    await master.say(MARK);
    await until(() => role() === 'connected', { step: () => rig.advance(1000) });
  }

  test('is served if the replication ID is unchanged', async () => {
    await begin(ID);
    expect(rig.info('persistence', 'loading')).toBe('0');
    expect(rig.info('persistence', 'async_loading')).toBe('1');
    expect(await rig.ask(client, 'KEYS *')).toBe('*1 $3 old');
    expect(await rig.ask(client, 'REPLICAOF NO ONE')).toMatch(/^-LOADING/);
    expect(await rig.ask(client, 'CONFIG SET repl-diskless-load disabled')).toMatch(/^-LOADING/);
    const other = rig.connect();
    await rig.ask(other, 'SELECT 2', 'WATCH 2:x', 'MULTI', 'PING');
    await end();
    expect(await rig.ask(other, 'EXEC', 'KEYS *')).toBe('*-1 *1 $3 2:y');
  });

  test('is not served if the replication ID differs', async () => {
    await begin(OTHER_ID);
    expect(rig.info('persistence', 'loading')).toBe('1');
    expect(await rig.ask(client, 'KEYS *')).toMatch(/^-LOADING/);
    await end();
    expect(await rig.ask(client, 'DBSIZE')).toBe(':2');
  });

  test('is restored if the connection breaks', async () => {
    await begin(OTHER_ID);
    master.hangUp();
    await until(() => !rig.server.loading.isActive, { step: () => rig.advance(1000) });
    expect(await rig.ask(client, 'KEYS *')).toBe('*1 $3 old');
  });
});

test('a server started with replicaof loads its own RDB file before it connects', async () => {
  writeFileSync(join(dir, 'dump.rdb'), dataOf('saved'));
  const options = { dir, save: [], replicaof: 'master 6379' };
  rig = new WaitingRig(options, { dial: master.dial });
  await rig.server.load();
  expect(master.connections).toHaveLength(0);
  rig.server.begin();
  await rig.advance(200);
  expect(master.connections).toHaveLength(1);
  client = rig.connect();
  expect(await rig.ask(client, 'ROLE')).toMatch(
    /^\*5 \$5 slave \$6 master :6379 \$10 connecting :-1$/,
  );
});
