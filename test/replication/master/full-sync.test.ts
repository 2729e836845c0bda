// @slow
/**
 * Full sync on the master: the wire format, replicas that share a snapshot, and replicas that
 * disconnect early.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { datasetDigest } from '../../../src/commands/server/debug/digest-commands.js';
import { Crc64 } from '../../../src/formats/crc64.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { Opened } from '../../support/opened.js';
import { readRdb } from '../../support/rdb-file.js';
import { type SlowClient, SlowRig } from '../../support/slow-client.js';
import { until } from '../../support/wait.js';

const CAPABLE = 'REPLCONF capa eof capa psync2';
const ASKS = 'PSYNC ? -1';
const MARKED = /^\+FULLRESYNC ([0-9a-f]{40}) (\d+)\r\n\$EOF:([0-9a-f]{40})\r\n(REDIS.*?)\3/s;

const opened = new Opened();
let rig: SlowRig;
afterEach(() => rig.close());

function setUp(directives: ConstructorParameters<typeof SlowRig>[0] = {}): SlowClient {
  rig = new SlowRig({ 'repl-diskless-sync-delay': 0, save: [], ...directives });
  return rig.connect();
}

async function follow(...requests: string[]): Promise<SlowClient> {
  const replica = rig.connect();
  for (const request of requests) expect(await rig.ask(replica, request)).toBe('+OK\r\n');
  replica.text = '';
  replica.send(`${ASKS}\r\n`);
  await rig.settle();
  return replica;
}

function digestOf(rdb: string): string {
  const there = new HandlerRig(coreCommands);
  const options = { onFunctions: () => undefined, keepsExpired: true };
  expect(readRdb(there.keyspace, Buffer.from(rdb, 'latin1'), options).fault).toBeUndefined();
  return datasetDigest(there.keyspace.databases);
}

const digestHere = () => datasetDigest(rig.server.keyspace.databases);
const logged = (words: string) => rig.logged.filter((line) => line.includes(words)).length;

describe('a replica with capa eof (diskless sync)', () => {
  test('gets the RDB as it is generated, and later writes after its first ACK', async () => {
    const client = setUp();
    await rig.ask(client, 'SET before 1');
    await rig.ask(client, 'RPUSH list a b c');
    const replica = await follow(CAPABLE);
    await until(() => MARKED.test(replica.text));
    const [whole, , offset, , rdb] = MARKED.exec(replica.text)!;
    expect(digestOf(rdb!)).toBe(digestHere());
    await rig.ask(client, 'SET after 2');
    await rig.advance(1000);
    expect(replica.text).toBe(whole);
    replica.text = '';
    replica.send(`REPLCONF ACK ${offset}\r\n`);
    await rig.settle();
    expect(replica.text).toMatch(
      /^\*2\r\n\$6\r\nSELECT\r\n\$1\r\n0\r\n\*3\r\n\$3\r\nSET\r\n\$5\r\nafter/,
    );
  });

  test('gets the buffered writes in bounded chunks, across event-loop iterations', async () => {
    const client = setUp();
    const replica = await follow(CAPABLE);
    await until(() => MARKED.test(replica.text));
    const before = replica.received;
    for (let i = 0; i < 200; i++) await rig.ask(client, `SET key:${i} ${'v'.repeat(60_000)}`);
    expect(replica.received).toBe(before);
    replica.send('REPLCONF ACK 0\r\n');
    let largest = 0;
    for (let last = before; last < before + 200 * 60_000; last = replica.received) {
      await new Promise((next) => setImmediate(next));
      largest = Math.max(largest, replica.received - last);
    }
    expect(largest).toBeLessThan(3_000_000);
  });

  test('waits repl-diskless-sync-delay for other replicas, which share the snapshot', async () => {
    const client = setUp({ 'repl-diskless-sync-delay': 5 });
    await rig.ask(client, 'SET k v');
    const replicas = [await follow(CAPABLE), await follow(CAPABLE)];
    await rig.advance(4000);
    // Newlines keep the connection alive meanwhile.
    for (const { text } of replicas) expect(text).toMatch(/^\n+$/);
    for (const replica of replicas) replica.text = '';
    await rig.advance(1000);
    await until(() => replicas.every(({ text }) => MARKED.test(text.trimStart())));
    expect(replicas[0]!.text).toBe(replicas[1]!.text);
    expect(logged('Starting BGSAVE for SYNC')).toBe(1);
  });

  test('does not wait once repl-diskless-sync-max-replicas are connected', async () => {
    setUp({ 'repl-diskless-sync-delay': 500, 'repl-diskless-sync-max-replicas': 2 });
    const first = await follow(CAPABLE);
    expect(first.text).toBe('');
    const second = await follow(CAPABLE);
    await until(() => MARKED.test(first.text) && MARKED.test(second.text));
  });

  test('gets the newest RDB version that it is known to read, with a warning if the data needs a newer one', async () => {
    const client = setUp();
    const versionFor = async (version: string) => {
      const replica = await follow(CAPABLE, `REPLCONF version ${version}`);
      await until(() => MARKED.test(replica.text));
      return MARKED.exec(replica.text)![4]!.slice(0, 9);
    };
    expect(await versionFor('8.0.1')).toBe('REDIS0011');
    expect(await versionFor('7.0.0')).toBe('REDIS0010');
    expect(logged('cannot load this dataset')).toBe(0);
    await rig.ask(client, 'HSET hash field value');
    await rig.ask(client, 'HEXPIRE hash 1000 FIELDS 1 field');
    expect(await versionFor('8.0.1')).toBe('REDIS0012');
    expect(logged('(version 8.0.1) cannot load this dataset')).toBe(1);
  });

  describe('with a stream whose counters need version 10 and whose consumer needs 11', () => {
    const NEW = 'REPLCONF version 9.0.0 capa respd';
    const fill = async (client: SlowClient) => {
      for (let n = 1; n <= 6; n++) await rig.ask(client, `XADD x ${n}-1 f v`);
      for (const line of ['XGROUP CREATE x g 0', 'XGROUP CREATECONSUMER x g c', 'XDEL x 2-1'])
        await rig.ask(client, line);
    };
    const versionOf = async (replica: SlowClient) => {
      await until(() => /REDIS\d{4}/.test(replica.text));
      return Number(/REDIS(\d{4})/.exec(replica.text)![1]);
    };

    test('gets the version that it supports, even beside an older replica, whose data loss is logged', async () => {
      await fill(setUp({ 'repl-diskless-sync-delay': 1 }));
      const replicas = [await follow(CAPABLE), await follow(CAPABLE, NEW)];
      for (let i = 0; i < 30; i++) await rig.advance(100);
      expect([await versionOf(replicas[0]!), await versionOf(replicas[1]!)]).toEqual([10, 11]);
      expect(logged('will receive incomplete data')).toBe(1);
    });

    test('gets version 11 with rdb-only', async () => {
      await fill(setUp());
      expect(await versionOf(await follow(CAPABLE, 'REPLCONF rdb-only 1'))).toBe(11);
    });

    test('gets version 9 after it has failed twice to load 10', async () => {
      await fill(setUp());
      for (const version of [10, 10, 9]) {
        const replica = await follow(CAPABLE, 'REPLCONF listening-port 7');
        expect(await versionOf(replica)).toBe(version);
        replica.hangUp();
        await rig.settle();
      }
      expect(logged('RDB version 9 cannot hold these fields of streams: entries-added')).toBe(1);
    });

    test('does not overwrite dump.rdb with its older version in a disk-based sync', async () => {
      const dir = opened.folder();
      const client = setUp({ dir, 'repl-diskless-sync': false });
      await fill(client);
      await rig.ask(client, 'SAVE');
      const saved = readFileSync(join(dir, 'dump.rdb'));
      await rig.ask(client, 'SET unsaved 1');
      const replica = await follow(CAPABLE);
      await expect.poll(() => replica.text, { interval: 5 }).toContain('REDIS0010');
      expect(readFileSync(join(dir, 'dump.rdb'))).toEqual(saved);
      expect(await rig.ask(client, 'INFO persistence')).toContain('changes_since_last_save:1\r');
      expect(readdirSync(dir)).toEqual(['dump.rdb']);
    });

    test('is not limited by rdb-version, which makes SAVE warn', async () => {
      const client = setUp({ dir: opened.folder(), 'rdb-version': '9' });
      await fill(client);
      expect(await versionOf(await follow(CAPABLE, NEW))).toBe(11);
      await rig.ask(client, 'SAVE');
      expect(logged('set rdb-version auto')).toBe(1);
    });
  });

  test('gets a SELECT before its first write, even if the database has not changed', async () => {
    const client = setUp();
    rig.server.replication.stream.open();
    for (const request of ['SELECT 3', 'SET before 1']) await rig.ask(client, request);
    const replica = await follow(CAPABLE);
    await until(() => MARKED.test(replica.text));
    replica.text = '';
    replica.send('REPLCONF ACK 0\r\n');
    await rig.ask(client, 'SET after 1');
    await until(() => replica.text.includes('after'));
    expect(replica.text).toContain('SELECT\r\n$1\r\n3\r\n');
  });

  test('gets all keys, even if it has waited with a replica that wants none', async () => {
    const client = setUp({ 'repl-diskless-sync-delay': 1 });
    await rig.ask(client, 'SET k v');
    await follow(CAPABLE, 'REPLCONF rdb-only 1 rdb-filter-only functions');
    const replica = await follow(CAPABLE);
    const snapshot = () => MARKED.exec(replica.text.trimStart())?.[4];
    await until(() => snapshot() !== undefined, { step: () => rig.advance(100) });
    expect(digestOf(snapshot()!)).toBe(digestHere());
  });

  test.each([
    ['yes', []],
    ['yes', ['REPLCONF rdb-only 1']],
    ['yes', ['REPLCONF rdb-only 1 rdb-filter-only functions']],
    ['no', []],
  ])('gets the checksum that rdbchecksum %s asks for, after %j', async (rdbchecksum, requests) => {
    const client = setUp({ rdbchecksum, rdbcompression: 'no' });
    await rig.ask(client, 'DEBUG POPULATE 3000 key 100');
    await rig.ask(client, 'SETRANGE large 200000 x');
    const replica = await follow(CAPABLE, ...requests);
    await until(() => MARKED.test(replica.text));
    const file = Buffer.from(MARKED.exec(replica.text)![4]!, 'latin1');
    const crc = new Crc64();
    if (rdbchecksum === 'yes') crc.update(file, 0, file.length - 8);
    expect(crc.equals(file, file.length - 8)).toBe(true);
  });

  test('gets only functions, or nothing, with rdb-filter-only', async () => {
    const client = setUp();
    await rig.ask(client, 'SET key value');
    await rig.ask(
      client,
      `FUNCTION LOAD "#!lua name=lib\\nredis.register_function('f', function() end)"`,
    );
    const wants = 'REPLCONF rdb-only 1 rdb-filter-only';
    const [some, none] = [
      await follow(CAPABLE, `${wants} functions`),
      await follow(CAPABLE, `${wants} ""`),
    ];
    await until(() => some.isClosed && none.isClosed);
    expect(some.text).toContain('#!lua name=lib');
    for (const { text } of [some, none]) {
      expect(digestOf(MARKED.exec(text)![4]!)).toBe('0'.repeat(40));
    }
    expect(none.text).not.toContain('#!lua');
  });
});

describe('a replica without capa eof (disk-based sync)', () => {
  const FILE = /\$(\d+)\r\n(REDIS.*)$/s;
  let folder: string;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'respd-test-'));
    const client = setUp({ dir: folder, 'rdb-del-sync-files': true });
    await rig.ask(client, 'SET k v');
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const receivesFile = ({ text }: SlowClient) => {
    const [, length, rdb = ''] = FILE.exec(text) ?? [];
    return rdb.length >= Number(length);
  };

  test('gets the RDB file, followed directly by the replication stream', async () => {
    const old = rig.connect();
    old.send('SYNC\r\n');
    await until(() => receivesFile(old));
    const [, length, rdb] = FILE.exec(old.text)!;
    expect(old.text.startsWith('$')).toBe(true);
    expect(digestOf(rdb!)).toBe(digestHere());
    await rig.ask(rig.connect(), 'SET next 1');
    expect(FILE.exec(old.text)![2]!.slice(Number(length))).toMatch(/SELECT.*SET.*next/s);
    // rdb-del-sync-files removes the file, because persistence is off.
    await rig.advance(1000);
    await until(() => readdirSync(folder).length === 0);
  });

  test.each([
    ['auto', []],
    ['no', ['dump.rdb']],
  ])(
    'without persistence and with replica-refuse-empty-master %s, leaves %j',
    async (guard, names) => {
      const settings = `rdb-del-sync-files no replica-refuse-empty-master ${guard}`;
      expect(await rig.ask(rig.connect(), `CONFIG SET ${settings}`)).toBe('+OK\r\n');
      const old = rig.connect();
      old.send('SYNC\r\n');
      await until(() => receivesFile(old));
      await expect.poll(() => readdirSync(folder)).toEqual(names);
    },
  );

  test('shares the RDB file that is being written for another replica', async () => {
    rig.workers.startsStuck = true;
    const first = await follow();
    await rig.ask(rig.connect(), 'SET later 1');
    const second = await follow(CAPABLE);
    rig.workers.last.release();
    await until(() => receivesFile(first) && receivesFile(second));
    await until(() => first.text === second.text && first.text.includes('later'));
    expect(rig.workers.workers).toHaveLength(1);
  });

  test('is disconnected if the save fails, and the save is killed if no replica waits for it', async () => {
    rig.workers.startsStuck = true;
    const replicas = [await follow(), await follow()];
    rig.workers.last.kill();
    await until(() => replicas.every(({ isClosed }) => isClosed));
    const last = await follow();
    last.hangUp();
    await until(() => rig.server.persistence.snapshots.active === undefined);
    expect(logged('Background saving terminated by signal')).toBe(2);
  });
});

describe('a diskless sync to several replicas', () => {
  const VALUE_BYTES = 100_000;
  const KEYS = 100;

  async function setUpLarge(): Promise<[SlowClient, SlowClient]> {
    const client = setUp({ 'repl-diskless-sync-delay': 1, 'repl-timeout': 10 });
    for (let i = 0; i < KEYS; i++) await rig.ask(client, `SETRANGE key:${i} ${VALUE_BYTES} v`);
    const replicas = [await follow(CAPABLE), await follow(CAPABLE)] as const;
    replicas[0].stopReading();
    await rig.advance(1000);
    await until(() => replicas[1].received > 4 * VALUE_BYTES);
    for (let i = 0; i < 50; i++) await rig.settle();
    return [...replicas];
  }

  test('waits for the slowest', async () => {
    const [slow, fast] = await setUpLarge();
    expect(fast.received).toBeLessThan((KEYS * VALUE_BYTES) / 2);
    slow.read();
    await until(() => fast.received > KEYS * VALUE_BYTES && slow.received === fast.received);
  });

  test('continues when one disconnects, and is aborted when the last one does', async () => {
    const [slow, fast] = await setUpLarge();
    slow.hangUp();
    await until(() => fast.received > KEYS * VALUE_BYTES);
    expect(logged('done reading from pipe, 1 replicas still up')).toBe(1);
    const another = await follow(CAPABLE);
    another.stopReading();
    await rig.advance(1000);
    await until(() => rig.server.persistence.snapshots.active === 'sync');
    another.hangUp();
    await until(() => rig.server.persistence.snapshots.active === undefined);
    expect(logged('last replica dropped')).toBe(1);
  });

  test('disconnects a replica that reads nothing for repl-timeout', async () => {
    const [slow, fast] = await setUpLarge();
    for (let i = 0; i < 12; i++) await rig.advance(1000);
    expect(slow.isClosed).toBe(true);
    expect(logged('Disconnecting timedout replica (full sync)')).toBe(1);
    await until(() => fast.received > KEYS * VALUE_BYTES);
  });

  test('is aborted by FLUSHALL, which disconnects the replicas', async () => {
    const [slow, fast] = await setUpLarge();
    await rig.ask(rig.connect(), 'FLUSHALL');
    await until(() => slow.isClosed && fast.isClosed);
    expect(rig.server.persistence.snapshots.active).toBeUndefined();
  });
});
