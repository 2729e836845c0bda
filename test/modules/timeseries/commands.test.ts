/** Time series: the replies of all commands. */
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { seriesCommands } from '../../../src/modules/timeseries/commands/index.js';
import { describeModuleType, describeReplies, type Row } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';

const inResp3 = (reply: string) => reply.replaceAll('+', ',').replaceAll('NaN', 'nan');
const values = (line: string, reply: string): Row => [line, reply, inResp3(reply)];
/** @param samples `time value, time value` */
const range = (line: string, samples: string) =>
  values(
    line,
    `[${samples
      .split(', ')
      .map((one) => `[:${one.replaceAll(' ', ' +')}]`)
      .join(' ')}]`,
  );
const adds = (key: string, samples: string) =>
  samples.split(', ').map((one) => `TS.ADD ${key} ${one}`);
const fails = (line: string, text: string): Row => [line, `-ERR TSDB: ${text}`];
const times = (length: number, line: (i: number) => string) =>
  Array.from({ length }, (_, i) => line(i));
const M = 'TS.RANGE m 0 100 ALIGN 0 AGGREGATION';
const GROUPS = 'FILTER fam=cpu GROUPBY name REDUCE';

describeReplies(
  'time series',
  [
    ['TS.CREATE a RETENTION 1000', '+OK'],
    ['TS.MADD a 500 10 a 1001 20 a 2000 30', '[:500 :1001 :2000]'],
    range('TS.RANGE a - +', '1001 20, 2000 30'),
    fails('TS.ADD a 900 1', 'Timestamp is older than retention'),
    ['TS.ADD a 2000 1', /^-ERR TSDB: Error at upsert/],
    ['TS.ALTER a DUPLICATE_POLICY SUM', '+OK'],
    ...adds('a', '2000 1, 1001 5 ON_DUPLICATE MIN, 1500 nan, 1500 2 ON_DUPLICATE FIRST'),
    range('TS.REVRANGE a - +', '2000 31, 1500 2, 1001 5'),
    range('TS.RANGE a - + FILTER_BY_TS 1500 2000 FILTER_BY_VALUE 0 9', '1500 2'),
    ...adds('lenient', '1 1., 2 .5, 3 +2, 4 0x10'),
    ['TS.RANGE lenient - +', '[[:1 +1] [:2 +5E-1] [:3 +2] [:4 +16]]', /,1\].*,0\.5\].*,2\].*,16\]/],
    fails('TS.ADD lenient 5 1.0.0', 'invalid value'),
    'TS.CREATE e',
    ['TS.GET e', '[]'],
    ['TS.RANGE e 0 +', '[]'],
    fails('TS.GET none', 'the key does not exist'),
    ['TS.MADD none 1 1', '[-ERR TSDB: the key is not a TSDB key]'],
    ...adds('f', '1 0.1, 2 5e15, 3 -0, 4 21001.0000002'),
    ['TS.RANGE f - +', '[[:1 +1E-1] [:2 +5E15] [:3 +-0] [:4 +21001.0000002]]', /^\[\[:1 ,0\.1\]/],
    'TS.CREATE i IGNORE 5 5 DUPLICATE_POLICY LAST',
    'TS.ADD i 1000 1',
    ['TS.ADD i 1001 2', ':1000'],
    ...adds('i', '1006 3, 1007 8, 1008 10, 1009 15.0001'),
    range('TS.RANGE i 0 +', '1000 1, 1006 3, 1008 10, 1009 15.0001'),
    ...times(20, (i) => `TS.INCRBY n 5 TIMESTAMP ${i + 1}`),
    values('TS.GET n', '[:20 +100]'),
    ['TS.INCRBY n 5 TIMESTAMP 20', ':20'],
    ['TS.DECRBY n 10 TIMESTAMP 20', ':20'],
    values('TS.GET n', '[:20 +95]'),
    [
      'TS.INCRBY n 5 TIMESTAMP 10',
      '-TSDB: timestamp must be equal to or higher than the maximum existing timestamp',
    ],
    'TS.CREATE s',
    'TS.CREATE d',
    ['TS.CREATERULE s d AGGREGATION SUM 10', '+OK'],
    ...adds('s', '1 1, 2 3, 11 7, 13 1'),
    values('TS.GET d', '[:0 +4]'),
    values('TS.GET d LATEST', '[:10 +8]'),
    range('TS.RANGE d 0 10', '0 4'),
    ...adds('s', '5 2, 12 1, 25 1, 35 1'),
    range('TS.RANGE d - + LATEST', '0 6, 10 9, 20 1, 30 1'),
    'TS.DEL s 13 +',
    range('TS.RANGE d - +', '0 6'),
    values('TS.GET d LATEST', '[:10 +8]'),
    fails('TS.CREATERULE d s AGGREGATION SUM 10', 'the source key already has a source rule'),
    ['TS.INFO s', /\+rules \[\["d" :10 \+SUM :0\]\]/, /\+rules: \{"d": \[:10 \+SUM :0\]\}/],
    ['TS.DELETERULE s d', '+OK'],
    fails('TS.DELETERULE s d', 'compaction rule does not exist'),
    ...adds('m', '15 1, 17 4, 51 3, 73 5, 75 3'),
    range(`${M} max 10 EMPTY`, '10 4, 20 NaN, 30 NaN, 40 NaN, 50 3, 60 NaN, 70 5'),
    range(`${M} last,sum 10 EMPTY`, '10 4 5, 20 4 0, 30 4 0, 40 4 0, 50 3 3, 60 3 0, 70 3 8'),
    range(`${M} max 10 BUCKETTIMESTAMP ~`, '15 4, 55 3, 75 5'),
    range(`${M} max 10 BUCKETTIMESTAMP +`, '20 4, 60 3, 80 5'),
    range('TS.REVRANGE m 0 100 ALIGN 0 AGGREGATION max 10 BUCKETTIMESTAMP -', '70 5, 50 3, 10 4'),
    ...adds('g', '10 100, 20 110'),
    ['TS.RANGE g 16 18 AGGREGATION twa 100', '[]'],
    range('TS.RANGE g 16 18 AGGREGATION twa 100 EMPTY', '0 107'),
    range('TS.RANGE g 14 19 AGGREGATION twa 100 EMPTY', '0 106.5'),
    range('TS.RANGE g 11 16 AGGREGATION last 1 EMPTY', times(6, (i) => `${11 + i} 100`).join(', ')),
    range(
      'TS.RANGE g 11 16 AGGREGATION twa 1 EMPTY',
      '11 101.5, 12 102.5, 13 103.5, 14 104.5, 15 105.5, 16 106',
    ),
    ...adds('h', '20 100, 50 130'),
    range('TS.RANGE h 20 50 AGGREGATION twa 10 EMPTY', '20 105, 30 115, 40 125, 50 130'),
    ...adds('j', '8 8, 9 9, 10 10, 13 13, 14 14, 23 23'),
    range('TS.RANGE j 10 20 AGGREGATION twa 10', '10 15'),
    'TS.ADD o 20 100',
    range('TS.RANGE o 10 30 AGGREGATION twa 100', '0 100'),
    values('TS.NRANGE 2 g h - 20', '[[:10 [+100 +NaN]] [:20 [+110 +100]]]'),
    values('TS.NREVRANGE 2 g h - + AGGREGATION min,max count 100', '[[:0 [+100 +110 +2]]]'),
    ...adds('s1', '1 100 LABELS fam cpu name user, 2 95'),
    'TS.ADD s2 2 55 LABELS fam cpu name user',
    'TS.ADD s3 2 40 LABELS fam cpu name system',
    [
      `TS.MRANGE - + WITHLABELS ${GROUPS} max`,
      '[["name=system" [["name" "system"] ["__reducer__" "max"] ["__source__" "s3"]] [[:2 +40]]] ["name=user" [["name" "user"] ["__reducer__" "max"] ["__source__" "s1,s2"]] [[:1 +100] [:2 +95]]]]',
      '{"name=system": [{"name": "system"} {"reducers": ["max"]} {"sources": ["s3"]} [[:2 ,40]]], "name=user": [{"name": "user"} {"reducers": ["max"]} {"sources": ["s1" "s2"]} [[:1 ,100] [:2 ,95]]]}',
    ],
    ...Object.entries({ sum: 150, min: 55, avg: 75, count: 2, range: 40 }).map(
      ([reducer, value]): Row => [
        `TS.MREVRANGE - + ${GROUPS} ${reducer}`,
        new RegExp(`:2 .${value}] .:1`),
      ],
    ),
    ['TS.MRANGE - + FILTER fam=cpu GROUPBY other REDUCE max', '[]', '{}'],
    ['TS.MRANGE 5 + EXCLUDEEMPTY FILTER fam=cpu', '[]', '{}'],
    [
      'TS.MRANGE - + FILTER name=system',
      '[["s3" [] [[:2 +40]]]]',
      '{"s3": [{} {"aggregators": []} [[:2 ,40]]]}',
    ],
    [
      'TS.MRANGE - + SELECTED_LABELS fam x FILTER name=system',
      '[["s3" [["fam" "cpu"] ["x" null-bulk]] [[:2 +40]]]]',
      /\{"fam": "cpu", "x": null\}/,
    ],
    fails('TS.MRANGE - + FILTER name!=user', 'please provide at least one matcher'),
    ['TS.MGET FILTER name=system', '[["s3" [] [:2 +40]]]', '{"s3": [{} [:2 ,40]]}'],
    ['TS.QUERYINDEX fam=cpu name!=user', '["s3"]', '~["s3"]'],
    ['TS.QUERYLABELS LABELS', '["fam" "name"]', '~["fam" "name"]'],
    ['TS.QUERYLABELS VALUES name FILTER name=(x,user) y= fam!=', '["user"]', '~["user"]'],
    ...adds('q', '120 1, 140 5'),
    ['TS.DEL q 200 100', ':0'],
    ['TS.DEL q 100 300', ':2'],
    'TS.CREATE r CHUNK_SIZE 128',
    `TS.MADD ${times(1000, (i) => `r ${i + 1} 5`).join(' ')}`,
    ['TS.INFO r DEBUG', /Chunks\D+1\D+510\D+510\D+128\b.*511\D+1000\D+490\D+128\b/],
    range('TS.READ g 15', '20 110'),
    range('TS.READ g + MAX_COUNT 1', '20 110'),
    ['TS.READ g $', '[]'],
    range('TS.READ g 15 BLOCK 1 2', '20 110'),
    fails('TS.ADD g 9223372036854775808 1', 'invalid timestamp'),
    'TS.ADD g 9223372036854775807 1',
    fails(
      'TS.RANGE g - + AGGREGATION sum 10 BUCKETTIMESTAMP end',
      'BUCKETTIMESTAMP gives a timestamp above 9223372036854775807',
    ),
    ['TS.RANGE g - + AGGREGATION sum 1 EMPTY', /^-ERR TSDB: the result has more than/],
    fails('TS.ADD g 1 inf', 'invalid value'),
    fails('TS.CREATE g', 'key already exists'),
    fails('TS.CREATE x LABELS a (', "Couldn't parse LABELS"),
    ['CONFIG SET ts-compaction-policy avg:1x:1d', /must be rules like/],
  ],
  seriesCommands,
);

