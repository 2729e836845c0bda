// @slow
/** The API of the web UI's value panel, on a cluster, so that keys are on several nodes. */
import { deflateSync, gzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { createCluster, type RespdCluster } from '../../src/index.js';
import { Link } from '../../src/server/network/link.js';
import { guessGeo } from '../../src/web/api/values/geo.js';
import { type Json, Visitor } from './visitor.js';

type Word = string | number | Buffer;

const MIB = 1024 * 1024;
const BINARY = Buffer.from([0xff, 0, 0xfe]);
const STRING = { type: 'string' };

let cluster: RespdCluster;
let visitor: Visitor;

/** The web UI runs on the master of `b`. The keys `a` and `c` are on the other two. */
beforeAll(async () => {
  const options = { 'http-port': 'any', 'http-write': true } as const;
  cluster = await createCluster({ ...options, replicas: 0, 'cluster-node-timeout': 15_000 });
  visitor = new Visitor(cluster.masterOf('b').server.httpPort);
  await visitor.ask('session');
});

afterEach(() => {
  vi.restoreAllMocks();
  for (const { server } of cluster.masters) server.call('FLUSHALL');
});

afterAll(() => cluster.close());

const call = (command: string, key: string, ...args: Word[]) =>
  cluster.masterOf(key).server.call(command, key, ...args);
const encoded = (key: string) => Buffer.from(key).toString('base64url');

async function get(name: string, query: Record<string, unknown> = {}): Promise<Json> {
  const text = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value));
  const entries = Object.entries(query).map(([one, value]) => [one, text(value)]);
  const search = new URLSearchParams([['key', encoded('a')], ...entries] as [string, string][]);
  return (await visitor.ask(`${name}?${search}`)).json;
}

/** @returns the error, or 'OK' */
async function act(name: string, body: object, as = visitor): Promise<string> {
  return (await as.post(name, { key: encoded('a'), ...body })).json.error ?? 'OK';
}

const rows = async (type: string) => (await get('elements', { type })).rows;

/** Runs `action` just before the web UI sends this command for the first time. */
function beforeSending(command: string, action: (link: Link) => unknown) {
  const { send } = Link.prototype;
  const spy = vi.spyOn(Link.prototype, 'send').mockImplementation(function (this: Link, args) {
    if (args[0] !== command) return send.call(this, args);
    spy.mockRestore();
    action(this);
    if (this.isOpen) send.call(this, args);
  });
}

async function limited(...rules: string[]) {
  for (const { server } of cluster.masters)
    server.call('ACL', 'SETUSER', 'limited', 'reset', 'on', '>secret', '~*', '+@all', ...rules);
  const other = new Visitor(cluster.masterOf('b').server.httpPort);
  await other.login('limited', 'secret');
  return other;
}

