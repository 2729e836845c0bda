// @slow
/** Time series as keys: labels and rules as keys change, RDB files, ACLs and blocking reads. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeReplies, type Row } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';
import { type RespClient, say, showReply } from '../../support/resp-client.js';

const opened = new Opened();
const found = (keys: string): Row => ['TS.QUERYINDEX a=b', `[${keys}]`, `~[${keys}]`];
const RULE = ['TS.CREATE s LABELS a b', 'TS.CREATE d', 'TS.CREATERULE s d AGGREGATION sum 10'];

const start = opened.starter({ 'enable-debug-command': 'yes' });

/** @returns the last answer */
async function run(client: RespClient, ...lines: string[]): Promise<string> {
  const answers = (await client.pipeline(lines.map((line) => line.split(' ')))).map(({ reply }) =>
    showReply(reply),
  );
  expect(answers.filter((answer) => answer.startsWith('-'))).toEqual([]);
  return answers.at(-1)!;
}

describeReplies('labels follow their keys', [
  'TS.CREATE k LABELS a b',
  'RENAME k l',
  'COPY l c',
  `EVAL "return redis.call('RESTORE', 'r', 0, redis.call('DUMP', 'l'))" 0`,
  found('"c" "l" "r"'),
  'MOVE c 1',
  'SET r text',
  'DEBUG RELOAD',
  found('"l"'),
  'SWAPDB 0 1',
  found('"c"'),
  'DEBUG SET-ACTIVE-EXPIRE 0',
  'PEXPIRE c 1',
  'DEBUG SLEEP 0.005',
  found(''),
  'SELECT 1',
  'COPY l m',
  'TS.ALTER l LABELS',
  found('"m"'),
  'FLUSHALL',
  found(''),
]);

