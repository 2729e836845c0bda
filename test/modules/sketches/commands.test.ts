// @slow
/** The replies of the sketches' commands. Their numbers are RedisBloom's. */
import { sketchCommands } from '../../../src/modules/sketches/commands/index.js';
import { describeReplies, type Row } from '../../support/module-type.js';

const items = (count: number, prefix = '', from = 0) =>
  Array.from({ length: count }, (_, i) => `${prefix}${from + i}`).join(' ');
const family = (prefix: string) => sketchCommands.filter(({ name }) => name.startsWith(prefix));
const truths = (line: string, reply: string): Row => [
  line,
  reply,
  reply.replace(/:1/g, '#t').replace(/:(0|-1)/g, '#f'),
];
const doubles = (line: string, reply: string): Row => [
  line,
  reply,
  reply.replace(/"(.*?)"/g, ',$1'),
];
/** @param pairs `name value, name value` */
function fields(line: string, pairs: string): Row {
  const all = pairs
    .split(', ')
    .map((pair) => pair.replace(/(.*) (.*)/, '\\+$1\\W+$2'))
    .join(',? ');
  return [line, new RegExp(`^\\[${all}"?]$`), new RegExp(`^\\{${all}}$`)];
}

describeReplies(
  'Bloom filters',
  [
    truths('BF.ADD f foo', ':1'),
    truths('BF.ADD f foo', ':0'),
    truths('BF.MADD f foo new1', '[:0 :1]'),
    truths('BF.MEXISTS f foo bar', '[:1 :0]'),
    truths('BF.EXISTS none x', ':0'),
    ['BF.CARD none', ':0'],
    'SET text x',
    truths('BF.EXISTS text x', ':0'),
    ['BF.ADD text x', /^-WRONGTYPE/],
    ['BF.RESERVE b 0.001 100', '+OK'],
    ['BF.RESERVE b 0.001 100', '-ERR item exists'],
    fields(
      'BF.INFO b',
      'Capacity 100, Size 296, Number of filters 1, Number of items inserted 0, Expansion rate 2',
    ),
    ['BF.INFO b capacity', '[:100]', /^\{\+Capacity\W+100}$/],
    ['BF.INFO b what', '-Invalid information value'],
    truths('BF.INSERT c CAPACITY 3 NONSCALING ITEMS a b c', '[:1 :1 :1]'),
    truths('BF.INSERT c ITEMS a b c d d', '[:0 :0 :0 -ERR non scaling filter is full]'),
    fields(
      'BF.INFO c',
      'Capacity 3, Size 104, Number of filters 1, Number of items inserted 3, Expansion rate null(-bulk)?',
    ),
    'BF.INSERT d ERROR 0.001 CAPACITY 50000 EXPANSION 2 ITEMS foo',
    [
      'BF.DEBUG d',
      '["size:1" "bytes:98880 bits:791040 hashes:11 hashwidth:64 capacity:50000 size:1 ratio:0.0005"]',
    ],
    'BF.RESERVE e 0.01 10',
    `BF.MADD e ${items(100)}`,
    [
      'BF.DEBUG e',
      /size:99.*:128 hashes:8.*size:10.*:256 hashes:9.*size:20.*:576 hashes:10.*size:40.*:1280 hashes:11.*size:29/,
    ],
    'BF.RESERVE g 0.001 100',
    `BF.MADD g ${items(4000)}`,
    ['BF.CARD g', ':3997'],
    [`BF.MADD i ${items(1000, 'item')}`, /^\[(:1 ){170}:0/, /^\[(#t ){170}#f/],
    ['BF.INFO i', /filters\W+4\b.*inserted\W+994/],
    'BF.RESERVE h 0.01 1 NONSCALING',
    ['BF.LOADCHUNK h 9 abcdefgh', '+OK'],
    ['BF.SCANDUMP h 1', '[:9 "abcdefgh"]'],
    ['BF.SCANDUMP h 9', '[:0 ""]'],
    ['BF.SCANDUMP h x', '-Second argument must be numeric'],
    ['BF.LOADCHUNK x 1 abc', '-ERR received bad data'],
    ['BF.LOADCHUNK x 4 abc', '-ERR not found'],
    ['BF.INSERT x NOCREATE ITEMS a', '-ERR not found'],
    ['BF.INSERT x ERROR 1 ITEMS a', '-Bad error rate'],
    ['BF.INSERT x CAPACITY 0 ITEMS a', '-Bad capacity'],
    ['BF.INSERT x EXPANSION -1 ITEMS a', '-Bad expansion'],
    ['BF.INSERT x what ITEMS a', '-Unknown argument received'],
    ['BF.RESERVE x 0.01 4 NONSCALING EXPANSION 2', '-Nonscaling filters cannot expand'],
    ['BF.RESERVE x 1 4', '-ERR error rate must be in the range (0.000000, 1.000000)'],
    ['BF.RESERVE x 0.1 0', '-ERR capacity must be in the range [1, 1073741824]'],
    ['BF.RESERVE x 0.1 4 EXPANSION', '-ERR no expansion'],
    ['BF.RESERVE x 1e-9 1000000000', /^-ERR Insufficient memory to create filter: .* 2 GB/],
    ['CONFIG SET bf-initial-size 0', /`bf-initial-size` must be in the range \[1, 1073741824]$/],
    ['CONFIG SET bf-error-rate x', /Invalid value for `bf-error-rate`$/],
    'CONFIG SET bf-error-rate 0.5 bf-initial-size 7 bf-expansion-factor 0',
    'BF.ADD x a',
    ['BF.DEBUG x', /capacity:7 size:1 ratio:0.25"/],
  ],
  family('bf.'),
);

describeReplies(
  'cuckoo filters',
  [
    truths('CF.ADD q k1', ':1'),
    truths('CF.ADD q k1', ':1'),
    ['CF.COUNT q k1', ':2'],
    truths('CF.DEL q k1', ':1'),
    ['CF.COUNT q k1', ':1'],
    truths('CF.ADDNX q k1', ':0'),
    truths('CF.EXISTS q k1', ':1'),
    truths('CF.MEXISTS q k1 k2', '[:1 :0]'),
    ['CF.RESERVE r 1000', '+OK'],
    fields(
      'CF.INFO r',
      'Size 1080, Number of buckets 512, Number of filters 1, Number of items inserted 0, ' +
        'Number of items deleted 0, Bucket size 2, Expansion rate 1, Max iterations 20',
    ),
    ['CF.SCANDUMP r 0', '[:0 null-bulk]'],
    'CF.INSERT s CAPACITY 10000 ITEMS foo',
    [
      'CF.DEBUG s',
      '"bktsize:2 buckets:8192 items:1 deletes:0 filters:1 max_iterations:20 expansion:1"',
    ],
    'CF.RESERVE t 4 EXPANSION 0',
    truths('CF.INSERT t ITEMS 1 2 3 4 5 6', '[:1 :1 :1 :1 :-1 :-1]'),
    ['CF.INSERTNX t ITEMS 4 5', '[:0 :-1]'],
    ['CF.ADD t 5', '-Filter is full'],
    'CF.RESERVE u 64 EXPANSION 2',
    `CF.INSERT u ITEMS ${items(1000)}`,
    [
      'CF.DEBUG u',
      '"bktsize:2 buckets:32 items:1000 deletes:0 filters:5 max_iterations:20 expansion:2"',
    ],
    'CF.RESERVE v 64 BUCKETSIZE 1',
    `CF.INSERT v ITEMS ${items(1000)}`,
    [
      'CF.DEBUG v',
      '"bktsize:1 buckets:64 items:1000 deletes:0 filters:18 max_iterations:20 expansion:1"',
    ],
    ['CF.COMPACT v', '+OK'],
    'CF.RESERVE w 8 EXPANSION 0',
    truths(`CF.INSERT w ITEMS ${items(12, 'item')}`, '[:1 :1 :1 :1 :1 :1 :-1 :-1 :-1 :1 :1 :-1]'),
    ['CF.LOADCHUNK w 9 abcdefgh', '+OK'],
    ['CF.LOADCHUNK w 10 abcdefgh', "-Couldn't load chunk!"],
    ['CF.LOADCHUNK x 1 abc', '-Invalid header'],
    [`CF.INSERTNX y ITEMS ${items(1000, 'item')}`, /^\[(:1 ){232}:0/],
    ['CF.DEBUG y', /items:984/],
    ['CF.DEL none x', '-Not found'],
    ['CF.RESERVE x 3', '-Capacity must be in the range [2 * BUCKETSIZE, 1073741824]'],
    ['CF.RESERVE x 8 BUCKETSIZE 0', '-BUCKETSIZE: value must be in the range [1, 255]'],
    ['CF.RESERVE x 8 EXPANSION x', "-Couldn't parse EXPANSION"],
    ['CONFIG SET cf-initial-size 3', /range \[4, 1073741824]$/],
    'CONFIG SET cf-bucket-size 4 cf-initial-size 32 cf-max-iterations 5 cf-expansion-factor 3 cf-max-expansions 5',
    ['CF.ADD u a', '-Maximum expansions reached'],
    'CF.ADD x a',
    [
      'CF.DEBUG x',
      '"bktsize:4 buckets:8 items:1 deletes:0 filters:1 max_iterations:5 expansion:4"',
    ],
  ],
  family('cf.'),
);

describeReplies(
  'count-min sketches',
  [
    ['CMS.INITBYPROB m 0.001 0.01', '+OK'],
    fields('CMS.INFO m', 'width 2000, depth 7, count 0'),
    ['CMS.INITBYDIM n 3 2', '+OK'],
    ['CMS.INCRBY n a 1 b 2 c 3 d 4 e 5', '[:1 :2 :5 :9 :14]'],
    ['CMS.INCRBY n a 1 b -1', '-CMS: Number cannot be negative'],
    ['CMS.MERGE n 1 n WEIGHTS -1', '-CMS: MERGE overflow'],
    ['CMS.QUERY n a b c d e zz', '[:1 :14 :14 :14 :14 :0]'],
    ['CMS.MERGE n 2 n n WEIGHTS -1 4', '+OK'],
    ['CMS.QUERY n a b', '[:3 :42]'],
    ['CMS.MERGE n 1 m', '-CMS: width/depth is not equal'],
    ['CMS.MERGE none 1 m', '-CMS: key does not exist'],
    'CMS.INITBYDIM o 5 2',
    ['CMS.INCRBY o a 2147483647 b 10 c 7 d 5', '[:2147483647 :10 :17 :5]'],
    ['CMS.INCRBY o a 2147483647 a 2147483647', '[:4294967294 -CMS: INCRBY overflow]'],
    ['CMS.INITBYDIM x 4000000000 9', /Insufficient memory/],
    'CMS.INITBYDIM deep 1 1000000',
    [`CMS.QUERY deep ${items(100)}`, /more than 100000000 steps/],
  ],
  family('cms.'),
);

describeReplies(
  'top-k lists',
  [
    ['TOPK.RESERVE p 3 10 3 1', '+OK'],
    ['TOPK.INCRBY p bar 3 baz 6 42 2', '[null-bulk null-bulk null-bulk]'],
    ['TOPK.INCRBY p 42 8 xyzzy 4', '[null-bulk "bar"]'],
    ['TOPK.LIST p WITHCOUNT', '["42" :10 "baz" :6 "xyzzy" :4]'],
    ['TOPK.COUNT p bar baz 42 xyzzy 4', '[:3 :6 :10 :4 :0]'],
    truths('TOPK.QUERY p bar baz', '[:0 :1]'),
    ['TOPK.ADD p bar', '["xyzzy"]'],
    ['TOPK.INCRBY p baz 1 a 100001 b 1', /^\[null\S*( -TopK: increment must .*?100,000){2}]$/],
    'TOPK.RESERVE q 2',
    fields('TOPK.INFO q', 'k 2, width 8, depth 7, decay 0.9'),
    ['TOPK.LIST q', '[]'],
    ['TOPK.ADD none a', '-TopK: key does not exist'],
    ['TOPK.RESERVE x 1000001', '-TopK: k must not be above 1000000'],
  ],
  family('topk.'),
);

describeReplies(
  't-digests',
  [
    ...[1, 2, 3, 4, 5].map((n): Row => [`TDIGEST.CREATE d${n}`, '+OK']),
    doubles('TDIGEST.MIN d1', '"nan"'),
    ['TDIGEST.RANK d1 0 1', '[:-2 :-2]'],
    ['TDIGEST.ADD d1 1 inf', '-ERR T-Digest: val parameter needs to be a finite number'],
    ['TDIGEST.ADD d1 7', '+OK'],
    doubles('TDIGEST.QUANTILE d1 0', '["7"]'),
    'TDIGEST.ADD d2 1 2 2 3 3 3 4 4 4 4 5 5 5 5 5',
    ['TDIGEST.RANK d2 0 1 2 3 4 5 6', '[:-1 :0 :2 :4 :8 :12 :15]'],
    ['TDIGEST.REVRANK d2 0 1 2 3 4 5 6', '[:15 :14 :13 :10 :7 :2 :-1]'],
    doubles('TDIGEST.BYRANK d2 0 1 15', '["1" "2" "inf"]'),
    doubles('TDIGEST.BYREVRANK d2 0 5 9 12 14 15', '["5" "4" "3" "2" "1" "-inf"]'),
    doubles(
      'TDIGEST.CDF d2 0 1 2 3 6',
      '["0" "0.03333333333333333" "0.13333333333333333" "0.3" "1"]',
    ),
    `TDIGEST.ADD d3 ${items(1000, '', 1)}`,
    doubles(
      'TDIGEST.QUANTILE d3 0 0.001 0.01 0.1 0.5 0.99 1',
      '["1" "2" "10.5" "100.5" "500.5" "990.5" "1000"]',
    ),
    ['TDIGEST.INFO d3', /Merged nodes\W+42\b.*compressions\W+2\b/],
    doubles('TDIGEST.TRIMMED_MEAN d3 0.1 0.9', '"500.495"'),
    ['TDIGEST.RANK d3 250 1000', '[:249 :999]'],
    `TDIGEST.ADD d4 ${items(10_000, '', 1)}`,
    // Needs no estimate, so it compresses nothing.
    ['TDIGEST.RANK d4 0', '[:-1]'],
    fields(
      'TDIGEST.INFO d4',
      'Compression 100, Capacity 610, Merged nodes 51, Unmerged nodes 422, Merged weight 9578, ' +
        'Unmerged weight 422, Observations 10000, Total compressions 17, Memory usage 9840',
    ),
    `TDIGEST.ADD d5 ${items(10, '', 1)}`,
    doubles('TDIGEST.TRIMMED_MEAN d5 0.1 0.6', '"4"'),
    ['TDIGEST.MERGE d5 2 d1 d2', '+OK'],
    doubles('TDIGEST.MAX d5', '"10"'),
    'TDIGEST.MERGE d5 2 d1 d2 COMPRESSION 20 OVERRIDE',
    ['TDIGEST.INFO d5', /Compression\W+20\b.*Observations\W+16\b/],
    ['TDIGEST.RESET d5', '+OK'],
    doubles('TDIGEST.MAX d5', '"nan"'),
    ['TDIGEST.CREATE x COMPRESSION 100001', '-ERR T-Digest: allocation failed'],
  ],
  family('tdigest.'),
);
