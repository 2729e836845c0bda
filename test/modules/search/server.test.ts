// @slow
/** How search indexes interact with the rest of the server. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();
const GRAPH = 'TYPE INT8 DIM 2 DISTANCE_METRIC L2';
const BUILD = [
  'FT.CREATE idx PREFIX 1 d: FILTER 1 SCORE 0.5 NOFREQS STOPWORDS 1 x SCHEMA t AS w TEXT WEIGHT 2 SORTABLE g TAG SEPARATOR ; ' +
    `CASESENSITIVE s GEOSHAPE p GEO v VECTOR HNSW 8 ${GRAPH} M 5 u VECTOR SVS-VAMANA 6 ${GRAPH} f VECTOR FLAT 6 ${GRAPH}`,
  'FT.ALTER idx SCHEMA ADD n NUMERIC',
  'FT.ALIASADD other idx',
  'FT.SYNUPDATE idx 1 boy lad',
  'FT.DICTADD words one',
  'HSET d:1 t boy n 1 g a v ab',
];

async function start(options = {}, lines = BUILD) {
  const all = { 'enable-debug-command': 'yes', 'search-timeout': 0, ...options };
  const { server, client, ask, run } = await opened.start(all, lines);
  const look = async () => [
    await ask('FT.SEARCH other lad'),
    await ask('FT._LIST'),
    await ask('FT.DICTDUMP words'),
    (await ask('FT.INFO idx')).split('max_doc_id')[0],
  ];
  const keys = () => ask('FT.SEARCH idx * NOCONTENT');
  return { server, client, ask, run, look, keys };
}

const fill = (count: number) =>
  `EVAL "for i = 1, ${count} do redis.call('HSET', 'd:' .. i, 'n', i, 't', 'w' .. i) end" 0`;

test('indexes survive an RDB reload, an AOF replay, an AOF rewrite and a snapshot restore', async () => {
  const { server, ask, run, look } = await start({
    dir: opened.folder(),
    appendonly: true,
    'aof-use-rdb-preamble': false,
  });
  const before = await look();
  expect(before[0]).toContain('d:1');
  for (const line of ['DEBUG RELOAD', 'DEBUG LOADAOF', 'BGREWRITEAOF', 'DEBUG LOADAOF']) {
    await run(line);
    await expect.poll(() => ask('INFO persistence')).toContain('aof_rewrite_in_progress:0');
    expect(await look()).toEqual(before);
  }
  const snapshot = server.snapshot();
  await run('DEL d:1', 'FT.CREATE later SCHEMA t TEXT');
  server.restore(snapshot);
  expect(await look()).toEqual(before);
});

test.each(['disabled', 'swapdb'])(
  "a replica has exactly its master's indexes (repl-diskless-load %s)",
  async (way) => {
    const master = await start({ clock: 'manual' });
    const replica = await start({ dir: opened.folder(), 'repl-diskless-load': way }, [
      'FT.CREATE own SCHEMA t TEXT',
      `REPLICAOF 127.0.0.1 ${master.server.port}`,
    ]);
    await expect.poll(replica.look).toEqual(await master.look());
    await master.run(
      'FT.DROPINDEX other DD',
      'FT.CREATE idx TEMPORARY 2 SCHEMA t TEXT',
      'HSET a t b',
    );
    await expect.poll(replica.keys).toBe('[:1 "a"]');
    expect(await master.keys()).toBe('[:1 "a"]');
    master.server.advance(3000);
    await expect.poll(replica.keys).toBe('-No such index idx');
    expect(await replica.ask('DBSIZE')).toBe(':0');
  },
);

test('a TEMPORARY index that was in use on the master survives a promotion', async () => {
  const master = await start({ clock: 'manual' }, [
    'FT.CREATE idx TEMPORARY 6 SCHEMA t TEXT',
    'HSET a t b',
  ]);
  const replica = await start({ clock: 'manual' }, [`REPLICAOF 127.0.0.1 ${master.server.port}`]);
  await expect.poll(replica.keys).toBe('[:1 "a"]');
  replica.server.advance(10_000);
  await replica.run('REPLICAOF NO ONE');
  replica.server.advance(5000);
  expect(await replica.ask('DBSIZE')).toBe(':1');
  replica.server.advance(2000);
  await expect.poll(() => replica.ask('DBSIZE')).toBe(':0');
});

test("an RDB file has RediSearch's layout, and index data of a later version is preserved", async () => {
  const options = { dir: opened.folder(), rdbchecksum: false };
  const file = join(options.dir, 'dump.rdb');
  await (
    await start(options, ['FT.CREATE i SCHEMA n NUMERIC', 'FT.SUGADD k a 1', 'SAVE'])
  ).server.close();
  const hex = (text: string) => text.replaceAll(' ', '');
  const index = hex(
    'f7 817edfe29dd7b1d015 0201 0201 05026900 024053 0201 05026e00 0200 0202 0200 0281ffffffffffffffff' +
      '05054841534800 0201 050100 0200 0200 0200 0200 04000000000000f03f 0200 0200 0200 00',
  );
  const dump = readFileSync(file, 'hex');
  expect(dump).toContain(index);
  expect(dump).toContain(hex('81b6b89eb72a5ed001 0201 05026100 04000000000000f03f 050100 00'));
  const later = index.replace('d015', 'd063');
  writeFileSync(file, dump.replace(index, later), 'hex');
  expect(await (await start(options, ['SAVE'])).ask('FT._LIST')).toBe('[]');
  expect(readFileSync(file, 'hex')).toContain(later);
});

test('an index follows renames, overwrites, SWAPDB, flushes and expiry in database 0', async () => {
  const { server, ask, run, keys } = await start({ clock: 'manual' });
  for (const [lines, found] of [
    ['RENAME d:1 out', '[:0]'],
    ['COPY out d:2', '[:1 "d:2"]'],
    ['SWAPDB 0 1', '[:0]'],
    ['SWAPDB 0 1,SELECT 1,FLUSHDB,HSET d:9 n 1', '[:1 "d:2"]'],
    ['SELECT 0,SET d:2 text', '[:0]'],
    ['DEL d:2,HSET d:3 n 1,HDEL d:3 n', '[:0]'],
    ['HSET d:3 n 1,PEXPIRE d:3 1', '[:0]'],
    ['HSET d:4 n 1,HPEXPIRE d:4 1 FIELDS 1 n', '[:0]'],
  ]) {
    await run(...lines.split(','));
    server.advance(200);
    expect(await keys(), lines).toBe(found);
  }
  await run(
    'MULTI',
    fill(400),
    `EVAL "return #redis.call('FT.SEARCH', 'idx', '*', 'LIMIT', 0, 999)" 0`,
    'FLUSHDB',
    'FT._LIST',
  );
  expect(await ask('EXEC')).toBe('[null-bulk :801 +OK []]');
});

test('an index neither shows nor deletes keys that ACLs deny', async () => {
  const { ask, run, keys } = await start();
  await run('FT.AGGREGATE idx * WITHCURSOR COUNT 1', 'SELECT 1');
  for (const pattern of ['~d:', '~d:?', '~d:1*', '%W~d:*', '~* db=1']) {
    await run(`ACL SETUSER u reset on nopass +@all ${pattern}`, 'AUTH u x');
    for (const line of [
      'FT.SEARCH other *',
      'FT.TAGVALS idx g',
      'FT.CURSOR READ idx 1',
      `EVAL "return redis.call('FT.SEARCH', 'idx', '*')" 0`,
    ]) {
      expect(await ask(line), line).toContain('NOPERM');
    }
  }
  await run('ACL SETUSER u alldbs resetkeys %R~d*', 'SELECT 0');
  expect(await keys()).toBe('[:1 "d:1"]');
  expect(await ask('FT.DROPINDEX idx DD')).toContain('NOPERM');
  expect(await ask('FT.CREATE i PREFIX 1 d TEMPORARY 1 SCHEMA t TEXT')).toContain('NOPERM');
});

test('an index counts as used memory, and shrinks with eviction', async () => {
  const { ask, run } = await start({ 'maxmemory-policy': 'allkeys-random' }, [fill(2000)]);
  const used = async () => Number(/used_memory:(\d+)/.exec(await ask('INFO memory'))![1]);
  const before = await used();
  await run(...BUILD, 'FT.SEARCH idx *');
  const indexBytes = (await used()) - before;
  expect(indexBytes).toBeGreaterThan(2000 * 200);
  const limit = before + Math.round(indexBytes / 2);
  await run(`CONFIG SET maxmemory ${limit}`);
  await expect.poll(used).toBeLessThan(limit + indexBytes / 20);
  await run('CONFIG SET maxmemory 0');
  const left = await ask('DBSIZE');
  expect(Number(left.slice(1))).toBeGreaterThan(500);
  expect(await ask('FT.SEARCH idx * LIMIT 0 0')).toBe(`[${left}]`);
});

test('a long query does not block other clients, and stops at its timeout', async () => {
  const logged: string[] = [];
  const log = { warn: (line: string) => logged.push(line) };
  const { server, ask, run } = await start({ log }, [...BUILD, fill(3000), 'FT.SEARCH idx *']);
  const slow = `FT.SEARCH idx "${'~@n:[0 inf] '.repeat(300)}" LIMIT 0 0`;
  const answer = ask(slow);
  await expect
    .poll(() => String(server.call('INFO', 'clients')), { interval: 1 })
    .toContain('blocked_clients:1');
  for (let i = 1; i <= 3000; i += 7) server.call('HSET', `d:${i}`, 'g', 'changed');
  expect(await answer).toMatch(/^\[:3000\]$/);
  expect(await ask('FT.SEARCH idx * NOCONTENT SORTBY n LIMIT 1 2')).toBe('[:3000 "d:2" "d:3"]');
  // A partial result must be configured, in both protocols.
  for (const protocol of [3, 2]) {
    await run(`HELLO ${protocol}`);
    expect(await ask(`${slow} TIMEOUT 1`)).toBe('-Timeout limit was reached');
  }
  await run('FT.CONFIG SET ON_TIMEOUT return');
  expect(await ask(`${slow} TIMEOUT 1`)).toMatch(/^\[:\d+\]$/);
  await run('FT.CONFIG SET ON_TIMEOUT auto');
  expect(await ask(`${slow} TIMEOUT 1`)).toBe('-Timeout limit was reached');
  await run('HELLO 3');
  expect(await ask(`${slow} TIMEOUT 1`)).toContain('"warning": ["Timeout limit was reached"]');
  await run('FT.CONFIG SET ON_TIMEOUT fail');
  expect(await ask(`${slow} TIMEOUT 1`)).toBe('-Timeout limit was reached');
  expect(await ask('INFO modules')).toMatch(
    /query_errors_timeout:4\D.*query_warnings_timeout:2\D/s,
  );
  expect(logged.join()).toContain('A query on index "idx" timed out after 1 ms');
});

test('random queries match a linear scan of the documents', async () => {
  const { server, ask } = await start({}, BUILD.slice(0, 2));
  const below = seeded(1);
  type Fields = { n: number; g: number; t: number };
  const docs = new Map<string, Fields>();
  function query(depth: number): [string, (doc: Fields) => boolean] {
    const [kind, x, y] = [below(depth > 0 ? 6 : 3), below(40), below(40)];
    if (kind === 0) return [`@n:[(${x} ${y}]`, ({ n }) => n > x && n <= y];
    if (kind === 1) return [`@g:{${x}|${y}}`, ({ g }) => g === x || g === y];
    if (kind === 2) return [`${x % 3}`, ({ t }) => t === x % 3];
    const [[a, isA], [b, isB]] = [query(depth - 1), query(depth - 1)];
    if (kind === 3) return [`-(${a})`, (doc) => !isA(doc)];
    return kind === 4
      ? [`(${a} ${b})`, (doc) => isA(doc) && isB(doc)]
      : [`(${a}|${b})`, (doc) => isA(doc) || isB(doc)];
  }
  for (let round = 0; round < 60; round++) {
    for (let i = 0; i < 50; i++) {
      const [key, doc] = [`d:${below(1500)}`, { n: below(40), g: below(40), t: below(3) }];
      docs.delete(key);
      if (below(6) === 0) server.call('DEL', key);
      else {
        server.call('HSET', key, ...Object.entries(doc).flat());
        docs.set(key, doc);
      }
    }
    const [text, fits] = query(3);
    const found = [...docs].filter(([, doc]) => fits(doc)).sort((a, b) => a[1].n - b[1].n);
    const count = 1 + below(900);
    const rows = found.slice(0, count).map(([key, { n }]) => ` "${key}" ["n" "${n}"]`);
    expect(
      await ask(`FT.SEARCH idx "${text}" DIALECT 2 RETURN 1 n SORTBY n LIMIT 0 ${count}`),
      text,
    ).toBe(`[:${found.length}${rows.join('')}]`);
  }
});

test('mutated commands cause no internal error', async () => {
  const { client } = await start();
  const below = seeded(2);
  const odd = [
    ...'()[]{}|@$*%"\'\\-~:,\0é',
    '',
    '=>',
    '0',
    '1e99',
    'nan',
    '__proto__',
    'constructor',
    '4294967296',
  ];
  const lines = [
    'FT.DROPINDEX idx DD',
    ...BUILD,
    'HSET d:2 t boy,toy p 1,2 s POLYGON((0\t0,0\t1,1\t1,0\t0)) f ab v cd',
    `FT.SEARCH idx (@w:(bo*|%toy%|w'b?y')=>{$slop:1}|"boy,toy"|-@g:{a|b*}@n:[(1,2]|@p:[1,2,3,km])=>[KNN\t2\t@v\t$q] PARAMS 2 q ab DIALECT 2 SUMMARIZE LEN 2 HIGHLIGHT SORTBY w`,
    'FT.EXPLAIN idx @f:[VECTOR_RANGE,9,$q]|@s:[WITHIN,$s] PARAMS 4 q ab s POINT(1\t1) DIALECT 3',
    "FT.AGGREGATE idx * LOAD * APPLY split(timefmt(@n*2,'%c'),':') AS x FILTER !geodistance(@p,1,2)||parsetime(@t,'%b') GROUPBY 1 @x REDUCE QUANTILE 2 @n 0.5 SORTBY 1 @x MAX 2 WITHCURSOR COUNT 1",
    'FT.PROFILE idx HYBRID QUERY SEARCH boy VSIM @v $q KNN 2 K 2 COMBINE RRF 2 WINDOW 2 LOAD 1 @n PARAMS 2 q ab',
    'FT.SPELLCHECK idx bo DISTANCE 2 TERMS INCLUDE words',
  ];
  for (let round = 0; round < Number(process.env.FUZZ_ROUNDS ?? 60); round++) {
    const requests = lines.flatMap((line) => {
      const parts = line.match(/\w+|./g)!;
      return [
        parts.toSpliced(4 + below(parts.length - 4), below(3), odd[below(odd.length)]).join(''),
        line,
      ];
    });
    const answers = await client.pipeline(requests.map((line) => line.split(' ')));
    expect(requests.filter((_, i) => answers[i].raw.includes('internal error'))).toEqual([]);
    await client.send('FLUSHDB');
  }
});

test.each([
  ['HSET d:2 t bob', ''],
  ['HSET d:2 t annie', ' ["t" "annie"]'],
  ['DEBUG SET-ACTIVE-EXPIRE 0,HPEXPIRE d:2 1 FIELDS 1 t', ''],
  ['SELECT 1,HSET d:2 t bob,SWAPDB 0 1,SELECT 0', ''],
  ['FT.ALTER idx SCHEMA ADD u TEXT,HSET d:2 t bob u ann', ''],
])('a cursor matches a key again after %s', async (lines, row) => {
  const { ask, run, server } = await start({ clock: 'manual' }, [
    'FT.CREATE idx SCHEMA t TEXT',
    'HSET d:1 t ann',
    'FT.SEARCH idx *',
    'HSET d:2 t ann x 1',
    'FT.AGGREGATE idx @t:ann* LOAD 1 @t WITHCURSOR COUNT 1',
  ]);
  await run(...lines.split(','));
  server.advance(5);
  expect(await ask('FT.CURSOR READ idx 1 COUNT 5')).toBe(`[[:${row ? 1 : 0}${row}] :0]`);
});
