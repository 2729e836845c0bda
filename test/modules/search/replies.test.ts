import { searchCommands } from '../../../src/modules/search/commands/index.js';
import { describeModuleType, describeReplies, type Row } from '../../support/module-type.js';

const quoted = (words: string) => (words.match(/\S+/g) ?? []).map((word) => `"${word}"`);
const inBytes = ({ buffer }: ArrayBufferView) =>
  `"${Buffer.from(buffer).toString('hex').replace(/../g, '\\x$&')}"`;
const blob = (...numbers: number[]) => inBytes(Float32Array.from(numbers));
/** RESP3's reply to a search. */
const results = (total: number, ...rows: string[]) =>
  `{"attributes": [], "warning": [], "total_results": :${total}, "format": "STRING", "results": [${rows.map((row) => `{${row}, "values": []}`).join(' ')}]}`;
/** Both forms of a map. Values in brackets, and null, are taken as they are. */
function maps(fields: object): [string, string] {
  const pairs = Object.entries(fields).map(([name, value]) => [
    `"${name}"`,
    /^(\[["\]]|null)/.test(value) ? value : JSON.stringify(String(value)),
  ]);
  return [`[${pairs.flat().join(' ')}]`, `{${pairs.map((pair) => pair.join(': ')).join(', ')}}`];
}

/** A query that finds these keys, in this order. */
function finds(query: string, keys: string, more = ''): Row {
  const ids = quoted(keys);
  return [
    `FT.SEARCH idx ${JSON.stringify(query)} NOCONTENT DIALECT 2 ${more}`,
    `[${[`:${ids.length}`, ...ids].join(' ')}]`,
    results(ids.length, ...ids.map((id) => `"id": ${id}`)),
  ];
}

function shows(args: string, docs: Record<string, object>): Row {
  const all = Object.entries(docs);
  return [
    `FT.SEARCH idx ${args}`,
    `[:${all.length} ${all.map(([id, doc]) => `"${id}" ${maps(doc)[0]}`).join(' ')}]`,
    results(
      all.length,
      ...all.map(([id, doc]) => `"id": "${id}", "extra_attributes": ${maps(doc)[1]}`),
    ),
  ];
}

function gives(args: string, rows: object[], total = rows.length): Row {
  return [
    `FT.AGGREGATE idx ${args}`,
    `[${[`:${total}`, ...rows.map((row) => maps(row)[0])].join(' ')}]`,
    results(total, ...rows.map((row) => `"extra_attributes": ${maps(row)[1]}`)),
  ];
}

const anew = (definition: string, ...hashes: string[]) => [
  'FLUSHALL',
  `FT.CREATE idx ${definition}`,
  ...hashes.map((hash) => `HSET ${hash}`),
];
const set = (line: string, words: string): Row => [
  line,
  `[${quoted(words).join(' ')}]`,
  `~[${quoted(words).join(' ')}]`,
];
const vector = (type = 'FLOAT32', metric = 'L2') =>
  `VECTOR FLAT 6 TYPE ${type} DIM 2 DISTANCE_METRIC ${metric}`;
const Q = `PARAMS 2 q ${blob(1, 1)}`;

describeReplies(
  'each command of search',
  [
    ...anew('SCHEMA t TEXT num NUMERIC'),
    ['FT.CREATE idx SCHEMA t TEXT', '-Index already exists'],
    // old-rdb-files.test.ts restores a valid definition.
    ['FT._RESTOREIFNX SCHEMA 25 x', /^-ERR Failed to deserialize schema/],
    ['_FT._RESTOREIFNX SCHEMA 25 x', /^-ERR Failed to deserialize schema/],
    ['FT.SEARCH none *', '-No such index none'],
    ['FT.AGGREGATE none *', '-No such index none'],
    ['FT.INFO none', '-none: no such index'],
    ['FT.EXPLAIN none foo', '-none: no such index'],
    ['FT.DROPINDEX none', '-Unknown Index name'],
    ['FT.AGGREGATE idx * WITHCURSOR', '[[:0] :0]', `[${results(0)} :0]`],
    ['FT.CURSOR READ idx 123', '-Cursor not found, id: 123'],
    'HSET doc1 t foo',
    shows('foo', { doc1: { t: 'foo' } }),
    [
      'FT.SEARCH idx foo WITHSCORES',
      '[:1 "doc1" "0.28768210225410284" ["t" "foo"]]',
      /"score": ,0.28768210225410284,/,
    ],
    ['FT.SEARCH idx foo WITHSCORES EXPLAINSCORE', /\["foo: in 1 of 1 documents"\]/],
    gives('~foo ADDSCORES SORTBY 2 @__score DESC', [{ __score: 0.287682102254 }]),
    ['FT.SEARCH idx foo LIMIT 0 0', '[:1]', results(1)],
    ['FT.SEARCH idx foo RETURN 0', '[:1 "doc1"]', results(1, '"id": "doc1"')],
    [
      'FT.SEARCH idx * NOCONTENT WITHSORTKEYS SORTBY t',
      '[:1 "doc1" "$foo"]',
      results(1, '"id": "doc1", "sortkey": "$foo"'),
    ],
    [
      'FT.PROFILE idx SEARCH QUERY foo',
      /^\[\[:1 "doc1".*"Counter" :1/,
      /^{"Results".*"Profile".*"Counter": :1/,
    ],
    ['FT.SEARCH idx * LIMIT 1 0', '-The `offset` of the LIMIT must be 0 when `num` is 0'],
    ['FT.SEARCH idx * LIMIT 0 1234567', '-LIMIT exceeds maximum of 1000000'],
    ['FT.SEARCH idx "@bad:[0 10]" DIALECT 2', '-Unknown field at offset 0 near bad'],
    finds('@bad:[0 10]', '', 'DIALECT 1'),
    ['FT.SEARCH idx "(foo"', '-Syntax error at offset 4 near foo'],
    ['FT.SEARCH idx $x DIALECT 2', '-No such parameter `x`'],
    ['FT.EXPLAIN idx "@num:[0 .1]" DIALECT 2', '"NUMERIC {0.000000 <= @num <= 0.100000}\\n"'],
    ['FT.EXPLAIN idx "@num:[0 .1]"', '"NUMERIC {0.000000 <= @num <= 1.000000}\\n"'],
    ['FT.EXPLAIN idx *', '"<WILDCARD>\\n"'],
    ['FT.EXPLAINCLI idx *', '["<WILDCARD>" ""]'],
    'HSET a t name1 tags alpha,beta',
    'HSET b t name2 tags beta,Gamma',
    'HSET doc1 t name2',
    'FT.ALTER idx SCHEMA ADD tags TAG',
    ['FT.ALTER idx SCHEMA ADD tags TAG', '-Duplicate field in schema - tags'],
    set('FT.TAGVALS idx tags', 'alpha beta gamma'),
    ['FT.TAGVALS idx t', '-Not a tag field'],
    [
      'FT.SPELLCHECK idx name',
      '[["TERM" "name" [["0.6666666666666666" "name2"] ["0.3333333333333333" "name1"]]]]',
      '{"results": {"name": [{"name2": ,0.6666666666666666} {"name1": ,0.3333333333333333}]}}',
    ],
    ['FT.SPELLCHECK idx word', '[["TERM" "word" []]]', '{"results": {"word": []}}'],
    ['FT.SPELLCHECK idx name1', '[]', '{"results": {}}'],
    ['FT.DICTADD d a b c', ':3'],
    ['_FT.DICTADD d a b e', ':1'],
    ['FT.DICTDEL d a x', ':1'],
    ['_FT.DICTDEL d a', ':0'],
    set('FT.DICTDUMP d', 'b c e'),
    [
      'FT.SPELLCHECK idx "bb c" TERMS INCLUDE d TERMS EXCLUDE d',
      '[["TERM" "bb" [["0" "b"]]]]',
      '{"results": {"bb": [{"b": ,0}]}}',
    ],
    'FT.SYNUPDATE idx id1 boy',
    ['FT.SYNDUMP idx', '["boy" ["id1"]]', '{"boy": ["id1"]}'],
    '_FT.SYNUPDATE idx id1 name1',
    finds('boy', 'a'),
    ...['FT', '_FT'].flatMap((ft) => [
      `${ft}._CREATEIFNX idx2 SCHEMA t TEXT`,
      `${ft}._ALTERIFNX idx2 SCHEMA ADD u TAG`,
      `${ft}._ALIASADDIFNX x idx`,
      `${ft}.ALIASUPDATE x idx2`,
      `${ft}._ALIASDELIFX none`,
      `${ft}._DROPINDEXIFX none _FORCEKEEPDOCS`,
    ]),
    ...['FT.DROP', 'FT._DROPIFX', '_FT._DROPIFX'].flatMap((drop) => [
      'FT.CREATE idx3 SCHEMA t TEXT',
      `${drop} idx3 KEEPDOCS`,
    ]),
    ['FT.MGET idx doc1 none', '[["t" "name2"] null-bulk]'],
    ['FT.ADD idx doc1 1 REPLACE FIELDS t name3', '+OK'],
    ['FT.DEL idx doc1', ':1'],
    ['FT.ADD idx doc1 1 FIELDS t name2', '+OK'],
    ['FT.ALIASADD idx2 idx', '-Alias conflicts with an existing index name'],
    ['FT.ALIASADD x idx', '-Alias already exists'],
    ['FT.ALIASDEL idx', '-Alias does not exist'],
    set('FT.ALIASLIST idx2', 'x'),
    'FT.DROPINDEX x DD',
    set('FT._LIST', 'idx'),
    ['DBSIZE', ':0'],
    finds('*', ''),
    ['FT.SUGADD ac "hello world" 1', ':1'],
    ['FT.SUGADD ac "hello world" 1 INCR', ':1'],
    ['FT.SUGADD ac "hello werld" 1 PAYLOAD p', ':2'],
    ['FT.SUGGET ac hello', '["hello world" "hello werld"]'],
    ['FT.SUGGET ac Jello FUZZY WITHPAYLOADS', '["hello world" null-bulk "hello werld" "p"]'],
    ['FT.SUGGET none x', '[]'],
    ['FT.SUGDEL ac "hello world"', ':1'],
    ['FT.SUGLEN ac', ':1'],
    ['FT.CONFIG GET TIMEOUT', '[["TIMEOUT" "10000"]]', '{"TIMEOUT": "10000"}'],
    'FT.CONFIG SET DEFAULT_DIALECT 2',
    ['CONFIG GET search-default-d*', /"2"/],
    ...anew(
      `SCHEMA c TAG CASESENSITIVE SORTABLE WITHSUFFIXTRIE v ${vector()} t TEXT`,
      `a c x v ${blob(1, 1)}`,
      `b c y t shoe v ${blob(1, 2)}`,
      `c c y v ${blob(1, 3)}`,
      'd v short',
    ),
    [
      'FT.INFO idx',
      /^\["index_name" "idx" "index_options" \[\] "index_definition" \["key_type" "HASH" "prefixes" \[""\] "default_score" "1" "indexes_all" "false"\] "attributes" \[\["identifier" "c" "attribute" "c" "type" "TAG" "SEPARATOR" "," "CASESENSITIVE" "SORTABLE" "UNF" "WITHSUFFIXTRIE"\] \["identifier" "v" "attribute" "v" "type" "VECTOR" "algorithm" "FLAT" "data_type" "FLOAT32" "dim" :2 "distance_metric" "L2"\]/,
      /"flags": \["CASESENSITIVE" "SORTABLE" "UNF" "WITHSUFFIXTRIE"\]/,
    ],
    ['FT.INFO idx', /"num_docs":? :3.*"hash_indexing_failures":? :1/],
    shows(`"*=>[KNN 2 @v $q]" ${Q} SORTBY __v_score RETURN 1 __v_score`, {
      a: { __v_score: 0 },
      b: { __v_score: 1 },
    }),
    finds('(@c:{y}) => [KNN 1 @v $q HYBRID_POLICY BATCHES EF_RUNTIME 5]', 'b', Q),
    gives(`"@v:[VECTOR_RANGE 1 $q]=>{$YIELD_DISTANCE_AS: d}" ${Q} GROUPBY 0 REDUCE AVG 1 @d`, [
      { __generated_aliasavgd: 0.5 },
    ]),
    [
      'FT.SEARCH idx "*=>[KNN 2 @v $q]" PARAMS 2 q 1234567',
      "-Error parsing vector similarity query: query vector blob size (7) does not match index's expected size (8).",
    ],
    [
      `FT.SEARCH idx "*=>[KNN 2 @v $q AS score]=>{$yield_distance_as:score2;}" ${Q}`,
      '-Distance field was specified twice for vector query: score and score2',
    ],
    [`FT.SEARCH idx "*=>[KNN 2 @v $q SPEED 1]" ${Q}`, /^-.*Invalid option/],
    [
      `FT.HYBRID idx SEARCH shoe VSIM @v $q GROUPBY 1 @c REDUCE COUNT 0 AS n SORTBY 2 @c ASC ${Q}`,
      /^\["total_results" :2 "results" \[\["c" "x" "n" "1"\] \["c" "y" "n" "2"\]\] "warnings" \[\] "execution_time" "/,
      /^{"total_results": :2, "results": \[{"c": "x", "n": "1"}/,
    ],
    [
      `FT.HYBRID idx SEARCH shoe VSIM @v $q KNN 2 K 2 COMBINE RRF 2 CONSTANT 0 ${Q}`,
      /:2.*"b".*"1.5".*"a".*"1"/,
    ],
    [
      `FT.HYBRID idx SEARCH no VSIM @v $q RANGE 2 RADIUS 1 FILTER @c:{y} COMBINE LINEAR 4 ALPHA 0 BETA 3 ${Q}`,
      /:1.*"b".*"1.5"/,
    ],
  ],
  searchCommands,
);

const BY_N = 'SORTBY n';
describeReplies('the query language', [
  ...anew(
    'SCHEMA t TEXT u TEXT NOSTEM PHONETIC dm:en n NUMERIC g TAG INDEXEMPTY INDEXMISSING p GEO s GEOSHAPE FLAT',
    'a n 1 t "The quick brown fox is dying" u John g "New York, a-b" p 13.4,52.5 s "POINT(1 1)"',
    'b n 2 t "brown and very quick foxes" g "" p 2.35,48.85 s "POLYGON((0 0,0 9,9 9,9 0,0 0),(7 7,7 8,8 8,7 7))"',
    'c n 3 t "foo\\nbar x\\\\-y ÄPFEL" u "quick foxes" s "POINT(20 20)"',
  ),
  ...Object.entries({
    fox: 'a b',
    dies: 'a',
    '"fox"': 'a',
    the: '',
    'the quick': 'a b c',
    foo: '',
    foobar: 'c',
    'x\\-y': 'c',
    äpfel: 'c',
    jon: 'a',
    'jon=>{$phonetic:false}': '',
    '"quick brown"': 'a',
    '(quick brown)=>{$slop:0}': 'a',
    '(quick brown)=>{$slop:1}': 'a b',
    '(brown quick)=>{$inorder:true}': 'b',
    'bro*': 'a b',
    'b*': '',
    '*xes': 'b c',
    '*oba*': 'c',
    "w'f?x'": 'a',
    '%brwn%': 'a b',
    '%brn%': '',
    '%%brwnn%%': 'a b',
    '@u:quick foobar': 'c',
    '@t|u:foxes': 'a b c',
    '-very brown': 'a',
    'very brown | foobar': 'b c',
    'brown ~very': 'a b',
    '@g:{new york}': 'a',
    '@g:{x | a\\-b}': 'a',
    '@g:{"a-b"}': 'a',
    '@g:{ne*}': 'a',
    '@g:{""}': 'b',
    'ismissing(@g)': 'c',
    '@n:[(1 +inf]': 'b c',
    '@n:[2]': 'b',
    '@n!=2': 'a c',
    '@n<2 | @n>=3': 'a c',
    '@p:[13 52 100 km]': 'a',
  }).map(([query, keys]) => finds(query, keys, BY_N)),
  ...Object.entries({
    '@u:quick foobar': '',
    '-very brown': 'a c',
    'very brown | "foobar" äpfel': 'c',
  }).map(([query, keys]) => finds(query, keys, `${BY_N} DIALECT 1`)),
  ...Object.entries({ WITHIN: 'a', CONTAINS: 'b', INTERSECTS: 'a b', DISJOINT: 'c' }).map(
    ([relation, keys]) =>
      finds(`@s:[${relation} $s]`, keys, 'PARAMS 2 s "POLYGON((0 0,0 3,3 3,3 0,0 0))"'),
  ),
  finds('@s:[CONTAINS $s]', '', 'PARAMS 2 s "POINT(7.2 7.8)"'),
  finds('@g:{$g} @n:[-$n ($n]', 'a', 'PARAMS 4 g A-b n 2'),
  finds('fox', 'a', 'VERBATIM'),
  finds('the fox', '', 'NOSTOPWORDS'),
  finds('quick', 'c', 'INFIELDS 1 u'),
  finds('*', 'b', 'INKEYS 2 a b FILTER n 2 3 GEOFILTER p 2 48 200 km'),
  finds('very | foobar=>{$weight:9}', 'c b'),
  shows('very RETURN 1 t SUMMARIZE LEN 3 HIGHLIGHT TAGS < >', { b: { t: 'and <very> quick... ' } }),
  ...anew('SCHEMA t TEXT n NUMERIC SORTABLE', 'doc t "hell hello"', 'a n 1', 'b n 1'),
  shows('hell|hello HIGHLIGHT', { doc: { t: '<b>hell</b> <b>hello</b>' } }),
  finds('*', 'a b doc', BY_N),
  finds('*', 'b a doc', `${BY_N} DESC`),
  ...anew(
    'SCHEMA t TEXT WEIGHT 10 b TEXT',
    'a t "hello world" b "x y z"',
    'b t "hello space world" b "v w x y z"',
    'c t "hello more space world" b "v w x y z"',
  ),
  ['FT.SEARCH idx "hello world" WITHSCORES', /0\.53[5-9].*0\.52[0-4].*0\.51[0-4]/],
  ...anew(
    'FILTER "@n > 1" LANGUAGE_FIELD l SCORE_FIELD s PAYLOAD_FIELD p STOPWORDS 0 SCHEMA t TEXT',
    'a n 1 t the',
    'b n 2 t "the Kindern" l german s 0.5 p a',
  ),
  finds('the kinder', 'b', 'LANGUAGE german'),
  ...Object.entries({
    DOCSCORE: 0.5,
    DISMAX: 1,
    TFIDF: 0.5,
    'TFIDF.DOCNORM': 0.25,
    'BM25STD.NORM': 1,
    'HAMMING PAYLOAD f': 0.25,
  }).map(([scorer, __score]) => gives(`the ADDSCORES SCORER ${scorer}`, [{ __score }])),
  ...Object.entries({
    FLOAT64: Float64Array.of(1, -2),
    FLOAT16: Uint16Array.of(0x3c00, 0xc000),
    BFLOAT16: Uint16Array.of(0x3f80, 0xc000),
    INT8: Int8Array.of(1, -2),
    UINT8: Uint8Array.of(1, 2),
  }).flatMap(([type, numbers]) => [
    ...anew(`SCHEMA v ${vector(type, 'IP')}`, `a v ${inBytes(numbers)}`),
    gives(`"*=>[KNN 1 @v $q AS d]" PARAMS 2 q ${inBytes(numbers)} DIALECT 2`, [{ d: -4 }]),
  ]),
  // As 32-bit floats, these are all equal.
  ...anew(
    `SCHEMA v ${vector('FLOAT64')}`,
    ...[3, 1, 2].map((n) => `k${n} v ${inBytes(Float64Array.of(1e9 + n, 0))}`),
  ),
  ...[
    '"*=>[KNN 2 @v $q AS d]" SORTBY 2 @d ASC',
    '"@v:[VECTOR_RANGE 5 $q]=>{$YIELD_DISTANCE_AS:d}" SORTBY 2 @d ASC',
  ].map((query) =>
    gives(`${query} PARAMS 2 q ${inBytes(Float64Array.of(1e9, 0))} DIALECT 2`, [
      { d: 1 },
      { d: 4 },
    ]),
  ),
  ...anew(
    `ON JSON SCHEMA $.t AS t TEXT $.g AS g TAG $.n[*] AS n NUMERIC $.v[*] AS v ${vector()}`,
    'hash t foo',
  ),
  `JSON.SET doc:1 $ '{"t":"foo"}'`,
  `JSON.SET b $ '{"t":["x","y"],"g":["É,b",true,null],"n":[1,2],"v":[[9,9],[1,2]]}'`,
  `JSON.SET bad $ '{"t":"foo","n":["1"]}'`,
  shows('foo', { 'doc:1': { $: '{"t":"foo"}' } }),
  shows('foo RETURN 3 $.t AS x', { 'doc:1': { x: 'foo' } }),
  finds('@g:{é\\,b} @g:{true} x y -"x y"', 'b'),
  shows('"@n:[0 9]" RETURN 1 n', { b: { n: 1 } }),
  shows('"@n:[0 9]" RETURN 1 n DIALECT 3', { b: { n: '[1,2]' } }),
  gives(`"*=>[KNN 5 @v $q AS d]" ${Q} DIALECT 2`, [{ d: 1 }]),
  [`FT.SEARCH idx ${'('.repeat(9999)}`, '-Too many levels of nesting: the limit is 128'],
  [`FT.SEARCH idx ${'x|'.repeat(9999)}x`, '-Too many parts in a query: the limit is 4096'],
]);

describeReplies('aggregation', [
  ...anew(
    'SCHEMA f NUMERIC m NUMERIC brand TEXT SORTABLE g TAG',
    'a f 1 brand "Mad Catz" g x,y',
    'b f 2 g y',
  ),
  ...Object.entries({
    'SUM 1 @f': 3,
    'AVG 1 @f': 1.5,
    'STDDEV 1 @f': Math.SQRT1_2.toFixed(12),
    'QUANTILE 2 @f 1': 2,
    'COUNT_DISTINCTISH 1 @g': 2,
    'TOLIST 1 @f': '["1" "2"]',
    'RANDOM_SAMPLE 2 @f 5': '["1" "2"]',
    'FIRST_VALUE 4 @g BY @f DESC': 'y',
    'SUM 1 @m': 'nan',
    'AVG 1 @m': 'nan',
    'MIN 1 @m': 'inf',
    'MAX 1 @m': '-inf',
    'STDDEV 1 @m': 0,
    'COUNT_DISTINCT 1 @m': 0,
    'TOLIST 1 @m': '[]',
    'FIRST_VALUE 1 @m': 'null-bulk',
  }).map(([reducer, r]) => gives(`* GROUPBY 0 REDUCE ${reducer} AS r`, [{ r }])),
  [
    'FT.AGGREGATE idx * GROUPBY 0 REDUCE COLLECT 7 FIELDS 1 @g SORTBY 2 @f DESC',
    /\[\["g" "y"\] \["g" "x,y"\]\]/,
    /\[{"g": "y"} {"g": "x,y"}\]/,
  ],
  gives('mad GROUPBY 1 @brand REDUCE COUNT 0 AS count', [{ brand: 'mad catz', count: 1 }]),
  gives(
    '* LOAD 1 g APPLY split(@g) AS g GROUPBY 1 @g REDUCE COUNT 0 AS n SORTBY 2 @n DESC MAX 1',
    [{ g: 'y', n: 2 }],
    2,
  ),
  gives('* LOAD 4 @__key brand AS b FILTER exists(@b)', [{ __key: 'a', b: 'Mad Catz' }]),
  gives('* LOAD * LIMIT 1 1', [{ f: 2, g: 'y' }], 2),
  gives('* WITHCOUNT LIMIT 0 1', [{}], 2),
  ['FT.AGGREGATE idx * FILTER @f', '-Property `f` not loaded nor in pipeline'],
  ...Object.entries({
    '1 + 2 * 3 ^ 2 - 7 % 4 - -1': 17,
    '!(1 < 2) || 2 >= 2 && 1 != 1': 0,
    'floor(sqrt(abs(-10))) / log2(4)': 1.5,
    "format('%s-%s%%', upper('a'), substr('hello', 1, 3))": 'A-ell%',
    "contains('abab', 'ab') + startswith('ab', 'a') + strlen('abc')": 6,
    "case(0, to_number('x'), 5)": 5,
    'matched_terms()': '["mad"]',
    'timefmt(hour(1517417144))': '2018-01-31T16:00:00Z',
    "dayofyear(parsetime('2 Feb 2020', '%d %b %Y'))": 32,
    "geodistance('0,0', 0, 1)": 111226.3,
  }).map(([expression, r]) => gives(`mad APPLY "${expression}" AS r`, [{ r }])),
  [
    `FT.AGGREGATE idx mad APPLY 1 AS r ${`APPLY "format('%s%s', @r, @r)" AS r `.repeat(40)}`,
    /^-Too many bytes in a computed text/,
  ],
  ['FT.AGGREGATE idx * LOAD 1 f WITHCURSOR COUNT 1', /"f":? "1".* :1\]$/],
  ['FT.CURSOR READ idx 1 COUNT 5', /"f":? "2".* :0\]$/],
  'FT.AGGREGATE idx * WITHCURSOR COUNT 1',
  ['FT.CURSOR DEL idx 2', '+OK'],
  ['FT.CURSOR READ idx 2', /not found/],
  ...anew('SCHEMA n NUMERIC g TAG', 'a n inf', 'b n -inf', 'c g x'),
  gives('* GROUPBY 1 @n', [{ n: 'inf' }, { n: '-inf' }, { n: 'null-bulk' }]),
  gives('* GROUPBY 0 REDUCE COUNT_DISTINCT 1 @n AS r', [{ r: 2 }]),
]);

describeModuleType({
  type: 'trietype0',
  category: 'search',
  build: ['FT.SUGADD k hello 1 PAYLOAD p', 'FT.SUGADD k help 2'],
  changes: ['FT.SUGADD k hello 2 INCR', 'FT.SUGDEL k help'],
  reads: ['FT.SUGLEN k', 'FT.SUGGET k he FUZZY WITHSCORES WITHPAYLOADS'],
});

const STORED = ['1.50', '999', '01067', '1766724000.123456', '1541815603606036481'].map((n) => ({
  n,
}));

describeReplies('LOAD * returns numbers as they are stored, and computes with their values', [
  'FT.CREATE idx SCHEMA n NUMERIC SORTABLE',
  ...STORED.map(({ n }) => `HSET k${n} n ${n}`),
  gives('* LOAD *', STORED),
  gives('* LOAD * SORTBY 2 @n DESC', STORED.toReversed()),
  gives('* SORTBY 1 @n LOAD *', STORED),
  gives('* LOAD * FILTER @n==1067 APPLY @n+1 AS m', [{ n: '01067', m: 1068 }]),
  'HSET same n 1.5',
  gives('* LOAD * FILTER @n<2 GROUPBY 1 @n REDUCE SUM 1 @n AS sum', [{ n: '1.50', sum: 3 }]),
]);

describeReplies('only the branches that match count as matched words', [
  'FT.CREATE idx SCHEMA t TEXT u TEXT n NUMERIC',
  'HSET a t "red hat" n 1',
  ...[
    '"red boot"|hat',
    '"hat red"|hat',
    '(re* boot)|hats',
    '(red -hat)|hat',
    '(red @n:[2 3])|hat',
    '(@u:red)|hat',
    'hat ~(red boot)',
    '((red|cap) boot)|((hat|"red cap") @n:[1 1])',
  ].flatMap((query) => [
    shows(`'${query}' RETURN 1 t HIGHLIGHT DIALECT 2`, { a: { t: 'red <b>hat</b>' } }),
    gives(`'${query}' APPLY matched_terms() AS m DIALECT 2`, [{ m: '["hat"]' }]),
  ]),
  shows(`'"red boot"|hat' RETURN 1 t SUMMARIZE LEN 1`, { a: { t: 'hat... ' } }),
  'HSET b t "red boot" n 2',
  shows(`'"red boot"|hat' RETURN 1 t HIGHLIGHT SORTBY n`, {
    a: { t: 'red <b>hat</b>' },
    b: { t: '<b>red</b> <b>boot</b>' },
  }),
]);
