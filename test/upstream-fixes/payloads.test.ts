/** Inconsistent RESTORE payloads that Redis or Valkey once accepted. They are built from the format. */
import { expect, test } from 'vitest';
import { emptyKeyspace } from '../formats/rdb-support.js';
import { Opened } from '../support/opened.js';
import { readRdb } from '../support/rdb-file.js';
import { showReply } from '../support/resp-client.js';

const opened = new Opened();
const repeated = (byte: number, n: number) => Array<number>(n).fill(byte);
const text = (bytes: string | number[]) => [bytes.length, ...Buffer.from(bytes)];
const id = (seq: number) => [...repeated(0, 15), seq];
const TIME = repeated(0, 8);
const EARLY = [1, ...repeated(0, 7)];
const EXPIRED_FIELD = [1, ...text('f'), ...text('v')];
const ZIPMAP_PAIR = [...text('a'), 1, 0, 98];
const ALL_ONES = [0x81, ...repeated(255, 8)];

/** An array is an element that is already encoded. */
function listpack(...elements: (number | string | number[])[]): number[] {
  const body = elements.flatMap((one) => {
    if (typeof one === 'string') return [0x80 | one.length, ...Buffer.from(one), one.length + 1];
    return typeof one === 'number' ? [one, 1] : one;
  });
  return text([body.length + 7, 0, 0, 0, elements.length, 0, ...body, 255]);
}

/** A stream with the entry 0-1, which is pending in a group. `owners` has each consumer's IDs. */
function stream({
  header = [1, 0, 1] as (number | number[])[],
  flags = 2,
  length = 1,
  added = [1],
  read = [1],
  owners = [[1]],
}): number[] {
  const node = [...text(id(1)), ...listpack(...header, 'f', 0, flags, 0, 0, 'v', 4)];
  const consumers = owners.flatMap((ids, i) => [
    ...text(`c${i}`),
    ...TIME,
    ids.length,
    ...ids.flatMap(id),
  ]);
  const group = [...text('g'), 0, 1, ...read, 1, ...id(1), ...TIME, 1, owners.length, ...consumers];
  return [19, 1, ...node, length, 0, 1, 0, 1, 0, 0, ...added, 1, ...group];
}

async function restore(value: number[]) {
  const client = await opened.start();
  const payload = Buffer.from([...value, 12, ...repeated(0, 9)]);
  return { ask: client.ask, reply: showReply(await client.send('RESTORE', 'k', 0, payload)) };
}

test.each([
  ['a set with a duplicate (Valkey 3721)', [20, ...listpack('a', 'a')]],
  ['a hash with a duplicate', [16, ...listpack('a', 1, 'a', 2)]],
  ['a plain hash with a duplicate', [4, 2, ...['a', 'x', 'a', 'y'].flatMap(text)]],
  ['a sorted set with a duplicate (Redis 16164)', [17, ...listpack('a', 1, 'a', 2)]],
  ['a field without a value', [16, ...listpack('a', 1, 'b')]],
  ['a wrong element count (Redis 13515)', [20, ...listpack([1, 1, 2, 1])]],
  ['a score of NaN (Valkey 3921)', [17, ...listpack('a', 'nan')]],
  ['a field TTL that is no number', [25, ...TIME, ...listpack('f', 'v', 'x')]],
  [
    'a zipmap length that overflows (Valkey 3920)',
    [9, ...text([1, 1, 97, 254, ...repeated(255, 4), 2, 98, 255])],
  ],
  [
    'a zipmap with a duplicate (CVE-2026-25243)',
    [9, ...text([2, ...ZIPMAP_PAIR, ...ZIPMAP_PAIR, 255])],
  ],
  ['a string length that overflows (Valkey 4733)', [0, ...ALL_ONES]],
  ['a compressed length that overflows', [0, 0xc3, 2, ...ALL_ONES, 0, 97]],
  ['an expired field twice (Valkey 5822)', [24, ...EARLY, 2, ...EXPIRED_FIELD, ...EXPIRED_FIELD]],
  ['an empty hash with field TTLs (Redis 13347)', [24, ...EARLY, 0]],
  ['an entry of two consumers (Redis 15081)', stream({ owners: [[1], [1]] })],
  ['an entry that a consumer has twice (Redis 15095)', stream({ owners: [[1, 1]] })],
  ['a pending entry without a consumer', stream({ owners: [] })],
  ['a wrong count of deleted entries (Redis 15124, Valkey 4381)', stream({ header: [0, 1, 1] })],
  ['a length without entries (Valkey 3922)', stream({ header: [0, 1, 1], flags: 3 })],
  ['a negative field count (Redis 14423)', stream({ header: [1, 0, [0xdf, 0xff, 2]] })],
  ['an oversized first element (Redis 15295)', stream({ header: [[0xf0, 0, 0, 0, 64], 0, 1] })],
])('RESTORE refuses %s', async (_, value) => {
  expect((await restore(value)).reply).toBe('-ERR Bad data format');
});

test.each([{}, { length: 5 }, { added: [0] }, { added: ALL_ONES }, { read: [9] }])(
  'a stream with the counters %j gets consistent ones (Redis 15308)',
  async (counters) => {
    const { ask } = await restore(stream(counters));
    expect(await ask('XINFO STREAM k FULL')).toMatch(
      /"length" :1 .*"entries-added" :1 .*"entries-read" :1 "lag" :0 /,
    );
  },
);

test('a negative entries-read is unknown (Redis 15308)', async () => {
  const { ask } = await restore(stream({ read: [0x81, 128, ...repeated(0, 7)] }));
  expect(await ask('XINFO GROUPS k')).toContain('"entries-read" null-bulk "lag" :0');
});

test.each([
  ['size hint', 'REDIS0012', [244, 0x80, 127, 0, 0, 0, 1, 1]],
  ['import (Valkey 4229, 4210)', 'VALKEY080', [243, ...text('j'), 1, 0x80, 127, 0, 0, 0, 1]],
])('a file loads despite an impossible slot in its %s', (_, header, record) => {
  const keyspace = emptyKeyspace();
  const body = [254, 0, ...record, 0, ...text('k'), ...text('v'), 255, ...repeated(0, 8)];
  expect(readRdb(keyspace, Buffer.from([...Buffer.from(header), ...body])).fault).toBeUndefined();
  expect(keyspace.databases[0]!.size).toBe(1);
});

test('a short zipmap length in its long form is read correctly (CVE-2026-25243)', async () => {
  const { ask } = await restore([9, ...text([1, 254, 1, 0, 0, 0, ...ZIPMAP_PAIR.slice(1), 255])]);
  expect(await ask('HGETALL k')).toBe('["a" "b"]');
});

test.each([0, 128])(
  'ZRANGESTORE orders an unordered payload, with listpacks up to %i (Redis 16167)',
  async (limit) => {
    const { ask } = await restore([17, ...listpack('c', 3, 'a', 1, 'b', 2)]);
    await ask(`CONFIG SET zset-max-listpack-entries ${limit}`);
    await ask('ZRANGESTORE copy k 0 -1');
    expect(await ask('ZRANGE copy 0 -1')).toBe('["a" "b" "c"]');
  },
);