describeReplies('a rule follows new names, and ends with either key', [
  ...RULE,
  'TS.ADD s 1 5',
  'RENAME s t',
  'RENAME d e',
  'DEBUG RELOAD',
  'TS.ADD t 10 1',
  ['TS.GET e', /^\[:0 .5/],
  'COPY t c',
  ['TS.INFO c', /rules:? (\[\]|\{\})/],
  'DEL e',
  'TS.CREATE e',
  'TS.ADD t 20 1',
  ['TS.GET e', '[]'],
  'TS.CREATERULE t e AGGREGATION max 10',
  'MOVE t 1',
  ['TS.INFO e', /sourceKey:? null/],
  'SELECT 1',
  'MOVE t 0',
  'SELECT 0',
  'TS.MADD t 30 1 t 40 1',
  ['TS.GET e', '[]'],
]);

describeReplies('labels show nothing of keys that the user may not read', [
  'TS.ADD mine 1 1 LABELS a b who me',
  'TS.ADD other 1 1 LABELS a b who secret',
  'ACL SETUSER u on nopass +@all ~mine %W~other "(+get ~*)"',
  'AUTH u x',
  found('"mine"'),
  ['TS.QUERYLABELS VALUES who', /\["me"\]/],
  ['TS.MGET FILTER who=me', /"mine"/],
  ...['MGET FILTER a=b', 'MRANGE - + FILTER a=b', 'NRANGE 2 mine other - +'].map(
    (line): Row => [`TS.${line}`, /^-NOPERM/],
  ),
  [`EVAL "return redis.call('TS.MGET', 'FILTER', 'a=b')" 0`, /^-NOPERM/],
]);

test.each([
  ['TS.ADD s 10 1', '["s"]'],
  ['RENAME s t', '["t"]'],
  ['RENAME d e', '["s"]'],
  ['DEL s d', '[]'],
  ['FLUSHDB', '[]'],
])('a running BGSAVE does not see %s', async (change, keys) => {
  const client = await start({ dir: opened.folder() });
  expect(await run(client, ...RULE, 'TS.ADD s 1 5', 'BGSAVE', change, 'TS.QUERYINDEX a=b')).toBe(
    keys,
  );
  await expect
    .poll(() => say(client, 'INFO persistence'), { interval: 5, timeout: 20_000 })
    .toContain('rdb_bgsave_in_progress:0');
  expect(await run(client, 'DEBUG RELOAD NOSAVE', 'TS.GET d')).toBe('[]');
  expect(await run(client, 'TS.ADD s 20 1', 'TS.GET d')).toBe('[:0 +5]');
});

test("a replica uses its master's timestamps, defaults and compaction rules", async () => {
  const master = await start({
    'repl-diskless-sync-delay': 0,
    'ts-compaction-policy': 'max:1s:1d:5m',
    'ts-duplicate-policy': 'sum',
  });
  const replica = await start({ 'ts-compaction-policy': 'min:1s:0m' });
  await run(replica, `REPLICAOF 127.0.0.1 ${master.server.port}`);
  await expect
    .poll(() => say(replica, 'ROLE'), { interval: 5, timeout: 20_000 })
    .toContain('connected');
  await run(
    master,
    'TS.ADD k 7 1',
    'TS.ADD k 7 2',
    'TS.ADD k * 1',
    'TS.MADD k * 1 no 1 1',
    'TS.INCRBY n 1',
    'TS.CREATE ns RETENTION 9007199254740993',
    'TS.MADD ns 1766725200999999745 1 ns 1766725200999999746 2',
    'WAIT 1 0',
  );
  expect(await run(replica, 'TS.MGET FILTER aggregation=MAX')).toBe(
    '[["k_MAX_1000_5" [] [:5 +3]] ["n_MAX_1000_5" [] []]]',
  );
  expect(await run(replica, 'DEBUG DIGEST')).toBe(await run(master, 'DEBUG DIGEST'));
});

test.each([
  ['TS.MADD s 10 2 s 20 3', '[[:0 +5] [:10 +2]]'],
  ['DEL d', '[]'],
])('TS.READ BLOCK is unblocked by %s', async (line, reply) => {
  const client = await start();
  await run(client, ...RULE, 'TS.ADD s 1 5');
  const answer = say(await opened.client(client.server), 'TS.READ d $ BLOCK 0 2');
  await expect
    .poll(() => say(client, 'INFO clients'), { interval: 5 })
    .toContain('blocked_clients:1');
  await run(client, line);
  expect(await answer).toBe(reply);
});

test('the AOF keeps the default compaction rule of a series with the maximum number of labels', async () => {
  const options = { dir: opened.folder(), appendonly: true, 'ts-compaction-policy': 'max:1s:1d' };
  const first = await start(options);
  const add = `TS.ADD k 1 5 LABELS${' a b'.repeat(10_000)}`;
  expect(await say(first, `${add} a b`)).toContain('10000 labels at most');
  await run(first, add);
  await first.server.close();
  expect(await run(await start(options), 'TS.GET k_MAX_1000 LATEST')).toBe('[:0 +5]');
});

test('long results are complete and ordered', async () => {
  const client = await start();
  const keys = Array.from({ length: 600 }, (_, i) => `"k${i}"`);
  await run(client, ...keys.map((_, i) => `TS.ADD k${i} ${(7 * i) % 600} 1 LABELS a b`));
  const ones = keys.map((_, i) => `[:${i} +1]`).join(' ');
  expect(await run(client, 'TS.QUERYINDEX a=b')).toBe(`[${keys.toSorted().join(' ')}]`);
  expect(await run(client, 'TS.MRANGE - + FILTER a=b GROUPBY a REDUCE sum')).toBe(
    `[["a=b" [] [${ones}]]]`,
  );
});

test("a DUMP payload has Redis's layout, byte for byte", async () => {
  const client = await start({ rdbcompression: false });
  await run(
    client,
    'TS.CREATE k CHUNK_SIZE 48 LABELS a b',
    'TS.MADD k 1000 1 k 2000 2 k 3000 2 k 4010 3.5',
  );
  const parts = [
    '07 81 4d20c1f9360f1007',
    '05016b 0200 0230 0202', // name, retention, chunk size, encoding
    '024faa 040000000000000c40 0204', // the last sample, their number
    '0201 0200', // policy, source
    '0201 050161 050162 0200 0201', // labels, rules, chunks
    '0230 0204 023f 02813ff0000000000000 0243e8', // bytes, samples, bits, the first sample
    '024faa 0243f2 0281400c000000000000 020c 0232', // time, step, value, window
    `0530 ${'87be83f27f52b360'.padEnd(96, '0')} 00`,
  ];
  const { bytes } = (await client.send('DUMP', 'k')) as { bytes: Buffer };
  expect(bytes.subarray(0, -10).toString('hex')).toBe(parts.join('').replaceAll(' ', ''));
});

test.each([
  [7, 'TS.CREATE k,TS.CREATERULE k d AGGREGATION max 10'],
  [7, 'TS.CREATE k,TS.CREATERULE k d AGGREGATION first 10,TS.ADD k 1 1'],
  [7, 'TS.ADD k 1 nan,TS.ADD k 2 1,TS.DEL k 1 1'],
  [7, 'TS.ADD k 1 nan,TS.ADD k 1 1 ON_DUPLICATE LAST'],
  [7, 'TS.ADD k 1 nan ENCODING UNCOMPRESSED,TS.ADD k 1 1 ON_DUPLICATE LAST'],
  [8, 'TS.CREATE k IGNORE 5 0'],
  [8, 'TS.CREATE k IGNORE 0 0.5'],
  [9, 'TS.ADD k 1 nan,TS.ADD k 2 1'],
  [9, 'TS.CREATE k,TS.CREATERULE k d AGGREGATION countall 10'],
])('a series is saved in version %i after %s', async (version, lines) => {
  const client = await start({ dir: opened.folder() });
  await run(client, 'TS.CREATE d', ...lines.split(','));
  const dump = async () => ((await client.send('DUMP', 'k')) as { bytes: Buffer }).bytes;
  const before = await dump();
  expect(before[9]).toBe(version);
  expect(await run(client, 'DEBUG RELOAD')).toBe('+OK');
  expect(await dump()).toEqual(before);
});

test.each([
  ['03', ''],
  ['04', '0200'],
])(
  'RESTORE loads format %s of RedisTimeSeries 1.4, without its rules',
  async (version, overflow) => {
    const client = await start();
    const zero = '040000000000000000';
    const payload = (rest: string) =>
      Buffer.from(
        `07814d20c1f9360f10${version}${rest}00 0900 0000000000000000`.replaceAll(' ', ''),
        'hex',
      );
    // The name, the settings, the last sample, the number of samples and the policy.
    const head = `05016b 0200 0210 0201 0207 ${zero} 0201 0200`;
    const chunks = `0201 0207 0201 0210 0510 07${'00'.repeat(15)}`;
    const avgRule = `050164 020a 0204 0200 ${zero} ${zero} ${overflow}`;
    const maxRule = `050165 020a 0202 0200 ${zero} ${zero} 050101`;
    await run(client, 'DEBUG SET-SKIP-CHECKSUM-VALIDATION 1');
    await client.send(
      'RESTORE',
      's',
      '0',
      payload(`${head} 0200 0200 0202 ${avgRule} ${maxRule} ${chunks}`),
    );
    await client.send('RESTORE', 'd', '0', payload(`${head} 0201 050173 0200 0200 ${chunks}`));
    for (const key of ['s', 'd']) {
      expect(await run(client, `TS.RANGE ${key} - +`)).toBe('[[:7 +0]]');
      expect(await run(client, `TS.INFO ${key}`)).toContain('+sourceKey null-bulk +rules []');
    }
  },
);

// Written by RedisTimeSeries (commit b04f067a, toward 8.10) in Redis 7.4. The expected values are
// that server's.
test('open compaction buckets in an RDB file from Redis close with the same values as in Redis', async () => {
  const dir = opened.folder();
  copyFileSync(new URL('./files/rules.rdb', import.meta.url), join(dir, 'dump.rdb'));
  const client = await start({ dir });
  await run(client, 'DEBUG RELOAD', 'TS.MADD s 300 2 s 301 nan s 302 4 s 400 1');
  const closed = {
    min: '2',
    max: '9.3',
    sum: '23.9',
    avg: '4.779999999999999',
    count: '5',
    first: '6.3',
    last: '4',
    range: '7.300000000000001',
    'std.p': '2.7286626761107717',
    'std.s': '3.0507376157250885',
    'var.p': '7.445599999999999',
    'var.s': '9.306999999999999',
    twa: '5.482121745249825',
    countnan: '1',
    countall: '6',
  };
  for (const [key, value] of Object.entries(closed))
    expect(await run(client, `TS.GET ${key}`), key).toBe(`[:207 +${value}]`);
  expect(await run(client, 'TS.MRANGE 144 169 FILTER room=hall')).toBe(
    '[["s" [] [[:144 +7.3] [:169 +3.3]]]]',
  );
  expect(await run(client, 'TS.RANGE plain - + AGGREGATION sum 100')).toBe('[[:0 +153]]');
});
