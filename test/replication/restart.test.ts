// @slow
/**
 * Partial resync after a restart: the RDB file and the AOF record the replication ID and offset.
 */

import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { encodeRequest } from '../../src/resp/encode-request.js';
import type { DirectiveOptions } from '../../src/server/config/directives/index.js';
import { FakeMaster, ID, START } from '../support/fake-master.js';
import { until } from '../support/wait.js';
import { WaitingRig } from '../support/waiting-rig.js';

let dir: string;
let rig: WaitingRig;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'respd-restart-'));
});
afterEach(async () => {
  await rig.close();
  rmSync(dir, { recursive: true, force: true });
});

/** Starts a server on the files that the previous one left. */
async function start(directives: DirectiveOptions = {}, isReplica = false): Promise<void> {
  rig = new WaitingRig({ dir, ...directives });
  if (isReplica) rig.server.replication.role.start();
  await rig.server.load();
}

/** Starts a replica with one key. @returns its replication offset */
async function startReplica(directives: DirectiveOptions = {}): Promise<number> {
  await start(directives, true);
  const master = FakeMaster.begin(rig);
  master.send('SELECT 2', 'SET a 1');
  await rig.settle();
  return START + master.sent;
}

/** Persistence by the AOF alone, as after a crash. */
const LOGGED: DirectiveOptions = { appendonly: true };

async function save(): Promise<void> {
  expect(await rig.ask(rig.connect(), 'SAVE')).toBe('+OK');
  await rig.close();
}

test('a restarted replica resumes from the offset in its RDB file', async () => {
  const place = await startReplica();
  await save();
  await start({}, true);
  expect(rig.server.replication.applier.position).toEqual({ id: ID, offset: place, db: 2 });
  FakeMaster.resume(rig).send('SET b 1');
  expect(await rig.ask(rig.connect(), 'SELECT 2', 'DBSIZE')).toBe('+OK :2');
});

test('a restarted master gets a new replication ID, and the old one is valid up to the offset in its RDB file', async () => {
  const place = await startReplica();
  await save();
  await start();
  const { backlog, history, stream } = rig.server.replication;
  expect([history.id2, history.end2, history.offset]).toEqual([ID, place + 1, place]);
  expect(history.id).not.toBe(ID);
  expect([stream.isOpen, backlog.firstOffset]).toEqual([true, place + 1]);
});

test('a master propagates DEL for expired keys in its RDB file, and a replica keeps them', async () => {
  await startReplica();
  const client = rig.connect();
  await rig.ask(client, 'CONFIG SET replica-read-only no');
  await rig.ask(client, 'SELECT 1', 'SET b 1 PX 100', 'SET c 1 PX 100');
  await save();
  const startLater = async (isReplica: boolean) => {
    rig = new WaitingRig({ dir });
    rig.clock.advance(1000);
    if (isReplica) rig.server.replication.role.start();
    await rig.server.load();
  };
  await startLater(true);
  expect(rig.server.keyspace.databases[1]!.size).toBe(2);
  await rig.close();
  await startLater(false);
  const { backlog } = rig.server.replication;
  let sent = '';
  backlog.readFrom(backlog.firstOffset).writeTo({
    hasRoom: true,
    write(buf, from, to) {
      sent += buf.toString('latin1', from, to);
      return to;
    },
  });
  expect(sent).toContain('SELECT\r\n$1\r\n1\r\n');
  expect(sent.match(/DEL\r\n\$1\r\n[bc]/g)).toHaveLength(2);
  expect(rig.info('persistence', 'rdb_last_load_keys_expired')).toBe('2');
});

test('the AOF records the replication offset, even after a rewrite', async () => {
  const place = await startReplica(LOGGED);
  await rig.close();
  await start(LOGGED, true);
  const { applier } = rig.server.replication;
  expect(applier.position).toEqual({ id: ID, offset: place, db: 2 });
  const master = FakeMaster.resume(rig);
  master.send('SET b 1', 'PING');
  await rig.settle();
  await rig.ask(rig.connect(), 'BGREWRITEAOF');
  await until(() => rig.info('persistence', 'aof_rewrite_in_progress') === '0', {
    step: () => rig.advance(100),
  });
  await rig.close();
  await start(LOGGED);
  const { history } = rig.server.replication;
  expect([history.id2, history.end2]).toEqual([ID, place + master.sent + 1]);
  expect(await rig.ask(rig.connect(), 'SELECT 2', 'DBSIZE')).toBe('+OK :2');
});

test('an AOF with commands after its recorded offset does not restore the replication ID', async () => {
  await startReplica(LOGGED);
  await rig.close();
  appendFileSync(aofFile('.incr.aof'), encodeRequest('SET', 'c', '1'));
  await start(LOGGED, true);
  expect(rig.server.keyspace.databases[2]!.size).toBe(2);
  expect(rig.server.replication.history.id).not.toBe(ID);
});

