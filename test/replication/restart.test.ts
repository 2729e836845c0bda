/**
 * Partial resync after a restart: the RDB file and the AOF record the replication ID and offset.
 */

import { appendFileSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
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
  await rig.ask(client, 'SET b 1 PX 100', 'SET c 1 PX 100');
  await save();
  const startLater = async (isReplica: boolean) => {
    rig = new WaitingRig({ dir });
    rig.clock.advance(1000);
    if (isReplica) rig.server.replication.role.start();
    await rig.server.load();
  };
  await startLater(true);
  expect(rig.server.keyspace.databases[0]!.size).toBe(2);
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
  const folder = join(dir, 'appendonlydir');
  const file = readdirSync(folder).find((name) => name.endsWith('.incr.aof'))!;
  appendFileSync(join(folder, file), encodeRequest('SET', 'c', '1'));
  await start(LOGGED, true);
  expect(rig.server.keyspace.databases[2]!.size).toBe(2);
  expect(rig.server.replication.history.id).not.toBe(ID);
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
