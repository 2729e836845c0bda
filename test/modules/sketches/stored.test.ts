// @slow
/** Serialized sketches: RDB files, SCANDUMP chunks and the AOF. */
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import type { RespClient } from '../../support/resp-client.js';
import { say } from '../../support/resp-client.js';

const opened = new Opened();
const numbers = (count: number) => Array.from({ length: count }, (_, i) => (i * i) % 997).join(' ');

const start = opened.starter({ 'enable-debug-command': 'yes', rdbcompression: false });

/** Without version and checksum. */
async function dump(client: RespClient, key: string): Promise<string> {
  return ((await client.send('DUMP', key)) as { bytes: Buffer }).bytes
    .subarray(0, -10)
    .toString('hex');
}

async function chunks(client: RespClient, family: string): Promise<[number, Buffer][]> {
  const all: [number, Buffer][] = [];
  for (;;) {
    const reply = await client.send(`${family}.SCANDUMP`, 'k', all.at(-1)?.[0] ?? 0);
    const [{ value }, { bytes }] = (
      reply as unknown as { items: [{ value: bigint }, { bytes: Buffer }] }
    ).items;
    if (Number(value) === 0) return all;
    all.push([Number(value), bytes]);
  }
}

const SMALL_BLOOM = ['BF.RESERVE k 0.01 1 NONSCALING', 'BF.ADD k a'];
const [ZERO, ONE, TWO] = ['0000', 'f03f', '0040'].map((high) => `04000000000000${high}`);

// The type's number, then parts: 02 an integer, 04 a double, 05 a length and a string.
test.each([
  [
    SMALL_BLOOM,
    `3016e5a289bef804 0201 0201 020d 0202
     0201 047b14ae47e17a843f 0207 0488168ac58c2b2340 024040 0200 05080044008800100120 0201`,
  ],
  [
    [
      'CF.RESERVE k 8 EXPANSION 0',
      `CF.INSERT k ITEMS ${Array.from({ length: 12 }, (_, i) => `item${i}`).join(' ')}`,
    ],
    '3016e5a289821404 0201 0204 0208 0200 0202 0214 0200 0204 0508a596b483079c9c19',
  ],
  [
    ['CMS.INITBYDIM k 2 1', 'CMS.INCRBY k a 3 foo 5'],
    '08c4a4f9360f1000 0202 0201 0208 0508 03000000 05000000',
  ],
  [
    ['CMS.INITBYDIM k 2 1 CELL_SIZE 2', 'CMS.INCRBY k a 3 foo 5'],
    '08c4a4f9360f1001 0202 0201 0208 0202 0504 0300 0500',
  ],
  [
    ['TOPK.RESERVE k 1 1 1 1', 'TOPK.ADD k a a'],
    `4e8a4af9360f1000 0201 0201 0201 ${ONE} 0508 17f53cf2 02000000
     0518 17f53cf2 01000000 0000000000000000 02000000 00000000 05026100`,
  ],
  [
    ['TDIGEST.CREATE k COMPRESSION 2', 'TDIGEST.ADD k 2 1'],
    `4c3212f9360f1000 ${TWO} ${ONE} ${TWO} 0216 0202 0200 0201 ${TWO} ${ZERO} ${ONE} ${TWO} ${ONE} ${ONE}`,
  ],
])('%j is saved in the layout of Redis', async (lines, hex) => {
  expect(await dump(await start({}, lines), 'k')).toBe(`0781${hex.replace(/\s/g, '')}00`);
});

// Redis 7.4 with RedisBloom 2.8.20 wrote dump.rdb after commands.txt.
test('an RDB file from RedisBloom holds the same sketches as the same commands create in respd', async () => {
  const file = (name: string) => new URL(`./files/${name}`, import.meta.url);
  const dir = opened.folder();
  copyFileSync(file('dump.rdb'), join(dir, 'dump.rdb'));
  const loaded = await start({ dir });
  const made = await start({}, readFileSync(file('commands.txt'), 'utf8').trim().split('\n'));
  for (const key of ['bloom', 'cuckoo', 'cms', 'topk', 'single', 'digest', 'merged'])
    expect(await dump(loaded, key), key).toBe(await dump(made, key));
  expect(await say(loaded, 'BF.MEXISTS bloom 1 40 x')).toBe('[:1 :1 :0]');
});