/** The path of the AOF's last file with this ending. */
function aofFile(ending: string): string {
  const folder = join(dir, 'appendonlydir');
  return join(folder, readdirSync(folder).findLast((name) => name.endsWith(ending))!);
}

/** Restarts the replica. @returns its position, or undefined if it needs a full sync or cannot load */
async function positionAfterRestart() {
  await rig.close();
  await start(LOGGED, true).catch(() => {});
  return rig.server.replication.applier.position;
}

test("a change to any one byte of the AOF's commands leads to a full sync", async () => {
  await startReplica(LOGGED);
  await rig.close();
  const path = aofFile('.incr.aof');
  const whole = readFileSync(path);
  // The two last bytes end the position's line: without them it is cut off, like any torn write.
  for (let at = 0; at < whole.length - 2; at++) {
    await rig.close();
    writeFileSync(
      path,
      whole.map((byte, i) => (i === at ? byte ^ 1 : byte)),
    );
    const position = await positionAfterRestart();
    // An earlier position may be left, which describes the data up to there.
    const keys = rig.server.keyspace.databases[2]!.size;
    if (position !== undefined) expect([at, position.offset, keys]).toEqual([at, START, 0]);
  }
  await rig.close();
  writeFileSync(path, whole);
  expect((await positionAfterRestart())?.offset).toBeGreaterThan(START);
});

test('a replaced base file leads to a full sync', async () => {
  await startReplica(LOGGED);
  await rig.ask(rig.connect(), 'SAVE');
  await rig.close();
  writeFileSync(aofFile('.base.rdb'), readFileSync(join(dir, 'dump.rdb')));
  expect(await positionAfterRestart()).toBeUndefined();
});

test('a position that version 0.4.0 has recorded leads to a full sync', async () => {
  await startReplica(LOGGED);
  await rig.close();
  const lines = `#HISTORY:${ID}\r\n${encodeRequest('SET', 'a', '1')}#AT:1027:0\r\n`;
  writeFileSync(aofFile('.incr.aof'), lines);
  expect(await positionAfterRestart()).toBeUndefined();
  expect(rig.server.keyspace.databases[0]!.size).toBe(1);
});

test('a replica that has been writable needs a full sync after a restart', async () => {
  await start(LOGGED, true);
  const master = FakeMaster.begin(rig);
  const only = (answer: string) => `CONFIG SET replica-read-only ${answer}`;
  await rig.ask(rig.connect(), only('no'), 'FLUSHALL', only('yes'));
  master.send('SET a 1');
  await rig.settle();
  expect(await positionAfterRestart()).toBeUndefined();
});

test.each([
  [['DEBUG', 'POPULATE', '1']],
  [['EVAL', "redis.set_repl(redis.REPL_NONE) redis.call('SET', 'k', 1)", '0']],
])('after %j, which the AOF lacks, only a rewrite makes a position valid', async (words) => {
  for (const rewrites of [false, true]) {
    await start({ ...LOGGED, 'enable-debug-command': 'yes' });
    rig.server.replication.stream.open();
    const client = rig.connect();
    await rig.ask(client, 'SET a 1');
    await client.askBytes([words.map((word) => Buffer.from(word))]);
    if (rewrites) await rig.ask(client, 'BGREWRITEAOF');
    await until(() => rig.info('persistence', 'aof_rewrite_in_progress') === '0', {
      step: () => rig.advance(100),
    });
    expect((await positionAfterRestart()) !== undefined).toBe(rewrites);
    await rig.close();
  }
});

test('a large AOF keeps its position through restarts', async () => {
  await start({ ...LOGGED, 'auto-aof-rewrite-percentage': 0 }, true);
  const master = FakeMaster.begin(rig);
  await rig.settle();
  for (let i = 0; i < 20; i++) master.send(`SET k ${'v'.repeat(1_000_000)}`);
  await until(() => rig.server.replication.offset === START + master.sent);
  for (let i = 0; i < 2; i++)
    expect((await positionAfterRestart())?.offset).toBe(START + master.sent);
});

test('a replica reports its fsynced offset with FACK only while the AOF is on', async () => {
  await start({ ...LOGGED, appendfsync: 'always' }, true);
  const master = FakeMaster.begin(rig);
  master.send('SET a 1');
  await rig.settle();
  rig.server.replication.applier.acknowledge();
  await rig.settle();
  const place = String(START + master.sent);
  expect(master.taken()).toContain(`ACK\r\n$4\r\n${place}\r\n$4\r\nFACK\r\n$4\r\n${place}\r\n`);
  await rig.ask(rig.connect(), 'CONFIG SET appendonly no');
  master.taken();
  rig.server.replication.applier.acknowledge();
  await rig.settle();
  expect(master.taken()).not.toContain('FACK');
});