describe('reading', () => {
  it.each([3, 3000])('counts a HyperLogLog of %i without writing its cache', async (count) => {
    call('PFADD', 'a', ...Array.from({ length: count }, (_, i) => i));
    const { cardinality } = await get('content', { ref: STRING });
    expect(call('GETBIT', 'a', 15 * 8)).toBe(1);
    expect(cardinality).toBe(call('PFCOUNT', 'a'));
  });

  it('tells geohashes from counts and timestamps', () => {
    const now = Date.UTC(2026, 5, 1);
    expect(guessGeo([3479099956230698, 1791873972053020], now)).toBe('yes');
    expect(guessGeo([1367859919124626], now)).toBe('yes');
    for (const score of [1200, now + 1, now * 1000, now * 1e6, 3479099956230698.5, -1])
      expect(guessGeo([score], now)).toBe('no');
    expect(guessGeo([now * 1000 - 1, now * 1000 - 86_400e6], now)).toBe('ambiguous');
  });

  it('reads a long string in parts that end with whole characters', async () => {
    const text = '€'.repeat(100_000);
    call('SET', 'a', text);
    const first = await get('content', { ref: STRING });
    const second = await get('content', { ref: STRING, cursor: first.next });
    expect([first.version, second.version, second.next]).toEqual([undefined, undefined, '']);
    expect(first.part + second.part === text).toBe(true);
    call('SETRANGE', 'a', 16 * MIB, 'end');
    expect((await get('content', { ref: STRING, cursor: 16 * MIB })).part).toBe('end');
    expect((await get('download', { ref: STRING })).error).toContain('larger than 16 MiB');
  });

  it('limits the output of gzip, and shows a truncated value in hex', async () => {
    const member = gzipSync(Buffer.alloc(MIB, 'x'));
    call('SET', 'a', Buffer.concat(Array(100).fill(member)));
    const bomb = await get('content', { ref: STRING });
    expect([bomb.size, bomb.note]).toEqual([8 * MIB, 'Only the first 8 MiB are decompressed.']);
    expect(bomb.version).toBeUndefined();
    call('SET', 'a', member.subarray(0, 20));
    expect(await get('content', { ref: STRING })).toMatchObject({
      part: { hex: member.toString('hex', 0, 20) },
      note: expect.stringContaining('corrupt or truncated'),
    });
  });

  it('decompresses zlib of any level within the limit, and leaves a text that starts like it', async () => {
    const content = (value: Word) => {
      call('SET', 'a', value);
      return get('content', { ref: STRING });
    };
    for (const level of [0, 1, 3, 6, 9]) {
      const { compression, note, part } = await content(deflateSync('hello', { level }));
      expect([compression, note, part]).toEqual(['zlib', undefined, 'hello']);
    }
    expect((await content(deflateSync(Buffer.alloc(9 * MIB)))).size).toBe(8 * MIB);
    expect((await content(Buffer.concat([deflateSync('a'), BINARY]))).note).toContain('not shown');
    const { compression, note, part } = await content('x^2 + 1');
    expect([compression, note, part]).toEqual([undefined, undefined, 'x^2 + 1']);
  });

  it('reads huge elements only on request', async () => {
    call('HSET', 'a', 'f', Buffer.alloc(MIB));
    expect((await rows('hash'))[0].value).toEqual({ size: MIB, isCut: true });
    call('DEL', 'a');
    call('RPUSH', 'a', Buffer.alloc(3 * MIB));
    expect(await rows('list')).toBeUndefined();
    expect((await get('elements', { type: 'list', force: 1 })).rows).toHaveLength(1);
  });

  it('browses a large JSON document without serializing it', async () => {
    const items = Array.from({ length: 3000 }, (_, id) => ({ id, text: 'x'.repeat(50) }));
    call('JSON.SET', 'a', '$', JSON.stringify({ items, small: 1 }));
    const sent = vi.spyOn(Link.prototype, 'send');
    expect((await get('json', { path: [] })).rows).toMatchObject([
      { step: 'items', kind: 'array', length: 3000 },
      { step: 'small', value: { start: '1' } },
    ]);
    const last = await get('json', { path: ['items'], cursor: 2999 });
    expect(last.rows[0].value.start).toBe(JSON.stringify(items[2999]));
    const reads = sent.mock.calls.filter(([args]) => args[0] === 'JSON.GET');
    expect(reads.map(([args]) => args[2])).toEqual(['$["small"]', '$["items"][2999]']);
  });
});

