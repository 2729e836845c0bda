// @slow
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { recount } from '../support/recount.js';
import { until } from '../support/wait.js';
import { type RigClient, WaitingRig } from '../support/waiting-rig.js';

const MEMBERS = Array.from({ length: 5000 }, (_, i) => String(i).padStart(100, 'm'));
const FILLINGS: Record<string, string[][]> = {
  set: [['SADD', 'from', ...MEMBERS]],
  hash: [['HSET', 'from', ...MEMBERS]],
  'hash with a deadline': [
    ['HSET', 'from', ...MEMBERS],
    ['HEXPIRE', 'from', '9', 'FIELDS', '1', MEMBERS[0]!],
  ],
  'sorted set': [['ZADD', 'from', ...MEMBERS.flatMap((member, i) => [String(i), member])]],
  list: [['RPUSH', 'from', ...MEMBERS]],
  stream: MEMBERS.slice(0, 500).map((member) => ['XADD', 'from', '*', 'f', member.repeat(10)]),
  string: [['SETRANGE', 'from', '2000000', MEMBERS.join()]],
};

let rig: WaitingRig;
let client: RigClient;
let other: RigClient;

beforeEach(() => {
  rig = new WaitingRig({ rdbcompression: 'no', save: '', 'enable-debug-command': 'yes' });
  client = rig.connect();
  other = rig.connect();
});

afterEach(async () => {
  expect(recount(rig.server.keyspace).faults).toEqual([]);
  await rig.close();
});

function ask(...requests: (string | Buffer)[][]): Promise<string> {
  const words = requests.map((request) => request.map((word) => Buffer.from(word)));
  return client.askBytes(words).then((text) => text.replace(/ \$\d+ end of \d+$/, ''));
}

async function payloadOf(type: string): Promise<Buffer> {
  await ask(...FILLINGS[type]!);
  const db = rig.server.keyspace.databases[0]!;
  return Buffer.from(rig.server.payloads.serialize(db, db.find(Buffer.from('from'), 0, 4, 0)));
}

/** Restores the key `to`, while the other client sends these requests. */
async function restoreDuring(payload: Buffer, ...requests: string[]): Promise<string> {
  const answer = ask(['RESTORE', 'to', '0', payload]);
  const [waiting] = rig.server.clients.all();
  await until(() => waiting!.prepared !== undefined);
  other.send(...requests);
  return answer;
}

describe('RESTORE of a long payload', () => {
  it.each(Object.keys(FILLINGS))(
    'recreates the same %s, even if FLUSHALL runs meanwhile',
    async (type) => {
      const payload = await payloadOf(type);
      const before = await ask(['DEBUG', 'DIGEST-VALUE', 'from'], ['OBJECT', 'ENCODING', 'from']);
      expect(before).toMatch(/^\*1 /);
      expect(await restoreDuring(payload, 'EXISTS to', 'FLUSHALL', 'SWAPDB 0 1')).toBe('+OK');
      expect(other.taken()).toBe(':0 +OK +OK');
      expect(await ask(['DEBUG', 'DIGEST-VALUE', 'to'], ['OBJECT', 'ENCODING', 'to'])).toBe(before);
      expect(rig.info('commandstats', 'cmdstat_restore')).toMatch(/^calls=1,/);
    },
  );

  it.each([
    ['SET to 1', '-BUSYKEY', 'DEL to'],
    ['CONFIG SET maxmemory 1', '-OOM', 'CONFIG SET maxmemory 0'],
  ])(
    'is refused after %s, and leaves no state for the next RESTORE',
    async (request, error, undo) => {
      expect(await restoreDuring(await payloadOf('set'), request)).toContain(error);
      await rig.ask(other, undo, 'DEL from');
      expect(await ask(['RESTORE', 'to', '0', await payloadOf('list')], ['LLEN', 'to'])).toBe(
        '+OK :5000',
      );
    },
  );

  it('waits for a pause that begins meanwhile', async () => {
    const answer = restoreDuring(await payloadOf('set'), 'CLIENT PAUSE 1000 WRITE');
    await until(() => rig.server.clients.blockedCount > 0);
    expect(await rig.ask(other, 'EXISTS to', 'CLIENT UNPAUSE')).toBe('+OK :0 +OK');
    expect(await answer).toBe('+OK');
  });

  it('runs synchronously in a transaction and in a script', async () => {
    const payload = await payloadOf('set');
    expect(await ask(['MULTI'], ['RESTORE', 'a', '0', payload], ['EXEC'])).toBe(
      '+OK +QUEUED *1 +OK',
    );
    expect(await ask(['EVAL', 'return redis.call("RESTORE", "b", 0, ARGV[1])', '0', payload])).toBe(
      '+OK',
    );
  });

  it.each(Object.keys(FILLINGS))('rejects a truncated %s', async (type) => {
    const whole = await payloadOf(type);
    const request = [
      'RESTORE',
      'to',
      '0',
      Buffer.concat([whole.subarray(0, -500), whole.subarray(-10)]),
    ];
    expect(await ask(request)).toBe('-ERR DUMP payload version or checksum are wrong');
    rig.server.payloads.skipsChecksums = true;
    expect(await ask(request, ['EXISTS', 'to'])).toBe('-ERR Bad data format :0');
  });
});
