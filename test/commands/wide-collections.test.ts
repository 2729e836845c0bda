/** Small collections that report `hashtable` or `skiplist`: they behave so, and have no heap object. */
import { describe, expect, it } from 'vitest';
import { RdbType } from '../../src/formats/rdb/format.js';
import { serverRig } from '../support/server-rig.js';

const LONG = 'm'.repeat(100);
const rig = serverRig({ debugArena: true });

async function dump(key: string): Promise<Buffer> {
  return ((await rig.client.send('DUMP', key)) as { bytes: Buffer }).bytes;
}

/** The smallest table takes more than this. */
const PACKED_BYTES = 400;

async function expectPacked(key: string, encoding: string): Promise<void> {
  expect(await rig.text('OBJECT', 'ENCODING', key)).toBe(encoding);
  expect(Number((await rig.ask(`MEMORY USAGE ${key}`)).slice(1))).toBeLessThan(PACKED_BYTES);
}

describe.each([
  {
    type: 'set',
    encoding: 'hashtable',
    rdbType: RdbType.Set,
    short: 'SADD k a 7',
    long: `SADD k ${LONG}`,
    shrink: `SREM k ${LONG}`,
    stores: ['SUNIONSTORE to', 'SINTERSTORE to', 'SDIFFSTORE to'],
  },
  {
    type: 'zset',
    encoding: 'skiplist',
    rdbType: RdbType.Zset2,
    short: 'ZADD k 0.1 a 2 7',
    long: `ZADD k 3 ${LONG}`,
    shrink: `ZREM k ${LONG}`,
    stores: ['ZUNIONSTORE to 1', 'ZINTERSTORE to 1', 'ZDIFFSTORE to 1'],
  },
])('a small $type with a long member', ({ type, encoding, rdbType, short, long, ...rest }) => {
  async function create(): Promise<void> {
    for (const request of ['FLUSHALL', short, long]) await rig.ask(request);
  }

  it('keeps its encoding and RDB type when it shrinks', async () => {
    await create();
    await rig.ask(rest.shrink);
    await expectPacked('k', encoding);
    expect((await dump('k'))[0]).toBe(rdbType);
    expect(await rig.ask('DEBUG OBJECT k')).toContain(`encoding:${encoding}`);
    expect(await rig.text('DEBUG', 'HTSTATS-KEY', 'k')).toContain('number of elements: 2\n');
  });

  it('stays packed when it is copied, restored or computed', async () => {
    await create();
    const digest = await rig.ask('DEBUG DIGEST-VALUE k');
    const restore = ['RESTORE', 'to', '0', await dump('k')];
    for (const request of ['COPY k to', restore, ...rest.stores.map((store) => `${store} k`)]) {
      await rig.ask('DEL to');
      await rig.client.send(...(typeof request === 'string' ? request.split(' ') : request));
      await expectPacked('to', encoding);
      expect(await rig.ask('DEBUG DIGEST-VALUE to')).toBe(digest);
    }
  });

  it('is packed when it is loaded from a listpack that exceeds the configured limit', async () => {
    for (const request of ['FLUSHALL', short]) await rig.ask(request);
    const payload = await dump('k');
    await rig.ask(`CONFIG SET ${type}-max-listpack-entries 1`);
    await rig.client.send('RESTORE', 'to', '0', payload);
    await rig.ask(`CONFIG SET ${type}-max-listpack-entries 128`);
    await expectPacked('to', encoding);
    expect(await rig.ask('DEBUG DIGEST-VALUE to')).toBe(await rig.ask('DEBUG DIGEST-VALUE k'));
  });
});

describe('a small sorted set that reports skiplist', () => {
  it('results from SORT, and has the score format of a skip list in ZSCAN', async () => {
    for (const request of ['FLUSHALL', 'ZADD k 0.1 a']) await rig.ask(request);
    expect(await rig.ask('ZSCAN k 0')).not.toContain('0.10000000000000001');
    await rig.ask('SORT k ALPHA');
    await expectPacked('k', 'skiplist');
    expect(await rig.ask('ZSCAN k 0')).toContain('0.10000000000000001');
  });

  it.each([1, -1])('restores a score of -0 beside a long member with score %d', async (score) => {
    for (const request of ['FLUSHALL', `ZADD k ${score} ${LONG} -0 a`]) await rig.ask(request);
    await rig.client.send('RESTORE', 'to', '0', await dump('k'));
    expect(await rig.text('ZSCORE', 'to', 'a')).toBe('-0');
  });
});

describe('a small hash with a long value and field TTLs', () => {
  const LATE_MS = 4_000_000_000_000;
  const long = `HSET k a ${LONG}`;
  const expire = `HPEXPIREAT k ${LATE_MS + 5} FIELDS 1 b`;

  it.each([
    ['before', [long, expire]],
    ['after', [expire, long]],
  ])('is packed, and restored so, if the value is set %s a TTL', async (_when, requests) => {
    const last = `HPEXPIREAT k ${LATE_MS} FIELDS 1 c`;
    for (const request of ['FLUSHALL', 'HSET k b 1 c x', ...requests, last]) await rig.ask(request);
    const payload = await dump('k');
    expect(payload[0]).toBe(RdbType.HashMetadata);
    await rig.client.send('RESTORE', 'to', '0', payload);
    expect(await dump('to')).toEqual(payload);
    for (const key of ['k', 'to']) {
      await expectPacked(key, 'hashtable');
      const times = await rig.ask(`HPEXPIRETIME ${key} FIELDS 3 a b c`);
      expect(times.match(/-?\d+/g)!.map(Number)).toEqual([-1, LATE_MS + 5, LATE_MS]);
      expect(await rig.text('DEBUG', 'HTSTATS-KEY', key)).toContain('number of elements: 3\n');
    }
  });
});