describe('editing', () => {
  it('keeps the TTL of a binary hash field, and detects a concurrent write', async () => {
    call('HSET', 'a', BINARY, 'old');
    call('HPEXPIREAT', 'a', 4e12, 'FIELDS', 1, BINARY);
    const [row] = await rows('hash');
    beforeSending('MULTI', () => call('HSET', 'a', 'unrelated', 1));
    expect(await act('edit-value', { ...row, value: 'new' })).toBe('OK');
    expect(call('HGET', 'a', BINARY)).toBe('new');
    expect(call('HPEXPIRETIME', 'a', 'FIELDS', 1, BINARY)).toEqual([4e12]);
    expect(await act('delete-value', row)).toContain('Another client');
    const { version } = await get('content', { ref: row.ref });
    beforeSending('MULTI', () => call('HSET', 'a', BINARY, 'theirs'));
    expect(await act('edit-value', { ...row, version, value: 'x' })).toContain('Another client');
    expect(call('HGET', 'a', BINARY)).toBe('theirs');
  });

  it('sets, shows, keeps and removes the TTL of a set member', async () => {
    call('SADD', 'a', 'old');
    const [row] = await rows('set');
    expect(await act('expire-field', { ...row, ttlSeconds: '1000' })).toBe('OK');
    const time = call('SPEXPIRETIME', 'a', 'MEMBERS', 1, 'old');
    expect(await act('edit-value', { ...row, value: 'new' })).toBe('OK');
    expect(call('SPEXPIRETIME', 'a', 'MEMBERS', 1, 'new')).toEqual(time);
    const [renamed] = await rows('set');
    expect(renamed.ttlMs).toBeGreaterThan(0);
    expect(await act('expire-field', { ...renamed, ttlSeconds: null })).toBe('OK');
    expect(call('STTL', 'a', 'MEMBERS', 1, 'new')).toEqual([-1]);
  });

  it.each(['-hpexpiretime', '-hpexpireat', '-multi', '-watch'])(
    'changes nothing for a user with %s',
    async (rule) => {
      call('HSETEX', 'a', 'EX', 100, 'FIELDS', 1, 'f', 'old');
      const body = { ...(await rows('hash'))[0], value: 'new' };
      expect(await act('edit-value', body, await limited(rule))).toContain('NOPERM');
      expect(call('HGET', 'a', 'f')).toBe('old');
    },
  );

  it('deletes one of several equal list elements, unless the list has shifted', async () => {
    call('RPUSH', 'a', 'x', 'x', 'y', 'x');
    const stale = await rows('list');
    call('LPUSH', 'a', 'z');
    expect(await act('delete-value', stale[1])).toContain('Another client');
    expect(await act('delete-value', (await rows('list'))[4])).toBe('OK');
    expect(call('LRANGE', 'a', 0, -1)).toEqual(['z', 'x', 'x', 'y']);
  });

  it('finds a long member by its digest, and never merges or loses members', async () => {
    const long = 'm'.repeat(20_000);
    call('ZADD', 'a', 1, `${long}1`, 2, `${long}2`, 3, 'other');
    const { ref } = (await rows('zset'))[1];
    expect(await act('edit-value', { ref, value: 'other' })).toContain('already exists');
    for (const score of ['', 'nan', '1e999'])
      expect(await act('edit-value', { ref, value: 'new', score })).toContain('score must be');
    for (const value of ['\ud800', { hex: 'f' }, { hex: 'zz' }])
      expect(await act('edit-value', { ref, value })).toContain('The value');
    expect(await act('edit-value', { ref, value: 'new', score: '9' })).toBe('OK');
    expect(call('ZRANGE', 'a', 0, -1)).toEqual([`${long}1`, 'other', 'new']);
  });

  it('edits JSON by path, unless an array on the path has shifted', async () => {
    const name = 'a"\\.\n*';
    const document = (n: string) => `[{${JSON.stringify(name)}:${n},"id":18446744073709551615}]`;
    call('JSON.SET', 'a', '$', document('1'));
    const member = async () => (await get('json', { path: [0] })).rows[0];
    const value = '9007199254740993';
    expect(await act('edit-value', { ...(await member()), value })).toBe('OK');
    expect(call('JSON.GET', 'a')).toBe(document(value));
    const stale = await member();
    expect(await act('edit-value', { ...stale, value: '{' })).not.toBe('OK');
    call('JSON.ARRINSERT', 'a', '$', 0, `{${JSON.stringify(name)}:${value}}`);
    expect(await act('delete-value', stale)).toContain('Another client');
  });

  it('does not overwrite a key that is created at the same time', async () => {
    beforeSending('MULTI', () => call('SET', 'a', 'theirs'));
    const body = { name: 'a', type: 'string', value: 'mine', ttlSeconds: 100 };
    expect(await act('new-key', body)).toContain('already exists');
    expect([call('GET', 'a'), call('TTL', 'a')]).toEqual(['theirs', -1]);
  });

  it('edits a key whose slot is being migrated', async () => {
    const key = encoded('migrated');
    call('SADD', 'migrated', 'old');
    const move = await cluster.openSlot('migrated');
    await move.move('migrated');
    const [row] = (await visitor.ask(`elements?type=set&key=${key}`)).json.rows;
    expect(await act('edit-value', { ref: row.ref, key, value: 'new' })).toBe('OK');
    await move.finish();
    expect(call('SMEMBERS', 'migrated')).toEqual(['new']);
  });
});

