/** Set member TTLs: syntax, events, propagation, encodings and files. See also expire-model.long.ts. */
import { createClient } from 'redis';
import { beforeEach, describe, expect, it } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { forcedVersion } from '../../../src/formats/rdb/needed-version.js';
import { HandlerRig, RIG_START_MS } from '../../support/handler-rig.js';
import { infoNumber } from '../../support/info.js';
import { Opened } from '../../support/opened.js';

const AT = RIG_START_MS + 5000;
const opened = new Opened();
const numbered = (count: number, prefix = 'm') =>
  Array.from({ length: count }, (_, i) => prefix + i);

describe('a handler', () => {
  let rig: HandlerRig;

  /** `gone` has expired, `soon` has a TTL, and `kept` has none. */
  beforeEach(() => {
    rig = new HandlerRig(coreCommands);
    rig.now -= 10;
    for (const request of [
      'SADD s kept',
      'SADDEX s PX 1 MEMBERS 1 gone',
      'SADDEX s EX 1 MEMBERS 1 soon',
    ])
      rig.run(request);
    rig.now += 10;
  });

  it.each([
    ['SEXPIRE s 1 MEMBERS 0 a', 'Parameter `numMembers` should be greater than 0'],
    ['SEXPIRE s 1 XX GT MEMBERS 1 a', 'Multiple condition flags specified'],
    ['SEXPIRE s 1 FIELDS 1 a', 'unknown argument: FIELDS'],
    ['SEXPIRE s 1 LT LT LT', 'missing MEMBERS argument'],
    [`SPEXPIREAT s ${2 ** 46} MEMBERS 1 a`, "invalid expire time in 'spexpireat' command"],
    ['STTL s MEMBERS 2 a', 'The `nummembers` parameter must match the number of arguments'],
    ['SPERSIST s MEMBERS 0 a', 'Number of members must be a positive integer'],
    ['SADDEX s MNX MXX MEMBERS 1 a', 'Only one of MXX or MNX arguments can be specified'],
    ['SADDEX s NX MEMBERS 1 a', 'unknown argument: NX'],
    ['SADDEX s MEMBERS 0 a', 'invalid number of members'],
    ['ZUNION 1 s', 'a set with member expirations cannot be an input'],
  ])('rejects %s', (request, error) => {
    expect(rig.run(request)).toBe(`-ERR ${error}\r\n`);
  });

  it.each([
    ['SEXPIRE s 5 MEMBERS 2 kept soon NX', 'sexpire', `SPEXPIREAT s ${AT} NX MEMBERS 1 kept`],
    [
      'SEXPIRE s 0 MEMBERS 3 kept soon gone',
      'sexpired srem del',
      'SREM s gone,SREM s kept,SREM s soon',
    ],
    ['SPERSIST s MEMBERS 1 soon', 'spersist', 'SPERSIST s MEMBERS 1 soon'],
    ['SADDEX s MNX EX 5 MEMBERS 1 x', 'sadd sexpire', `SADDEX s MNX PXAT ${AT} MEMBERS 1 x`],
    ['SADDEX s KEEPTTL MEMBERS 1 soon', '', ''],
    ['SADDEX t EX 0 MEMBERS 1 x', '', ''],
    ['SADD s gone', 'sexpired sadd', 'SREM s gone,SADD s gone'],
    ['SREM s gone', 'srem', 'SREM s gone'],
    ['SISMEMBER s gone', 'sexpired', 'SREM s gone'],
    ['SMEMBERS s', '', ''],
    ['SMOVE s t soon', 'srem new sadd sexpire', 'SMOVE s t soon'],
    ['SORT s ALPHA STORE t', 'sexpired new sortstore', 'SREM s gone,SORT s ALPHA STORE t'],
  ])('notifies and propagates %s', (request, events, effects) => {
    rig.run(request);
    expect(rig.events.map((event) => event.split(' ')[1]).join(' ')).toBe(events);
    expect([...rig.expiredFields, ...rig.propagated].join()).toBe(effects);
  });

  it("trusts a master's condition", () => {
    rig.call.isReplayed = true;
    expect(rig.run(`SADDEX s MNX PXAT ${AT} MEMBERS 1 gone`)).toBe(':1\r\n');
    expect(rig.run(`SPEXPIREAT s ${AT} NX MEMBERS 1 soon`)).toBe('*1\r\n:1\r\n');
  });

  describe.each([1, 200])('in a set with %i more members', (more) => {
    it.each([
      ['SADD s gone', -1],
      ['SADD s kept soon gone gone', -1],
      ['SADDEX s KEEPTTL MEMBERS 2 soon gone', -1],
      ['SADD s gone new', -2],
      ['SADD s kept', -2],
    ])('a replayed %s replaces only what must have expired', (request, ttl) => {
      rig.run(['SADD', 's', ...numbered(more)]);
      rig.call.isReplayed = true;
      rig.run(request);
      rig.call.isReplayed = false;
      expect(rig.run('STTL s MEMBERS 2 gone soon')).toBe(`*2\r\n:${ttl}\r\n:1\r\n`);
    });
  });

  it('removes the members of a listpack in the order of their expiry', () => {
    rig.now += 2000;
    rig.run('SRANDMEMBER s');
    expect(rig.expiredFields).toEqual(['SREM s gone', 'SREM s soon']);
  });

  it.each([
    ['listpackex', 64, 'cba'],
    ['hashtable', 0, 'abc'],
  ])("removes members with one time in the order of Redis's %s", (encoding, limit, order) => {
    rig.keyspace.limits.setMaxListpackValue = limit;
    for (const members of ['2 a b', '1 c']) rig.run(`SADDEX t EX 1 MEMBERS ${members}`);
    expect(rig.encoding('t')).toBe(encoding);
    rig.now += 2000;
    rig.run('SRANDMEMBER t');
    expect(rig.expiredFields).toEqual([...order].map((member) => `SREM t ${member}`));
  });

  it('changes the encoding only for a TTL, and by the limits of sets', () => {
    const encodingAfter = (request: string) => rig.run(request) && rig.encoding('t');
    rig.keyspace.limits.hashMaxListpackEntries = 1;
    rig.run(['SADD', 't', ...numbered(128, '')]);
    expect(encodingAfter('SEXPIRE t 9 XX MEMBERS 1 1')).toBe('intset');
    expect(encodingAfter('SEXPIRE t 0 MEMBERS 1 1')).toBe('intset');
    expect(encodingAfter('SEXPIRE t 9 MEMBERS 1 2')).toBe('listpackex');
    expect(encodingAfter('SADD t x')).toBe('listpackex');
    expect(encodingAfter('SADD t y')).toBe('hashtable');
  });

  it('treats a set as ordinary once its last TTL is gone', () => {
    expect(forcedVersion(rig.keyspace.databases, [])).toBe(17);
    rig.run('SPERSIST s MEMBERS 2 soon gone');
    expect(forcedVersion(rig.keyspace.databases, [])).toBe(9);
    expect(rig.run('ZUNIONSTORE z 1 s')).toBe(':2\r\n');
  });

  it('converts a set whose blocks belong to another database', () => {
    rig.run(['SADD', 't', ...numbered(2000)]);
    rig.run('MOVE t 1');
    expect(rig.keyspace.databases[1].loans.size).toBe(1);
    rig.selected = 1;
    rig.run('SADDEX t EX 5 MEMBERS 1 x');
    rig.keyspace.databases[0].clear();
    expect(rig.run('SINTERCARD 1 t')).toBe(':2001\r\n');
    expect(rig.run('STTL t MEMBERS 1 x')).toBe('*1\r\n:5\r\n');
  });
});

