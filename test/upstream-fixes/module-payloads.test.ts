// @slow
/**
 * RESTORE of module values whose sizes and counts are false, which every module has had to fix. Each field of a
 * valid payload gets extreme values in turn. The payload is refused, or it gives a value that works and loads again.
 */
import { expect, test } from 'vitest';
import { atOnce } from '../../src/datastructs/work.js';
import { ChunkWriter } from '../../src/formats/rdb/chunk-writer.js';
import { ModuleOpcode, moduleId } from '../../src/formats/rdb/format.js';
import { PartReader, PartWriter } from '../../src/formats/rdb/module-parts.js';
import type { RespdServer } from '../../src/index.js';
import type { ModuleValue } from '../../src/keyspace/module/module-value.js';
import { payloadOf, startOn } from '../support/foreign-data.js';
import { Opened } from '../support/opened.js';
import { showReply, wordsOf } from '../support/resp-client.js';

const opened = new Opened();
const INTEGERS = [
  0n,
  1n,
  2n ** 31n,
  2n ** 32n,
  2n ** 52n,
  2n ** 53n - 1n,
  2n ** 53n,
  2n ** 63n - 1n,
  -1n,
];
const DOUBLES = [0, -1, 2 ** 53 - 1, 1e308, Infinity, Number.NaN];
/** The RDB type and the module's ID. */
const HEAD_BYTES = 10;

/** The key `k` as a slot migration sends it. Unlike DUMP, that includes compaction rules. */
function serialized({ core }: RespdServer): Buffer {
  const [db] = core.keyspace.databases;
  const value = db.objectOf(db.find(Buffer.from('k'), 0, 1, 0)) as ModuleValue;
  const chunk = new ChunkWriter(false);
  atOnce(new PartWriter(chunk, { at: Infinity }).value(value));
  return Buffer.concat([Buffer.of(7), chunk.take()]);
}

const asPayload = (value: Buffer) => payloadOf(11, value.toString('latin1'));

/** Yields a description and a payload. */
function* variantsOf(value: Buffer): Generator<[string, Buffer]> {
  const input = new PartReader(value.subarray(HEAD_BYTES), Error);
  for (let field = 0; input.remaining > 1; field++) {
    const at = value.length - input.remaining;
    for (const other of replacements(input, value[at])) {
      const chunk = new ChunkWriter(false);
      const out = new PartWriter(chunk, { at: Infinity });
      if (typeof other === 'bigint') out.unsigned(other);
      else if (typeof other === 'number') out.double(other);
      else out.string(other);
      const parts = [value.subarray(0, at), chunk.take(), value.subarray(-input.remaining)];
      yield [`field ${field} = ${other}`, asPayload(Buffer.concat(parts))];
    }
  }
}

function replacements(input: PartReader, tag: number): (bigint | number | Uint8Array)[] {
  if (tag === ModuleOpcode.Uint) return [input.signedExact() + 1n, ...INTEGERS];
  if (tag === ModuleOpcode.Double) return [input.double() + 1, ...DOUBLES];
  const { length } = input.view();
  return [0, length >> 1, length, length + 8].map((n) => new Uint8Array(n).fill(255));
}

const SERIES = 'TS.MADD k 1 1 k 5 2.5 k 9 7; TS.RANGE k - + AGGREGATION twa 4; TS.DEL k 5 5';

test.each([
  ['BF.RESERVE k 0.1 1', 'BF.MADD k a b $; BF.INFO k; BF.SCANDUMP k 0'],
  ['CF.RESERVE k 4', 'CF.INSERT k ITEMS a b $; CF.DEL k a; CF.SCANDUMP k 0'],
  ['CF.RESERVE k 64', 'CF.INSERT k ITEMS a $; CF.DEL k a; CF.ADD k b'],
  ['CMS.INITBYDIM k 2 2', 'CMS.INCRBY k $ 3; CMS.MERGE k 1 k; CMS.INFO k'],
  ['TOPK.RESERVE k 2 2 2 0.9', 'TOPK.INCRBY k a 9 $ 99; TOPK.LIST k WITHCOUNT'],
  ['TDIGEST.CREATE k', 'TDIGEST.ADD k 1 $; TDIGEST.TRIMMED_MEAN k 0 1; TDIGEST.MERGE k 1 k'],
  ['TDIGEST.CREATE k COMPRESSION 10', 'TDIGEST.ADD k 1 $'],
  ['TS.CREATE k CHUNK_SIZE 48 LABELS a b', `TS.ADD k $ 1; ${SERIES}; TS.INFO k DEBUG`],
  ['TS.CREATE k CHUNK_SIZE 48 UNCOMPRESSED', `TS.ADD k $ 1; ${SERIES}`],
  ['CONFIG SET ts-compaction-policy twa:4m:0m;avg:50m:0m', `TS.ADD k $ 1; ${SERIES}`],
  ['VADD k REDUCE 2 VALUES 2 1 0 a SETATTR {}', 'VADD k REDUCE 2 VALUES 2 1 $ $; VSIM k ELE a'],
  ['VADD k VALUES 1 1 a NOQUANT', 'VADD k VALUES 1 $ $ NOQUANT; VREM k a; VSIM k VALUES 1 1'],
  ['JSON.SET k . []', 'JSON.ARRAPPEND k . $'],
  ['FT.SUGADD k ab 1', 'FT.SUGADD k ab $ INCR; FT.SUGGET k a FUZZY'],
])('%s', async (create, uses) => {
  const linesWith = (item: string) => uses.replaceAll('$', item).split('; ');
  const client = await opened.start({}, [create, ...linesWith('20')]);
  const restore = async (payload: Buffer) =>
    showReply(await client.send('RESTORE', 'k', 0, payload, 'REPLACE'));
  for (const [what, payload] of variantsOf(serialized(client.server))) {
    const reply = await restore(payload);
    expect.soft(['+OK', '-ERR Bad data format'], what).toContain(reply);
    if (reply !== '+OK') continue;
    for (const { raw } of await client.pipeline(linesWith('30').map(wordsOf)))
      expect.soft(String(raw), what).not.toMatch(/internal error|\nnan/);
    const saved = asPayload(serialized(client.server));
    expect.soft(await restore(saved), what).toBe('+OK');
  }
});