describe('renaming across slots', () => {
  const rename = (as = visitor) => act('rename', { name: 'c' }, as);
  const values = () => [call('GET', 'a'), call('GET', 'c')];

  it.each([
    ['HSETEX', 'EX', 100, 'FIELDS', 1, 'f', 'v'],
    ['SADD', ...Array.from({ length: 600 }, (_, i) => `m${i}`)],
    ['XADD', '*', 'f', 'v'],
    ['JSON.SET', '$', '[1]'],
    ['TS.ADD', 1, 1],
    ['VADD', 'VALUES', 2, 1, 1, 'v'],
    ['BF.ADD', 'x'],
    ['TDIGEST.CREATE'],
    ['TOPK.RESERVE', 3],
    ['ARSET', 5, 'x'],
  ] as [string, ...Word[]][])('keeps the type and TTL after %s', async (command, ...args) => {
    call(command, 'a', ...args);
    call('PEXPIREAT', 'a', 4e12);
    const type = call('TYPE', 'a');
    expect(await rename()).toBe('OK');
    expect([call('EXISTS', 'a'), call('TYPE', 'c'), call('PEXPIRETIME', 'c')]).toEqual([
      0,
      type,
      4e12,
    ]);
  });

  it('refuses an existing name, a large key and a time series with a rule', async () => {
    call('SET', 'a', 1);
    call('SET', 'c', 2);
    expect(await rename()).toContain('already exists');
    expect(values()).toEqual(['1', '2']);
    call('SETRANGE', 'a', 9 * MIB, 'x');
    expect(await rename()).toContain('more than 8 MiB');
    call('DEL', 'a');
    for (const key of ['a', '{a}hourly']) call('TS.CREATE', key);
    call('TS.CREATERULE', 'a', '{a}hourly', 'AGGREGATION', 'avg', 1000);
    for (const key of ['a', '{a}hourly'])
      expect(await act('rename', { key: encoded(key), name: 'c' })).toContain('compaction rule');
  });

  it('loses no concurrent write to either name', async () => {
    call('SET', 'a', 'old');
    beforeSending('RESTORE', () => call('SET', 'a', 'new'));
    expect(await rename()).toContain('not renamed');
    expect(values()).toEqual(['new', null]);
    beforeSending('RESTORE', () => {
      call('SET', 'a', 'newer');
      beforeSending('WATCH', () => call('SET', 'c', 'theirs'));
    });
    expect(await rename()).toContain('both names may exist');
    expect(values()).toEqual(['newer', 'theirs']);
  });

  it('keeps the copy if the connection to the old node is lost', async () => {
    call('SET', 'a', 'v');
    beforeSending('RESTORE', () =>
      beforeSending('WATCH', () => beforeSending('MULTI', (link) => link.close())),
    );
    expect(await rename()).toContain('both names may exist');
    expect(values()).toEqual(['v', 'v']);
  });

  it('leaves no copy for a user who may not delete', async () => {
    call('SET', 'a', 'v');
    expect(await rename(await limited('-unlink'))).toContain('NOPERM');
    expect(values()).toEqual(['v', null]);
  });
});

it.each<[string, (value: string, i: number) => unknown]>([
  ['hash', (value, i) => call('HSET', 'a', i, value)],
  ['list', (value) => call('RPUSH', 'a', value)],
  ['set', (value) => call('SADD', 'a', value)],
  ['zset', (value, i) => call('ZADD', 'a', i, value)],
  ['stream', (value) => call('XADD', 'a', '*', 'f', value)],
])('searches a %s in steps, beyond the previews, and opens the match', async (type, add) => {
  const long = `${'x'.repeat(600)}né*dle`;
  for (let i = 0; i < 1500; i++) add(i === 1234 ? long : `néedle ${i}`, i);
  const first = await get('elements', { type, find: 'é*d' });
  const second = await get('elements', { type, find: 'é*d', cursor: first.next });
  expect([first.next === '', second.next]).toEqual([false, '']);
  const found = [...first.rows, ...second.rows];
  expect(found).toHaveLength(1);
  expect((await get('content', { ref: { ...found[0].ref, position: 1 } })).part).toBe(long);
});