describeModuleType({
  type: 'TSDB-TYPE',
  category: 'timeseries',
  build: [
    'TS.CREATE k CHUNK_SIZE 48 LABELS a b',
    `TS.MADD ${times(12, (i) => `k ${i * i} ${i / 7}`).join(' ')}`,
  ],
  changes: [
    'TS.ADD k 4 1 ON_DUPLICATE SUM',
    'TS.MADD k 5 1 k 200 2',
    'TS.INCRBY k 2 TIMESTAMP 200',
    'TS.DECRBY k 1 TIMESTAMP 300',
    'TS.DEL k 10 70',
    'TS.ALTER k RETENTION 299 LABELS a c',
  ],
  reads: [
    'TS.GET k',
    'TS.RANGE k - +',
    'TS.REVRANGE k 3 900 ALIGN 1 AGGREGATION twa,avg 50 EMPTY',
    'TS.NRANGE 2 k k - + COUNT 2',
    'TS.READ k 5',
    'TS.MRANGE - + FILTER a=(b,c) GROUPBY a REDUCE max',
  ],
});

const opened = new Opened();

test.each([2, 3] as const)('node-redis works with time series in RESP%i', async (RESP) => {
  const { ts } = opened.keep(
    await createClient({ url: (await opened.server()).url, RESP }).connect(),
  );
  await ts.create('t', { RETENTION: 1000, LABELS: { room: 'hall' } });
  await ts.add('t', 1, 0.25);
  await ts.mAdd([{ key: 't', timestamp: 2, value: 0.75 }]);
  const options = { AGGREGATION: { type: 'AVG', timeBucket: 10 } } as const;
  const samples = [{ timestamp: 0, value: 0.5 }];
  expect(await ts.range('t', '-', '+', options)).toEqual(samples);
  expect(await ts.mRangeWithLabels('-', '+', 'room=hall', options)).toMatchObject({
    t: { labels: { room: 'hall' }, samples },
  });
  expect(await ts.info('t')).toMatchObject({ totalSamples: 2, retentionTime: 1000 });
});