test('hide-user-data-from-log covers load warnings (RedisJSON 1474, RedisTimeSeries 1837)', async () => {
  const { server } = await opened.start({}, ['TS.CREATE k']);
  const moduleIdOnly = serialized(server).toString('latin1', 1, HEAD_BYTES);
  const file = `REDIS0011\x07\x07private${moduleIdOnly}\0\xff${'\0'.repeat(8)}`;
  const { warnings } = await startOn(opened, Buffer.from(file, 'latin1'), {
    'hide-user-data-from-log': true,
  });
  expect(warnings.join()).toContain('Key *redacted*');
  expect(warnings.join()).not.toContain('private');
});

test('a Bloom filter with the greatest item count loads again after BF.ADD', async () => {
  const client = await opened.start({}, ['BF.RESERVE k 0.1 50', 'BF.MADD k a b c']);
  // The filter and its layer both have the count, so the sweep cannot change it.
  const [three, greatest] = ['\x02\x03', '\x02\x81\x00\x1f\xff\xff\xff\xff\xff\xff'];
  const value = serialized(client.server).toString('latin1').replaceAll(three, greatest);
  await client.send('RESTORE', 'k', 0, payloadOf(11, value), 'REPLACE');
  await client.run('BF.ADD k d');
  expect(await client.ask('BF.CARD k')).toBe(`:${2 ** 53 - 1}`);
  const saved = asPayload(serialized(client.server));
  expect(showReply(await client.send('RESTORE', 'copy', 0, saved))).toBe('+OK');
});

test.each([
  { source: 'secret', destination: 'k' },
  { source: 'k', destination: 'secret' },
])(
  'restoring a rule from $source to $destination needs access to both',
  async ({ source, destination }) => {
    const admin = await opened.start({}, [
      'TS.CREATE k',
      'TS.CREATE secret',
      `TS.CREATERULE ${source} ${destination} AGGREGATION sum 10`,
      `TS.ADD ${source} 1 42`,
      'ACL SETUSER u on nopass +@all ~k',
    ]);
    const payload = asPayload(serialized(admin.server));
    const user = await opened.client(admin.server);
    await user.send('AUTH', 'u', 'x');
    const restoreWith = async (patterns: string) => {
      await admin.run(`ACL SETUSER u resetkeys ${patterns}`);
      return showReply(await user.send('RESTORE', 'k', 0, payload, 'REPLACE'));
    };
    // This ends the rule, but `secret` still names `k`.
    await admin.run('DEL k', 'TS.CREATE k');

    for (const patterns of ['~k', '~k %R~secret', '~k %W~secret'])
      expect.soft(await restoreWith(patterns)).toMatch(/^-NOPERM .*compaction rule/);
    expect(await admin.ask(`TS.GET ${destination} LATEST`)).toBe('[]');

    expect(await restoreWith('~k ~secret')).toBe('+OK');
    expect(await admin.ask(`TS.GET ${destination} LATEST`)).toBe('[:0 +42]');
  },
);

test.each([
  ['a JSON array with a false length', 'ReJSON-RL', '\x02\x40\x40\x02\x80\xff\xff\xff\xff', /Bad/],
  ['JSON arrays without end', 'ReJSON-RL', '\x02\x40\x40\x02\x01'.repeat(50_000), /Bad/],
  ['an index of RediSearch 1', 'ft_index0', '\x02\x01', /OK/],
])('%s does no harm (RedisJSON 1600, RediSearch 10817, 10872)', async (_, type, fields, reply) => {
  const client = await opened.start({ 'enable-debug-command': 'yes' });
  const id = new ChunkWriter(false);
  id.countSigned(moduleId(type, 0));
  const payload = payloadOf(11, `\x07${id.take().toString('latin1')}${fields}\0`);
  expect(showReply(await client.send('RESTORE', 'k', 0, payload))).toMatch(reply);
  await client.run('DEBUG RELOAD');
});