test('the chunks of a Bloom filter are those of Redis', async () => {
  const all = await chunks(await start({}, SMALL_BLOOM), 'BF');
  expect(all.map(([at, bytes]) => `${at} ${bytes.toString('hex')}`)).toEqual([
    '1 0100000000000000010000000d00000002000000080000000000000040000000000000000100000000000000' +
      '7b14ae47e17a843f88168ac58c2b234007000000010000000000000000',
    '9 0044008800100120',
  ]);
});

test.each(['BF', 'CF'])(
  '%s.LOADCHUNK restores a filter, and a corrupt header causes no internal error',
  async (family) => {
    const client = await start(
      {
        'proto-max-bulk-len': '1mb',
        maxmemory: '2mb',
      },
      [`${family}.INSERT k CAPACITY 16 ITEMS ${numbers(30)}`],
    );
    const all = await chunks(client, family);
    for (const chunk of all) await client.send(`${family}.LOADCHUNK`, 'copy', ...chunk);
    expect(await dump(client, 'copy')).toBe(await dump(client, 'k'));
    const header = all[0][1];
    const requests = [...header.keys()].flatMap((at) =>
      [0, 1, 255].flatMap((byte) => [
        [`${family}.LOADCHUNK`, 'bad', 1, Buffer.from(header.with(at, byte))],
        [`${family}.ADD`, 'bad', 'x'],
        [`${family}.SCANDUMP`, 'bad', 0],
        ['DEL', 'bad'],
      ]),
    );
    expect((await client.pipeline(requests)).filter(({ raw }) => raw.includes('internal'))).toEqual(
      [],
    );
  },
);

test('an AOF replay gives the same sketches despite other directives, refused growth, reads and randomness', async () => {
  const options = { dir: opened.folder(), appendonly: true };
  const first = await start(options, [
    'CONFIG SET bf-initial-size 7 cf-bucket-size 1 proto-max-bulk-len 1mb maxmemory 2000000',
    'BF.ADD a x',
    'BF.MADD b x y',
    'CF.ADD c x',
    'CF.INSERT d CAPACITY 2 ITEMS x y z',
    'CF.RESERVE e 64 EXPANSION 32768',
    'TOPK.RESERVE g 3',
    `TOPK.ADD g ${numbers(200)}`,
    'TDIGEST.CREATE h',
    `TDIGEST.ADD h ${numbers(200)}`,
    'TDIGEST.CDF h 5',
    `TDIGEST.ADD h ${numbers(100)}`,
  ]);
  for (const line of ['CF.INSERT e', 'BF.INSERT f CAPACITY 50 EXPANSION 32768'])
    expect(await say(first, `${line} ITEMS ${numbers(80)}`)).toContain('cannot grow');
  const line = 'DEBUG DIGEST-VALUE a b c d e f g h';
  const before = await say(first, line);
  await first.server.close();
  expect(await say(await start(options), line)).toBe(before);
});

test.each(['BF', 'CF'])('%s.LOADCHUNK propagates every chunk (RedisBloom 1014)', async (family) => {
  const options = { dir: opened.folder(), appendonly: true };
  const first = await start(options, [`${family}.ADD k x`]);
  for (const chunk of await chunks(first, family))
    await first.send(`${family}.LOADCHUNK`, 'copy', ...chunk);
  await first.server.close();
  expect(await say(await start(options), `${family}.EXISTS copy x`)).toBe(':1');
});

test.each([
  'BF.RESERVE k 0.000001 3000000',
  'CF.RESERVE k 10000000',
  'CMS.INITBYDIM k 1000000 3',
  'TOPK.RESERVE k 10 500000 3 0.9',
])('%s may exceed proto-max-bulk-len, but then not maxmemory', async (line) => {
  const client = await start({ 'proto-max-bulk-len': '1mb', maxmemory: '8mb' });
  expect(await say(client, line)).toMatch(/Insufficient memory.*maxmemory/);
  await say(client, 'CONFIG SET maxmemory 0');
  expect(await say(client, line)).toBe('+OK');
});
