// @slow
/** Bugs that RediSearch has fixed. The numbers are its pull requests. */
import { expect, test, vi } from 'vitest';
import { restoreRequest } from '../../src/modules/search/engine/rdb-aux.js';
import { Definition } from '../../src/modules/search/schema.js';
import { startIndexed } from '../cluster/fan-out/rig.js';
import { Opened } from '../support/opened.js';
import { say, showReply } from '../support/resp-client.js';

/** A bare line only has to succeed. */
type Step = string | [line: string, reply: string | RegExp];

const opened = new Opened();
const finds = (query: string, ...keys: string[]): Step => [
  `FT.SEARCH i "${query}" NOCONTENT DIALECT 2`,
  `[${[`:${keys.length}`, ...keys.map((key) => `"${key}"`)].join(' ')}]`,
];
const refused = (line: string): Step => [line, /^-(?!.*internal)/];
const records = (count: number): Step => ['FT.INFO i', RegExp(`num_records"? :${count} `)];
const VECTORS = 'SCHEMA t TEXT n NUMERIC v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC COSINE';
const LONG = 'z'.repeat(70_000);
const DOCUMENTS = ['HSET a t fox n 1 v AA', 'HSET b t owl n 2 v Az', 'HSET c t owl n 3 v !z'];
const hybrid = (options: string) => `FT.HYBRID i SEARCH fox VSIM @v $q ${options} PARAMS 2 q zz`;

