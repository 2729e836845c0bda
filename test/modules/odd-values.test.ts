/** Values that Redis and its modules write and load, although they break an invariant of the type. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ChunkWriter } from '../../src/formats/rdb/chunk-writer.js';
import { moduleId } from '../../src/formats/rdb/format.js';
import { PartWriter } from '../../src/formats/rdb/module-parts.js';
import { fileOf, payloadOf, startOn } from '../support/foreign-data.js';
import { Opened } from '../support/opened.js';
import { ask, run, showReply, text } from '../support/resp-client.js';

const opened = new Opened();
/** An integer, a string, or doubles. */
type Part = number | Buffer | number[];

function moduleValue(type: string, version: number, ...parts: Part[]): string {
  const chunk = new ChunkWriter(false);
  const out = new PartWriter(chunk, { at: Infinity });
  chunk.countSigned(moduleId(type, version));
  for (const part of parts) {
    if (typeof part === 'number') out.unsigned(BigInt(part));
    else if (Array.isArray(part)) for (const n of part) out.double(n);
    else out.string(part);
  }
  return `\x07${chunk.take().toString('latin1')}\0`;
}

const load = (value: string) => startOn(opened, fileOf('REDIS0012', value));

test.each([
  ['the minimum', [0, 8, 9], [0, 1, 1], '["7" "8" "9"]'],
  ['the maximum', [7, 8], [1, 1], '["7" "8" "9"]'],
  ['another value', [0, 7, 9], [0, 1, 1], '["7" "9" "9"]'],
])('a t-digest that has lost %s is repaired', async (_what, means, weights, ranked) => {
  const client = await load(
    moduleValue('TDIS-TYPE', 0, [100, 7, 9], 610, means.length, 0, 1, [3, 0], means, weights),
  );
  expect(await ask(client, 'TDIGEST.BYRANK k 0 1 2')).toBe(ranked);
  expect(await ask(client, 'TDIGEST.INFO k')).toContain('Observations :3');
  expect(client.warnings.join()).toContain('Key "k": repaired a t-digest');
});

/** An uncompressed series with these chunks of timestamps. The values count up from 0. */
function series(chunks: number[][]): string {
  let value = 0;
  const parts = chunks.flatMap((times) => {
    const data = Buffer.alloc(16 * times.length);
    for (const [i, time] of times.entries()) {
      data.writeBigUInt64LE(BigInt(time), 16 * i);
      data.writeDoubleLE(value++, 16 * i + 8);
    }
    return [times[0], times.length, data.length, data];
  });
  const header = [Buffer.from('k'), 0, 48, 1, 0, [0], value, 0, 0, 0, 0];
  return moduleValue('TSDB-TYPE', 7, ...header, chunks.length, ...parts);
}

test('the samples of a series are sorted, and the last value of a timestamp is kept', async () => {
  const { server, warnings } = await load(series([[100, 300, 200]]));
  expect(String(server.call('TS.RANGE', 'k', '-', '+'))).toBe('100,0,200,2,300,1');
  expect(warnings.join()).toContain('Key "k": repaired a time series');
  await fc.assert(
    fc.property(fc.array(fc.array(fc.nat(30), { minLength: 1 })), (chunks) => {
      server.call('RESTORE', 'k', 0, payloadOf(12, series(chunks)), 'REPLACE');
      const samples = [...new Map(chunks.flat().map((time, i) => [time, i]))].sort(
        ([a], [b]) => a - b,
      );
      expect(String(server.call('TS.RANGE', 'k', '-', '+'))).toBe(String(samples));
    }),
  );
});

test('a Bloom filter of RedisBloom 2.0, which has no number of bits, works', async () => {
  const layer = [6, [0.01], 7, [9.585], 0, 6, Buffer.alloc(8), 0];
  const client = await load(moduleValue('MBbloom--', 3, 0, 1, 4, ...layer));
  expect(await run(client, 'BF.ADD k a', 'BF.MEXISTS k a b')).toBe('[:1 :0]');
});

test('a cuckoo filter whose count has wrapped around is repaired', async () => {
  const client = await load(moduleValue('MBbloomCF', 4, 1, 4, -1, 1, 2, 20, 1, 4, Buffer.alloc(8)));
  expect(await run(client, 'CF.ADD k a', 'CF.INFO k')).toContain('inserted :1');
  expect(client.warnings.join()).toContain('repaired a cuckoo filter');
});

test.each([200, 40_000])(
  'JSON of depth %i is kept as opaque data, also in an AOF',
  async (depth) => {
    const value = moduleValue('ReJSON-RL', 3, Buffer.from('['.repeat(depth) + ']'.repeat(depth)));
    const client = await load(value);
    expect(client.warnings.join()).toMatch(/Key "k": kept as opaque data.*recursion limit/);
    expect(await ask(client, 'JSON.GET k')).toMatch(/^-/);
    expect(showReply(await client.send('RESTORE', 'copy', 0, payloadOf(12, value)))).toBe(
      '-ERR Bad data format',
    );
    await run(client, 'CONFIG SET aof-use-rdb-preamble no appendonly yes');
    await expect
      .poll(() => text(client, 'INFO persistence'))
      .toMatch(/aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
    await client.server.close();
    const redis = opened.redis(await opened.server({ dir: client.dir, appendonly: true }));
    expect((await redis.dumpBuffer('k')).subarray(0, -10).toString('latin1')).toBe(value);
  },
);

test.each([
  ['a deleted entry above its last ID', ['XSETID s 9 MAXDELETEDID 1', 'XSETID s 2']],
  ['a node without live entries', ['XTRIM s MINID 9']],
])('a stream with %s loads', async (_what, lines) => {
  const client = await opened.client(
    await opened.server({ dir: opened.folder(), 'enable-debug-command': 'yes' }),
  );
  const before = await run(
    client,
    'XADD s 1 f v',
    'XADD s 9 f v',
    'XDEL s 9',
    ...lines,
    'XINFO STREAM s',
  );
  expect(await ask(client, 'DEBUG RELOAD')).toBe('+OK');
  expect(await ask(client, 'XINFO STREAM s')).toBe(before);
});