describe('a server', () => {
  it('serves ioredis and node-redis, and names members on subkey channels', async () => {
    const server = await opened.server({ clock: 'manual', 'notify-keyspace-events': 'Ss' });
    const [redis, subscriber] = [opened.redis(server), opened.redis(server)];
    const messages: string[] = [];
    await subscriber
      .on('message', (_, text) => messages.push(text))
      .subscribe('__subkeyspace@0__:s');
    expect(await redis.call('SADDEX', 's', 'EX', 5, 'MEMBERS', 2, 'a', 'b')).toBe(1);
    const other = await createClient({ url: server.url, RESP: 3 }).connect();
    expect(await other.sendCommand(['SPERSIST', 's', 'MEMBERS', '1', 'b'])).toEqual([1]);
    expect(await other.sendCommand(['STTL', 's', 'MEMBERS', '3', 'a', 'b', 'c'])).toEqual([
      5, -1, -2,
    ]);
    other.destroy();
    expect(await redis.info('keyspace')).toContain('subexpiry=1');
    server.advance(6000);
    await expect
      .poll(() => messages)
      .toEqual(['sadd|1:a,1:b', 'sexpire|1:a,1:b', 'spersist|1:b', 'sexpired|1:a']);
    expect(infoNumber(await redis.info('stats'), 'expired_subkeys')).toBe(1);
  });

  it.each([3, 50, 500])(
    'keeps the TTLs of %i members through COPY, RENAME, MOVE and DUMP',
    async (count) => {
      const server = await opened.server({ clock: 'manual', 'set-max-listpack-entries': 9 });
      const redis = opened.redis(server);
      await redis.call('SADDEX', 'a', 'EX', 5, 'MEMBERS', count, ...numbered(count));
      await redis.restore('b', 0, await redis.dumpBuffer('a'));
      await redis.multi().copy('b', 'c').rename('c', 'd').move('d', 1).select(1).exec();
      expect(await redis.call('STTL', 'd', 'MEMBERS', 1, 'm2')).toEqual([5]);
      server.advance(6000);
      await expect.poll(() => redis.info('keyspace')).not.toContain('keys=');
    },
  );

  // Member `a` expires at 2^42 ms, and `b` never.
  const TIME = '0000000000040000';
  it.each([
    ['listpackex', 128, `22 ${TIME} 19 19000000 0400 816102 f4${TIME}09 816202 0001 ff`],
    ['hashtable', 0, `23 ${TIME} 02 01 0161 00 0162`],
  ])("reads and writes Redis's payload of a %s", async (encoding, entries, hex) => {
    const redis = opened.redis(
      await opened.server({ rdbcompression: false, 'set-max-listpack-entries': entries }),
    );
    const body = `${hex} 1100`.replaceAll(' ', '');
    const restore = (key: string, text: string) =>
      redis.restore(key, 0, Buffer.from(text + '00'.repeat(8), 'hex'));
    await restore('s', body);
    expect(await redis.call('SPEXPIRETIME', 's', 'MEMBERS', 2, 'a', 'b')).toEqual([2 ** 42, -1]);
    expect(await redis.object('ENCODING', 's')).toBe(encoding);
    expect((await redis.dumpBuffer('s')).subarray(0, -8).toString('hex')).toBe(body);
    await expect(restore('twice', body.replace('62', '61'))).rejects.toThrow('Bad data format');
  });
});