const CASES: Record<string, [definition: string, ...Step[]]> = {
  'an empty pattern matches only an indexed empty value (10704)': [
    'SCHEMA t TEXT INDEXEMPTY g TAG INDEXEMPTY u TEXT h TAG',
    'HSET a t "" g "" u "" h ""',
    'HSET b t x g x u x h x',
    finds("@t:w''", 'a'),
    finds("@g:{w''}", 'a'),
    finds("@u:w''"),
    finds('x* | @g:{x*}'),
    finds("@h:{w''}"),
    [`FT.SEARCH i "@t:w'$p' @g:{w'$p'}" NOCONTENT PARAMS 2 p "" DIALECT 2`, '[:1 "a"]'],
  ],
  'patterns match folded characters, also a literal star (6211, 9603, 10112, 10752, 11450)': [
    'SCHEMA t TEXT WITHSUFFIXTRIE g TAG',
    String.raw`HSET a t 'GRÜNE Ⱥbc x\*\*yz' g x**yz`,
    finds("w'*R?NE'", 'a'),
    finds("w'gr??ne'"),
    finds('*üne', 'a'),
    finds('ⱥbc', 'a'),
    finds("w'x*z' @g:{w'x*z'}", 'a'),
    finds("w'x*q'"),
  ],
  'truncated UTF-8 and long terms are indexed (9583, 10735, 11202)': [
    'SCHEMA t TEXT WITHSUFFIXTRIE SORTABLE g TAG SORTABLE',
    `HSET a t "fox ${LONG} A\\xf0" g "B\\xe2\\x82"`,
    finds('fox @g:{B\\xe2\\x82}', 'a'),
    'DEL a',
    finds('*zz'),
  ],
  'zero bytes count in sort keys, groups and comparisons (7765, 10073, 10921)': [
    'SCHEMA t TEXT SORTABLE u TEXT SORTABLE',
    'HSET a t "x\\x00b" u "x\\x00a"',
    'HSET b t "x\\x00a" u "x\\x00b"',
    ['FT.SEARCH i * SORTBY t WITHSORTKEYS NOCONTENT', '[:2 "b" "$x\\u0000a" "a" "$x\\u0000b"]'],
    ['FT.AGGREGATE i * GROUPBY 2 @t @u', /^\[:2 /],
    ['FT.AGGREGATE i * FILTER @t==@u', '[:0]'],
  ],
  'PHONETIC works after fields of other types (10145)': [
    'SCHEMA n NUMERIC g TAG u TEXT t TEXT PHONETIC dm:en',
    'HSET a t philip u philip',
    finds('@t:filip', 'a'),
    finds('@u:filip'),
  ],
  'FT.EXPLAIN shows a tag of several words as one (11282)': [
    'SCHEMA g TAG',
    ['FT.EXPLAIN i "@g:{red fox}" DIALECT 2', /red fox/],
  ],
  'negative zero and close numbers are indexed exactly (8322, 10637)': [
    'SCHEMA n NUMERIC',
    ...['HSET a n -0.0', 'HSET b n 16777217'],
    finds('@n:[0 0]', 'a'),
    finds('@n:[-inf (0]'),
    finds('@n:[(16777216 16777217]', 'b'),
  ],
  'a FILTER without schema fields follows RENAME (8377, 10767)': [
    `FILTER '@__key!="a" && @other==1' SCHEMA t TEXT`,
    'HSET a t x other 1',
    finds('*'),
    'RENAME a b',
    finds('*', 'b'),
    'RENAME b a',
    finds('*'),
  ],
  'a FILTER sees only its own document and aliases (8320, 8396, 8548, 8593)': [
    'FILTER "@x==1 || @y==1" SCHEMA p AS x NUMERIC y NUMERIC',
    'FT.CREATE j FILTER @x==1 SCHEMA q AS x NUMERIC',
    ...['HSET a p 1', 'HSET b q 1', 'HSET c y 1', `JSON.SET d $ '{"y":1}'`],
    finds('*', 'a', 'c'),
    ['FT.SEARCH j * NOCONTENT', '[:1 "b"]'],
    'HDEL a p',
    'DEBUG RELOAD',
    finds('*', 'c'),
  ],
  'counts and scores follow updates (7223, 7227, 9500, 10396, 10488)': [
    `${VECTORS} g TAG INDEXMISSING`,
    'HSET a g x,y,x t "elk elk" n 1 v AA',
    records(4),
    ...['HSET a g z t "fox owl elk"', 'HSET b t fox'],
    finds('fox', 'b', 'a'),
    records(6),
    'DEL a b',
    records(0),
    'HSET a t fox',
    ['FT.SEARCH i fox WITHSCORES NOCONTENT', /^\[:1 "a" "0\.28768/],
  ],
  'an empty field does not shift highlights (6938)': [
    'SCHEMA t TEXT INDEXEMPTY u TEXT',
    'HSET a t "" u "red fox den"',
    ['FT.SEARCH i fox HIGHLIGHT', /"red <b>fox<\/b> den"/],
  ],
  'FT.SPELLCHECK resolves parameters (9079)': [
    'SCHEMA t TEXT',
    'HSET a t badger',
    ['FT.SPELLCHECK i $w PARAMS 2 w badgor DIALECT 2', /"badgor".*"badger"/],
  ],
  'suggestions rank by their increased scores (9774, 9862, 10433)': [
    'SCHEMA t TEXT',
    ...['foa 3', 'fob 2', 'fox 1', 'foxes 1', 'foxes 900 INCR'].map(
      (rest) => `FT.SUGADD s ${rest}`,
    ),
    ['FT.SUGGET s fo MAX 1', '["foxes"]'],
    `FT.SUGADD s ${'z'.repeat(100)} 0`,
    [`FT.SUGGET s ${'z'.repeat(100)}`, /"z{100}"/],
  ],
  'totals and pages are right (6050, 6565, 6880, 7111, 7710, 8972, 10591, 11262, 11474)': [
    VECTORS,
    ...DOCUMENTS,
    finds('(the a) (is an)'),
    ['FT.SEARCH i * INKEYS 4 b a b b NOCONTENT', '[:2 "a" "b"]'],
    ['FT.AGGREGATE i * LOAD 1 n FILTER @n>2 WITHCURSOR', '[[:1 ["n" "3"]] :0]'],
    ['FT.AGGREGATE i * LOAD 1 n FILTER @n>1 WITHCURSOR COUNT 1', /^\[\[:1 \["n" "2"]] :[1-9]/],
    ['FT.AGGREGATE i * WITHCOUNT LOAD 1 @__key LIMIT 0 1', '[:3 ["__key" "a"]]'],
    ['FT.AGGREGATE i * WITHOUTCOUNT LOAD 1 n FILTER @n<3 SORTBY 2 @n DESC MAX 1', /\["n" "2"]]$/],
    [
      'FT.SEARCH i "*=>[KNN 3 @v $q AS d]" SORTBY d LIMIT 1 1 NOCONTENT PARAMS 2 q zz DIALECT 2',
      '[:3 "b"]',
    ],
  ],
  'FT.HYBRID filters, loads and profiles (7293, 8018, 8205, 9182, 10280, 10455, 10614)': [
    VECTORS,
    ...DOCUMENTS,
    [hybrid('RANGE 2 RADIUS 0.1 FILTER owl'), /total_results"? :2 .*"b"/],
    [hybrid('LOAD *'), /"fox".*"n" "2".*"n" "3"/],
    [hybrid('KNN 2 K 1 YIELD_SCORE_AS near'), /"near" "(1|0\.9999)/],
    ...[2, 4].map((n): Step => [hybrid(`COMBINE RRF ${n} WINDOW 5 YIELD_SCORE_AS s`), /"s" "0/]),
    [hybrid('APPLY matched_terms() AS m'), /"m" \["fox"/],
    ['FT.PROFILE i HYBRID QUERY SEARCH fox VSIM @v $q PARAMS 2 q zz', /"a".*Shards/],
  ],
  'KNN works on a field with a very long name (Redis 8.10.2)': [
    VECTORS.replace(' v ', ` v AS ${LONG} `),
    ...DOCUMENTS,
    [`FT.SEARCH i "*=>[KNN 1 @${LONG} $q]" NOCONTENT PARAMS 2 q zz DIALECT 2`, '[:1 "a"]'],
  ],
  'invalid arguments are refused and change nothing (6337, 9448, 10543, 10615, 10731)': [
    'SCHEMA t TEXT',
    ...['-1 1', '0 -1', 'x 1', '0', '1 0'].map((page) => refused(`FT.SEARCH i * LIMIT ${page}`)),
    ...['-1', '65537 @t'].map((list) => refused(`FT.AGGREGATE i * GROUPBY ${list}`)),
    refused('FT.AGGREGATE i * APPLY !nothing(1) AS x'),
    refused('FT.CREATE j PREFIX 4294967297 a SCHEMA t TEXT'),
    refused('FT.ALTER i SCHEMA ADD u TEXT t TAG'),
    'FT.ALTER i SCHEMA ADD u TAG',
  ],
  'FT.PROFILE handles a query for a missing field (9047)': [
    'SCHEMA t TEXT g TAG INDEXMISSING',
    'HSET a t fox',
    ['FT.PROFILE i SEARCH QUERY ismissing(@g) NOCONTENT DIALECT 2', '[[:1 "a"] '],
  ],
  'an error inside a comparison fails the query (8879)': [
    VECTORS,
    ...DOCUMENTS,
    refused('FT.AGGREGATE i * LOAD 1 @t FILTER (@t+1)>0'),
    refused('FT.AGGREGATE i * LOAD 1 @t FILTER 0<(@t+1)'),
  ],
  'an empty tag can be deleted from a field with a suffix trie (9936)': [
    'SCHEMA g TAG INDEXEMPTY WITHSUFFIXTRIE',
    'HSET a g ""',
    'HSET b g fox',
    finds('*', 'a', 'b'),
    'DEL a',
    finds('@g:{*ox}', 'b'),
  ],
  'huge counts and terms are bounded (5300, 5459, 9570)': [
    VECTORS,
    ...DOCUMENTS,
    refused(`FT.SEARCH i *${LONG}*`),
    refused('FT.SEARCH i * LIMIT 9223372036854775807 2'),
    refused('FT.SEARCH i "*=>[KNN 2305843009213693952 @v $q]" PARAMS 2 q zz DIALECT 2'),
    refused(`FT.CREATE j SCHEMA${' t TAG'.repeat(20_000)}`),
  ],
  'a query on a NOSTEM field is not stemmed (5392)': [
    'SCHEMA t TEXT NOSTEM',
    'HSET a t walk',
    'HSET b t walking',
    finds('@t:walking', 'b'),
  ],
  'schemas that upstream cannot hold work, also after a reload (6676, 7344, 8941, 10543)': [
    'NOFIELDS MAXTEXTFIELDS SCHEMA "" TEXT "a\\x00b" TEXT "a\\x00c" TEXT',
    'FT.ALTER i SCHEMA ADD v VECTOR SVS-VAMANA 12 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 CONSTRUCTION_WINDOW_SIZE 1 COMPRESSION LeanVec4x8 REDUCE 1',
    'HSET a "" fox "a\\x00b" owl "a\\x00c" elk v AAAA',
    'DEBUG RELOAD',
    finds('fox owl elk', 'a'),
  ],
};

test.each(Object.entries(CASES))('%s', async (_, [definition, ...steps]) => {
  const { ask, run } = await opened.start({ 'enable-debug-command': 'yes' });
  for (const step of [`FT.CREATE i ${definition}`, ...steps]) {
    if (typeof step === 'string') await run(step);
    else expect.soft(await ask(step[0]), step[0]).toMatch(step[1]);
  }
});

const start = opened.starter({ clock: 'manual' }, [`FT.CREATE i ${VECTORS}`, ...DOCUMENTS]);
const cursorOf = async ({ ask }: Awaited<ReturnType<typeof start>>) =>
  /(\d+)]$/.exec(await ask('FT.AGGREGATE i * TIMEOUT 5000 WITHCURSOR COUNT 1 MAXIDLE 9000'))![1];

test('PERSIST and HPERSIST keep a document in the index (9006)', async () => {
  const { ask, run, server } = await start();
  await run('EXPIRE a 1', 'HEXPIRE b 1 FIELDS 1 t', 'HEXPIRE c 1 FIELDS 1 t', 'FT.SEARCH i *');
  await run('PERSIST a', 'HPERSIST b FIELDS 1 t');
  server.advance(2000);
  expect(await ask('FT.SEARCH i fox|owl NOCONTENT SORTBY n')).toBe('[:2 "a" "b"]');
});

test('an expired shape does not match in an intersection (10031)', async () => {
  const { ask, run, server } = await start();
  await run('FT.ALTER i SCHEMA ADD s GEOSHAPE FLAT', 'HSET b s "POINT(2 1)"');
  await run('HSET c s "POINT(3 1)"', 'HEXPIRE c 1 FIELDS 1 s', 'FT.SEARCH i *');
  server.advance(2000);
  const options = 'NOCONTENT PARAMS 2 p "POLYGON((0 0,9 0,9 9,0 0))" DIALECT 2';
  expect(await ask(`FT.SEARCH i "owl @s:[WITHIN $p]" ${options}`)).toBe('[:1 "b"]');
});

test.each(['auto', 'fail'])(
  'with %s, a timeout is a warning of FT.PROFILE (7435, 7449, 10352)',
  async (policy) => {
    const { ask, run, server } = await start();
    for (let i = 0; i < 3000; i++) server.call('HSET', i, 't', `fox fo${i}`, 'v', 'AA');
    await run(`CONFIG SET search-on-timeout ${policy}`, 'FT.SEARCH i *');
    let micros = 0;
    vi.spyOn(server.core.clock, 'micros').mockImplementation(() => (micros += 2000));
    expect(await ask(hybrid('TIMEOUT 1'))).toMatch(/^-Timeout/);
    for (const kind of ['SEARCH', 'AGGREGATE'])
      expect(await ask(`ft.profile i ${kind} QUERY fo* TIMEOUT 1`)).toContain('"Warning" "Timeout');
  },
);

test('a warning of both halves of FT.HYBRID counts once (10526)', async () => {
  const { ask, run } = await start();
  await run('HSET d t fog v AA', 'CONFIG SET search-max-prefix-expansions 1');
  await run('FT.HYBRID i SEARCH fo* VSIM @v $q FILTER fo* PARAMS 2 q zz');
  expect(await ask('INFO modules')).toMatch(/max_prefix_expansions:1\b/);
});

test('each read of a cursor has its own timeout, until MAXIDLE (9425, 10766)', async () => {
  const client = await start();
  const read = `FT.CURSOR READ i ${await cursorOf(client)}`;
  client.server.advance(6000);
  await client.run(read);
  client.server.advance(11_000);
  expect(await client.ask(read)).toContain('Cursor not found');
});

test('a cursor cannot be reached through an alias or another index (6723, 8888, 10371)', async () => {
  const client = await start();
  const { ask, run } = client;
  const id = await cursorOf(client);
  await run('FT.ALIASADD all i', 'ACL SETUSER u on nopass +@all ~app:*', 'AUTH u x');
  await run('FT.CREATE own PREFIX 1 app: SCHEMA t TEXT', 'ACL SETUSER root on nopass +@all ~*');
  for (const verb of ['READ', 'DEL']) {
    expect(await ask(`FT.CURSOR ${verb} all ${id}`)).toContain('NOPERM');
    expect(await ask(`FT.CURSOR ${verb} own ${id}`)).toContain('Cursor not found');
  }
  for (const prefixes of ['0', '1 app', '2 app: b', '1 app: PREFIX 1 b'])
    expect(await ask(`FT.CREATE j PREFIX ${prefixes} SCHEMA t TEXT`)).toContain('NOPERM');
  expect(await ask('FT.ALIASUPDATE all own')).toContain('NOPERM');
  expect(await ask('FT.MGET own a')).toMatch(/NOPERM|\[null-bulk]/);
  expect(await ask('FT.SEARCH own * INKEYS 1 a')).toBe('[:0]');
  await run('AUTH root x', `FT.CURSOR READ i ${id}`, 'FT.DROPINDEX i', 'AUTH u x');
  await run('FT.CREATE i PREFIX 1 app: SCHEMA t TEXT');
  expect(await ask(`FT.CURSOR READ i ${id}`)).toContain('Cursor not found');
});

test('a restored index cannot claim the name or alias of a forbidden one', async () => {
  const { client, run } = await start();
  await run('FT.ALIASADD all i', 'ACL SETUSER u on nopass +@all ~app:*', 'AUTH u x');
  for (const [alias, reply] of Object.entries({ all: '-NOPERM', i: '-NOPERM', free: '+OK' })) {
    const definition = Object.assign(new Definition('own'), { prefixes: ['app:'] });
    definition.aliases.add(alias);
    const request = restoreRequest(definition).map((word) => Buffer.from(word));
    expect(showReply(await client.send(...request))).toContain(reply);
  }
});

test('a cluster keeps pages, binary arguments and limits (7492, 9354, 10394, 10731, 10835, 10947)', async () => {
  const { cluster, connect, masters } = await startIndexed(opened);
  const client = await connect(masters[0]);
  const ask = (line: string) => say(client, line);
  for (const key of ['doc:{a}\0', 'doc:{b}\0', 'doc:{c}\0']) {
    cluster.masterOf(key).server.call('HSET', key, 't', 'worm wort');
    expect(await ask(`FT.SEARCH idx * INKEYS 1 "${key.slice(0, -1)}\\x00"`)).toMatch(/^\[:1 /);
  }
  await ask('HELLO 3');
  await ask('CONFIG SET search-index-cursor-limit 1 search-max-prefix-expansions 1');
  const page = await ask('FT.SEARCH idx word NOCONTENT WITHSCORES LIMIT 7 2');
  expect(page.match(/doc:|score/g)).toHaveLength(4);
  expect(await ask('FT.SEARCH idx * LIMIT 0 -1')).toMatch(/^-/);
  expect(await ask('FT.AGGREGATE idx wor* FILTER 0')).toMatch(/prefix expansions/i);
  await ask('FT.AGGREGATE idx * WITHCURSOR COUNT 1');
  expect(await ask('FT.AGGREGATE idx * WITHCURSOR COUNT 1')).toMatch(/^-.*limit/i);
});
