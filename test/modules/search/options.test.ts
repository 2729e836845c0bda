/** Expressions, reply formats, cursors, shapes and the directives of search. */
import { describeReplies, type Row } from '../../support/module-type.js';

/** The keys that a query finds, in both protocols. */
function finds(args: string, ...keys: string[]): Row {
  return [
    `FT.SEARCH idx ${args} NOCONTENT`,
    new RegExp(`^\\[:\\d+${keys.map((key) => ` "${key}"`).join('')}\\]$`),
    new RegExp(`"results": \\[${keys.map((key) => `{"id": "${key}"[^}]*}`).join(' ')}\\]}$`),
  ];
}

/** A reply that contains these parts in this order. `=` separates a name from its value. */
function has(line: string, ...parts: string[]): Row {
  const patterns = parts.map((part) => part.replace(/[[\]{}$.+]/g, '\\$&').replaceAll('=', ':? '));
  return [line, new RegExp(patterns.join('.*'))];
}

describeReplies('missing and unconvertible values', [
  'HSET a status active price 150',
  'HSET b status deleted price 50',
  'HSET c price unknown',
  ...Object.entries({
    "@status != 'deleted'": ['a'],
    '@status == @other': [],
    '@status <= @other': [],
    '@price > 100': ['a'],
    '@price != 50': ['a', 'c'],
    "@status == 'active' || @price == 'unknown'": ['a', 'c'],
    'strlen(@status) == 6': ['a'],
    "!startswith(@status, 'd')": ['a'],
    '!exists(@status)': ['c'],
    '@status == NULL': ['c'],
  }).flatMap(([filter, keys]) => [
    `FT.CREATE idx FILTER "${filter}" SCHEMA status TAG`,
    finds('* SORTBY status', ...keys),
    'FT.DROPINDEX idx',
  ]),
  'FT.CREATE idx SCHEMA status TAG',
  [`FT.AGGREGATE idx * LOAD 1 status FILTER "@status != 'deleted'"`, /^\[:1 /, /_results": :1,/],
  [
    'FT.AGGREGATE idx * LOAD 1 price FILTER "@price > 100"',
    "-Error converting 'unknown' to number",
  ],
  has(
    'FT.AGGREGATE idx -@status:{active|deleted} LOAD 1 status APPLY strlen(@status) AS n',
    '"n"=null',
  ),
  has('FT.AGGREGATE idx * APPLY matched_terms() AS m', '"m"=null'),
]);

describeReplies('numbers and sort keys', [
  'FT.CREATE idx SCHEMA n NUMERIC f NUMERIC p GEO',
  'HSET a n 1766725200999999744 f 2.50 p 0,1',
  'HSET b n 1e19 f 0.1234567890123456',
  has('FT.AGGREGATE idx * SORTBY 1 @n', '"1766725200999999744"', '"1e+19"'),
  has('FT.SEARCH idx * RETURN 2 f __key', '"f"="2.5"', '"__key"="a"', '"0.1234567890123456"'),
  [
    'FT.AGGREGATE idx * WITHSORTKEYS SORTBY 2 @f DESC MAX 1',
    '[:2 "#2.5" ["f" "2.5"]]',
    /\[{"sortkey": "#2.5", "extra_attributes": {"f": "2.5"}/,
  ],
  ['FT.AGGREGATE idx * LIMIT 0 0 SORTBY 1 @f MAX 1', '[:2]', /"results": \[\]/],
  has('FT.AGGREGATE idx * LIMIT 0 1 SORTBY 2 @f DESC MAX 0', '"2.5"', '"0.123456789012"'),
  finds('* LOAD 1 @__key SORTBY __key DESC', 'b', 'a'),
  finds('@f:[1..inf]', 'a'),
  finds('* FILTER f "" 1', 'b'),
  finds('* GEOFILTER p "" 1 1 km', 'a'),
  ['FT.SEARCH idx * FILTER f "" 1 DIALECT 2', /cannot be empty/],
  ['FT.SEARCH idx * FILTER p 0 1 DIALECT 2', /not a numeric field/],
  ['FT.SEARCH idx * FILTER f 0 x', '-Bad upper range: x'],
]);

const NO_EXPAND = '-EXPAND format is only supported with RESP3';

describeReplies('FORMAT and JSON values', [
  'FT.CREATE idx ON JSON SCHEMA $n AS n NUMERIC $.tags[*] AS tags TAG SORTABLE $.o.f AS f NUMERIC SORTABLE',
  `JSON.SET a $ '{"n":10,"tags":["x","y"],"o":{"yes":true,"f":1.5}}'`,
  `JSON.SET b $ '{"n":9,"tags":["z"]}'`,
  has('FT.SEARCH idx * SORTBY n FORMAT STRING', '"n"="9"', '"$"', '"n"="10"'),
  has('FT.AGGREGATE idx * SORTBY 1 @n DIALECT 3', '"n"="[9]"', '"n"="[10]"'),
  has('FT.AGGREGATE idx * LOAD 1 n APPLY "@n * 2" AS d DIALECT 3', '"d"="20"', '"d"="18"'),
  has('FT.AGGREGATE idx @tags:{y} GROUPBY 1 @f DIALECT 3', '"f"="1.5"'),
  ['FT.AGGREGATE idx @tags:{y} GROUPBY 1 @tags DIALECT 3', /"\[\\"x\\",\\"y\\"\]"/],
  [
    'FT.SEARCH idx @tags:{x} RETURN 2 tags $.o FORMAT EXPAND',
    NO_EXPAND,
    /"format": "EXPAND".*{"tags": \["x" "y"\], "\$.o": \[{"yes": :1, "f": ,1.5}\]}/,
  ],
  [
    'FT.AGGREGATE idx * LOAD 1 n APPLY "@n / 2" AS h FORMAT EXPAND',
    NO_EXPAND,
    /{"n": \[:10\], "h": :5}.*{"n": \[:9\], "h": ,4.5}/,
  ],
  ['FT.SEARCH idx * FORMAT EXPAND DIALECT 2', NO_EXPAND, /requires dialect 3/],
  ['FT.SEARCH idx * FORMAT XML', '-FORMAT XML is not supported'],
]);

const HYBRID = 'FT.HYBRID idx SEARCH red VSIM @v $q PARAMS 2 q aa';

describeReplies('cursors, directives and FT.DROP', [
  'FT.CREATE idx PREFIX 1 d SCHEMA t TEXT v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2',
  'HSET d1 t red v zz',
  'HSET d2 t "red wine" v ab',
  'HSET d3 t blue v aa',
  'HSET other t red',
  has(`${HYBRID} WITHCURSOR COUNT 1`, '"SEARCH"=:1', '"VSIM"=:2'),
  has('FT.CURSOR READ idx 1', '"__key"="d1"', ' :1]'),
  has('FT.CURSOR READ idx 2 COUNT 9', '"d3"', '"__score"="1"', '"d2"', '"d1"', ' :0]'),
  'CONFIG SET search-index-cursor-limit 2',
  [`${HYBRID} WITHCURSOR`, '-Too many cursors of an index: the limit is 2'],
  [`${HYBRID} LOAD 3 @__key AS id LIMIT 0 1`, /\[\["id" "d\d"\]\]/, /\[{"id": "d\d"}\]/],
  'CONFIG SET search-default-scorer docscore',
  has('FT.CONFIG GET DEFAULT_SCORER', '"DOCSCORE"'),
  has('FT.CONFIG HELP DEFAULT_SCORER', '"Description"', '"Value"="DOCSCORE"'),
  has('FT.AGGREGATE idx blue ADDSCORES', '"__score"="1"'),
  'CONFIG SET search-default-scorer BM25STD.TANH search-bm25std-tanh-factor 10000',
  has('FT.AGGREGATE idx blue ADDSCORES', '"__score"="0.0001'),
  has('FT.AGGREGATE idx blue ADDSCORES BM25STD_TANH_FACTOR 100', '"__score"="0.01'),
  ['CONFIG SET search-min-stem-len 1', /^-ERR/],
  'CONFIG SET search-max-search-results 2 search-max-aggregate-results 1',
  finds('* SORTBY t', 'd3', 'd1'),
  finds('* SORTBY t LIMIT 1 2', 'd1'),
  ['FT.AGGREGATE idx *', '[:3 []]', /:3,.*"results": \[{"extra_attributes": {}, "values": \[\]}\]/],
  ['FT.MGET idx other d3', '[null-bulk ["t" "blue" "v" "aa"]]'],
  ['FT.DROP idx DD', '-Unknown argument `DD`'],
  ['FT.DROP idx ""', '+OK'],
  ['KEYS *', '["other"]'],
]);

const shaped = (field: string, relation: string, shape: string, ...keys: string[]) =>
  finds(`"@${field}:[${relation} $s]" SORTBY n PARAMS 2 s "${shape}" DIALECT 2`, ...keys);
/** Its southern edge reaches 67.8 degrees north on the sphere, and its northern edge 75.6. */
const NORTH = 'POLYGON((0 60,90 60,90 70,0 70,0 60))';
const PACIFIC = 'POLYGON((170 -10,-170 -10,-170 10,170 10,170 -10))';

describeReplies('shapes on the sphere', [
  'FT.CREATE idx SCHEMA s GEOSHAPE s AS flat GEOSHAPE FLAT n TAG',
  ...Object.entries({
    a: 'POINT(45 65)',
    b: 'POINT(45 73)',
    c: 'POINT(-179 0)',
    d: 'POINT(0 0)',
    e: 'POLYGON((178 1,-178 1,-178 2,178 2,178 1))',
    f: 'POINT(100 89)',
    g: 'POINT(90 65)',
  }).map(([key, shape]) => `HSET ${key} n ${key} s "${shape}"`),
  shaped('flat', 'WITHIN', NORTH, 'a'),
  shaped('s', 'WITHIN', NORTH, 'b'),
  shaped('s', 'INTERSECTS', NORTH, 'b', 'g'),
  shaped('flat', 'WITHIN', PACIFIC, 'd'),
  shaped('s', 'WITHIN', PACIFIC, 'c', 'e'),
  shaped('s', 'DISJOINT', PACIFIC, 'a', 'b', 'd', 'f', 'g'),
  shaped('s', 'CONTAINS', 'POINT(-179.5 1.5)', 'e'),
  shaped('s', 'CONTAINS', 'POINT(0 1.5)'),
  shaped('s', 'INTERSECTS', 'POLYGON((179 0.5,179.5 0.5,179.5 3,179 3,179 0.5))', 'e'),
  shaped('s', 'WITHIN', 'POLYGON((0 80,120 80,-120 80,0 80))', 'f'),
  shaped('s', 'WITHIN', 'POLYGON((0 -80,120 -80,-120 -80,0 -80))'),
  shaped('s', 'WITHIN', 'POLYGON((-180 -90,180 -90,180 90,-180 90,-180 -90))', ...'abcdefg'),
]);

describeReplies('mistakes that would give the result of another query', [
  'FT.CREATE idx SCHEMA t TEXT n NUMERIC m NUMERIC v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2',
  'HSET a t red n 1 m 3 v aa',
  'HSET b t red n 2 m 2 v aa',
  'HSET c t red n 3 m 1 v aa',
  ['FT.SEARCH idx * SORTBY n SORTBY m', '-Multiple SORTBY steps are not allowed'],
  ['FT.AGGREGATE idx * SORTBY 1 @n SORTBY 1 @m', /^-Multiple SORTBY steps/],
  has('FT.AGGREGATE idx * SORTBY 1 @n MAX 2 SORTBY 1 @m', '"n"="2"', '"n"="1"'),
  ['FT.AGGREGATE idx * GROUPBY 1 @N', '-No such property `N`'],
  ['FT.SEARCH idx @n|m==1 DIALECT 2', /^-Syntax error/],
  [`${HYBRID} NOSORT SORTBY 1 @n`, '-NOSORT is not allowed with SORTBY'],
  [`${HYBRID} COMBINE LINEAR 2 ALPHA 0.9`, '-Missing value for BETA'],
  [`${HYBRID} COMBINE LINEAR 2 BETA 0.9`, '-Missing value for ALPHA'],
  [
    'FT.HYBRID idx SEARCH red VSIM @v $q FILTER -red=>{$weight:2} PARAMS 2 q aa',
    /^-Weight attributes/,
  ],
  has(
    'FT.AGGREGATE idx * APPLY substr(null,0,4) AS a APPLY strlen(@a) AS b',
    '"a"=null',
    '"b"=null',
  ),
]);

describeReplies('directives that apply when a document is indexed', [
  'FT.CREATE idx ON JSON SCHEMA $.t AS t TEXT',
  `JSON.SET a $ '{"t":["red","cats"]}'`,
  finds('cat', 'a'),
  finds('"red cats" SLOP 98'),
  finds('"red cats" SLOP 99', 'a'),
  'CONFIG SET search-min-stem-len 5 search-multi-text-slop 3',
  `JSON.SET b $ '{"t":["red","cats"]}'`,
  finds('cat', 'a'),
  finds('"red cats" SLOP 1'),
  finds('"red cats" SLOP 2', 'b'),
]);

describeReplies('sort keys and summaries', [
  'FT.CREATE idx SCHEMA t TEXT SORTABLE u TEXT',
  'HSET a t Fuß u "(no match)"',
  'HSET b t Fust',
  finds('* SORTBY t', 'a', 'b'),
  has('FT.AGGREGATE idx * GROUPBY 1 @t', '"t"="fuss"'),
  ['FT.SEARCH idx Fuß RETURN 1 u SUMMARIZE', /"\(no match\)"/],
]);
