/** Definitions on their way from and to files and other servers. The expected forms follow RediSearch's source. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';

const opened = new Opened();
const vector = (type: string, dimensions = 2) =>
  `TYPE ${type} DIM ${dimensions} DISTANCE_METRIC L2`;
const FLOATS = vector('FLOAT32');

async function start(appendonly = false) {
  const dir = opened.folder();
  const options = { dir, appendonly, rdbchecksum: false, 'enable-debug-command': 'yes' };
  const { server, ask, run } = await opened.start(options);
  const schema = async () => (await ask('FT.INFO i')).split('num_docs')[0];
  const aof = join(dir, 'appendonlydir', 'appendonly.aof.1.incr.aof');
  return { server, ask, run, schema, aof, rdb: join(dir, 'dump.rdb') };
}

function searchCommandsIn(aof: string): string[] {
  return readFileSync(aof, 'utf8')
    .split(/\*\d+\r\n/)
    .map((command) => command.replace(/\$\d+\r\n(.*)\r\n/g, '$1 ').trim())
    .filter((command) => command.includes('FT.'));
}

test("schemas in either grammar are propagated in RediSearch's, and load again", async () => {
  const { aof, ask, run, schema } = await start(true);
  const every =
    'FILTER 1 LANGUAGE german LANGUAGE_FIELD l SCORE 0 SCORE_FIELD s PAYLOAD_FIELD p TEMPORARY 99 INDEXALL ENABLE ' +
    `SKIPINITIALSCAN STOPWORDS 0 NOFREQS SCHEMA é AS v VECTOR HNSW 14 ${FLOATS} M 5 EF_CONSTRUCTION 6 EF_RUNTIME 7 EPSILON 0.5`;
  for (const [given, created, ...added] of [
    [every, every],
    ['SCHEMA name TEXT SORTABLE weight NUMERIC', 'SCHEMA name TEXT SORTABLE', 'weight NUMERIC'],
    ['SCHEMA a GEO unf GEOSHAPE FLAT flat GEO', 'SCHEMA a GEO', 'unf GEOSHAPE FLAT', 'flat GEO'],
    ['NOSCOREIDX ASYNC TEMPORARY 0 SCHEMA a GEOSHAPE SORTABLE UNF', 'SCHEMA a GEOSHAPE'],
    ['TEMPORARY -1 SCHEMA a TEXT WEIGHT -1', 'SCHEMA a TEXT WEIGHT 0'],
    [
      'SCHEMA a TEXT UNF SORTABLE NOSTEM PHONETIC DM:EN',
      'SCHEMA a TEXT PHONETIC dm:en NOSTEM SORTABLE UNF',
    ],
    [
      'SCHEMA a TAG SORTABLE INDEXMISSING SEPARATOR ;',
      'SCHEMA a TAG SEPARATOR ; INDEXMISSING SORTABLE',
    ],
  ]) {
    await run('FLUSHDB', `FT.CREATE i PREFIX 1 d ${given}`);
    const before = await schema();
    await run('DEBUG LOADAOF');
    expect(await schema()).toBe(before);
    expect(searchCommandsIn(aof).slice(-1 - added.length)).toEqual([
      `_FT._CREATEIFNX i ON HASH PREFIX 1 d ${created}`,
      ...added.map((field) => `_FT._ALTERIFNX i SCHEMA ADD ${field}`),
    ]);
  }
  expect(await ask('FT.CREATE j SCHEMA a TEXT SORTABLE weight NUMERIC b WRONG')).toBe(
    '-Invalid field type for field `b`',
  );
});

test('each change is propagated under its internal name', async () => {
  const { aof, run } = await start(true);
  const changes = {
    'FT.ALIASADD a i': '_FT._ALIASADDIFNX a i',
    'FT.ALIASUPDATE b a': '_FT.ALIASUPDATE b i',
    'FT.ALIASDEL b': '_FT._ALIASDELIFX b',
    'FT._ALTERIFNX a SCHEMA ADD t TEXT n GEO': '_FT._ALTERIFNX i SCHEMA ADD n GEO',
    'FT.SYNUPDATE a g x y': '_FT.SYNUPDATE i g x y',
    'FT.DICTADD d x': '_FT.DICTADD d x',
    'FT.DICTDEL d x': '_FT.DICTDEL d x',
    'FT.DROP a': '_FT._DROPINDEXIFX i _FORCEKEEPDOCS',
  };
  await run('FT.CREATE i SCHEMA t TEXT', ...Object.keys(changes), 'DEBUG LOADAOF');
  expect(searchCommandsIn(aof).slice(1)).toEqual(Object.values(changes));
});

test('indexes are saved in the oldest encoding that holds them', async () => {
  const { rdb, run, schema } = await start();
  const both = `SCHEMA f VECTOR FLAT 6 ${FLOATS} h VECTOR HNSW 8 ${FLOATS} M 5`;
  for (const [version, definition] of [
    [21, both],
    [23, `${both} s GEOSHAPE`],
    [23, 'SCHEMA t TAG INDEXEMPTY'],
    [23, `SCHEMA v VECTOR FLAT 6 ${vector('BFLOAT16')}`],
    [24, `INDEXALL ENABLE ${both}`],
    [24, `SCHEMA v VECTOR FLAT 6 ${vector('UINT8')}`],
    [25, `${both} v VECTOR HNSW 8 ${FLOATS} EPSILON 0.5`],
    [25, `SCHEMA v VECTOR SVS-VAMANA 6 ${FLOATS}`],
  ] as const) {
    await run('FLUSHDB', 'FT.CREATE plain SCHEMA t TEXT', `FT.CREATE i ${definition}`);
    const before = await schema();
    await run('DEBUG RELOAD');
    expect(readFileSync(rdb, 'hex'), definition).toContain(`7edfe29dd7b1d0${version.toString(16)}`);
    expect(await schema()).toBe(before);
  }
});

test('an index over a limit in an RDB file is disabled alone, and is saved until it is dropped', async () => {
  const { ask, rdb, run } = await start();
  await run(
    `FT.CREATE big SCHEMA v VECTOR FLAT 6 ${vector('FLOAT32', 0x7abc)}`,
    'FT.CREATE i SCHEMA t TEXT',
    'HSET k t x',
    'SAVE',
  );
  writeFileSync(rdb, readFileSync(rdb, 'hex').replace('8000007abc', '8000017abc'), 'hex');
  await run('DEBUG RELOAD NOSAVE', 'DEBUG RELOAD');
  expect(await ask('FT.SEARCH i x NOCONTENT')).toBe('[:1 "k"]');
  for (const line of ['FT.SEARCH big *', 'FT.DROPINDEX big DD'])
    expect(await ask(line)).toContain('is disabled: Too many dimensions');
  await run('FT._DROPINDEXIFX big', 'DEBUG RELOAD');
  expect(await ask('FT.SEARCH big *')).toBe('-No such index big');
});

test('an FT.CREATE in the AOF that fails leaves a disabled index', async () => {
  const { aof, ask, run } = await start(true);
  for (const line of [
    'odd FUTURE SCHEMA t TEXT',
    `big SCHEMA v VECTOR FLAT 6 ${vector('INT8', 40_000)}`,
  ]) {
    const words = `_FT._CREATEIFNX ${line}`.split(' ');
    appendFileSync(
      aof,
      `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`,
    );
  }
  await run('DEBUG LOADAOF');
  expect(await ask('INFO modules')).toContain('search_number_of_disabled_indexes:2');
  expect(await ask('FT.INFO odd')).toContain('is disabled: Unknown argument `FUTURE`');
  await run('FT.CREATE odd SCHEMA t TEXT', 'DEBUG RELOAD', 'FT.INFO odd');
  expect(await ask('FT.INFO big')).toContain('is disabled: Too many dimensions');
});

const SKIPPING = [
  'FT.CREATE other SCHEMA t TEXT',
  'HSET old t x',
  'FT.CREATE i SKIPINITIALSCAN SCHEMA t TEXT',
  'HSET "new\\xff" t x',
];

test.each([
  ['DEBUG RELOAD,DEBUG RELOAD', '["old"]'],
  ['DEL "new\\xff",DEBUG RELOAD', '["old"]'],
  [`EVAL "for i = 1, 1001 do redis.call('HSET', i, 't', 'x') end" 0,DEBUG RELOAD`, '["old"]'],
  ['DEBUG LOADAOF', '["old"]'],
  ['BGREWRITEAOF,DEBUG LOADAOF', '["old"]'],
  ['MULTI,HSET queued t x,SWAPDB 0 1,SWAPDB 0 1,EXEC', '["old"]'],
  ['HSET old t y,DEBUG RELOAD', '[]'],
  ['FT.ALTER i SCHEMA ADD u TAG,DEBUG RELOAD', '[]'],
])('with SKIPINITIALSCAN and after %s, DD leaves %s', async (lines, left) => {
  const { ask, run } = await start(lines.includes('AOF'));
  await run(...SKIPPING);
  for (const line of lines.split(/,(?! )/)) {
    await run(line);
    if (line === 'BGREWRITEAOF')
      await expect.poll(() => ask('INFO persistence')).toContain('aof_rewrite_in_progress:0');
  }
  await run('FT.DROPINDEX i DD');
  expect(await ask('KEYS *')).toBe(left);
});

test('SKIPINITIALSCAN holds after a full sync', async () => {
  const [master, replica] = [await start(), await start()];
  await master.run(...SKIPPING);
  await replica.run(`REPLICAOF 127.0.0.1 ${master.server.port}`);
  await expect.poll(() => replica.ask('INFO replication')).toContain('master_link_status:up');
  await replica.run('REPLICAOF NO ONE', 'FT.DROPINDEX i DD');
  expect(await replica.ask('KEYS *')).toBe('["old"]');
});
