// @slow
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createClient } from 'redis';
import { describe, expect, test } from 'vitest';
import { Filter } from '../../../src/modules/vectorset/commands/filter.js';
import { vectorSetCommands } from '../../../src/modules/vectorset/commands/index.js';
import { ReplyError } from '../../../src/resp/reply-error.js';
import { describeModuleType, describeReplies, type Row } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';
import { type RespClient, say, showReply } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';

const yes = (line: string): Row => [line, ':1', '#t'];
const no = (line: string): Row => [line, ':0', '#f'];
const fails = (line: string, text: string): Row => [line, `-ERR ${text}`];
const names = (line: string, all: string): Row => [line, `[${all.replace(/\S+/g, '"$&"')}]`];
/** From the reply in RESP3, which has doubles and maps. */
const doubles = (line: string, reply: string): Row => [
  line,
  reply
    .replace(/,([-\d.]+)/g, '"$1"')
    .replace(/[:,] /g, ' ')
    .replace(/^\{(.*)\}$/, '[$1]'),
  reply,
];
const points = (key: string, all: string) =>
  all.split(', ').map((point) => yes(`VADD ${key} VALUES 2 ${point}`));
const inG = (filter: string, all: string) => names(`VSIM G VALUES 2 1 0 FILTER '${filter}'`, all);
const near = (filter: string, rest = filter) =>
  fails(`VSIM G ELE 1 FILTER '${filter}'`, `syntax error in FILTER expression near: ${rest}`);

describeReplies(
  'vector sets answer as in Redis',
  [
    ...points('P', '1 1 A, -1 -1 B, -1 1 C, 1 -1 D, 1 0 E'),
    ['TYPE P', '+vectorset'],
    ['OBJECT ENCODING P', '"raw"'],
    ['VCARD P', ':5'],
    ['VDIM P', ':2'],
    doubles('VEMB P A', '[,0.9999999403953552 ,0.9999999403953552]'),
    doubles('VEMB P B', '[,-0.9999999403953552 ,-0.9999999403953552]'),
    doubles('VEMB P E', '[,1 ,0]'),
    names('VSIM P VALUES 2 0.9 0.1', 'E A D C B'),
    doubles(
      'VSIM P VALUES 2 0.9 0.1 WITHSCORES COUNT 2',
      '{"E": ,0.996941864490509, "A": ,0.8901269733905792}',
    ),
    doubles(
      'VSIM P ELE A WITHSCORES COUNT 4',
      '{"A": ,1, "E": ,0.8535534143447876, "C": ,0.5, "D": ,0.5}',
    ),
    doubles('VSIM P VALUES 2 1 0 WITHSCORES COUNT 1 TRUTH NOTHREAD', '{"E": ,1}'),
    [
      'VSIM P VALUES 2 1 0 WITHSCORES WITHATTRIBS COUNT 1',
      '["E" "1" null-bulk]',
      '{"E": [,1 null]}',
    ],
    ...Object.entries({ A: 18.99, B: 35.99, C: 25.99, D: 21, E: 17.75 }).map(([name, price]) =>
      yes(
        `VSETATTR P ${name} '${JSON.stringify({ size: name < 'D' ? 'large' : 'small', price })}'`,
      ),
    ),
    names(`VSIM P ELE A FILTER '.size == "large"'`, 'A C B'),
    names(`VSIM P ELE A FILTER '.size == "large" && .price > 20.00'`, 'C B'),
    yes('VSETATTR P A text'),
    no('VADD P VALUES 2 2 2 A'),
    ['VGETATTR P A', '"text"'],
    doubles('VSIM P ELE A WITHATTRIBS COUNT 1', '{"A": "text"}'),
    yes('VSETATTR P A ""'),
    ['VGETATTR P A', 'null-bulk'],
    no('VSETATTR P nobody x'),
    yes('VADD P VALUES 2 0 0 F'),
    ['VCARD P', ':6'],
    yes('VREM P F'),
    no('VREM P F'),
    [
      'VINFO P',
      /^\[\+quant-type \+int8 \+hnsw-m :16 \+vector-dim :2 \+projection-input-dim :0 \+size :5 \+max-level :\d \+attributes-count :4 \+vset-uid :\d+ \+hnsw-max-node-uid :7\]$/,
      /^\{\+quant-type: \+int8, .*uid: :7\}$/,
    ],
    ...[
      ['Q8', '[,1.2643694877624512 ,1.958230972290039]', '0.7992125749588013'],
      ['NOQUANT', '[,1.262184977531433 ,1.958230972290039]', '0.800000011920929'],
      ['BIN', '[,1 ,1]', '0.5'],
    ].flatMap(([form, vector, score]) => [
      yes(`VADD ${form} VALUES 2 1.262185 1.958231 x ${form}`),
      doubles(`VEMB ${form} x`, vector),
      no(`VADD ${form} VALUES 2 3 4 x ${form}`),
      doubles(`VSIM ${form} VALUES 2 1 0 WITHSCORES`, `{"x": ,${score}}`),
    ]),
    doubles('VSIM Q8 VALUES 2 3 4 WITHSCORES', '{"x": ,0.999056339263916}'),
    ['VLINKS BIN x', '[[]]'],
    yes('VADD BIN VALUES 2 1 -1 y BIN'),
    ['VLINKS BIN x', '[["y"]]'],
    ['VLINKS BIN x WITHSCORES', '[["y" "0.5"]]', '[{"y": ,0.5}]'],
    doubles('VEMB BIN x RAW', `[+bin "\\u0003${'\\u0000'.repeat(7)}" ,5]`),
    yes('VADD a VALUES 3 1 2 3 x'),
    doubles('VEMB a x', '[,0.992125928401947 ,2.007874011993408 ,3]'),
    doubles('VEMB a x RAW', '[+int8 "*U\x7f" ,3.7416574954986572 ,0.8017836809158325]'),
    yes('VADD n VALUES 3 1 2 3 x NOQUANT'),
    doubles('VEMB n x RAW', '[+f32 "w\xd6\x88>w\xd6\\b?\xb2AM?" ,3.7416574954986572]'),
    yes('VADD a VALUES 3 0.1 1.2 0.5 y'),
    doubles('VEMB a y', '[,0.10393700748682022 ,1.2000000476837158 ,0.5007874369621277]'),
    fails(
      'VADD a VALUES 3 1 2 3 x NOQUANT',
      'asked quantization mismatch with existing vector set',
    ),
    fails('VADD a VALUES 3 1 2 3 x M 8', 'asked M value mismatch with existing vector set'),
    fails('VADD a VALUES 2 1 2 z', 'Vector dimension mismatch - got 2 but set has 3'),
    fails('VADD a VALUES 3 1 2 3 x EF 0', 'invalid EF'),
    fails('VADD a VALUES 3 1 2 3 x M 3', 'invalid M'),
    fails('VADD a VALUES 3 1 2 3 x M', 'invalid option after element'),
    ...['FP32 abc', 'VALUES 9 1', 'VALUES 1 y', 'REDUCE 2 VALUES 1 1', 'FP64 abcd'].map((vector) =>
      fails(`VADD a ${vector} x`, 'invalid vector specification'),
    ),
    [`VADD new REDUCE 2049 FP32 ${'aaaa'.repeat(2049)} x`, /projection is too big/],
    ['EXISTS new', ':0'],
    yes('VADD c VALUES 2 1 0 x CAS'),
    no('VADD c VALUES 2 1 0 x CAS'),
    ['VRANDMEMBER c', '"x"'],
    names('VRANDMEMBER c 2', 'x'),
    names('VRANDMEMBER c -2', 'x x'),
    ['VRANDMEMBER P 4', /^\[(?:"([A-E])"(?!.*\1) ?){4}\]$/],
    fails('VRANDMEMBER c x', 'COUNT value is not an integer'),
    yes('VREM c x'),
    ['EXISTS c', ':0'],
    yes('VADD r REDUCE 2 VALUES 4 1 2 3 4 x NOQUANT'),
    ['VDIM r', ':2'],
    doubles('VEMB r x', '[,5 ,-1]'),
    fails(
      'VADD r REDUCE 2 VALUES 3 1 2 3 y NOQUANT',
      'Input dimension mismatch for projection - got 3 but projection expects 4',
    ),
    fails(
      'VADD a REDUCE 2 VALUES 3 1 2 3 y',
      'cannot add projection to existing set without projection',
    ),
    yes(`VADD big REDUCE 100 VALUES 300 ${'1 '.repeat(300)}e`),
    ['VDIM big', ':100'],
    fails('VSIM a ELE nobody', 'element not found in set'),
    names('VSIM nokey ELE nobody', ''),
    ...['COUNT', 'EPSILON', 'EF', 'FILTER-EF'].map((word) =>
      fails(`VSIM a ELE x ${word} 0`, `invalid ${word}`),
    ),
    fails('VSIM a ELE x COUNT', 'syntax error in VSIM command'),
    fails('VEMB a x y', 'invalid option'),
    fails('VDIM nokey', 'key does not exist'),
    ['VCARD nokey', ':0'],
    ['VEMB nokey x', 'null-bulk'],
    ['VINFO nokey', 'null-array'],
    ['VLINKS nokey x', 'null-bulk'],
    ['VRANDMEMBER nokey', 'null-bulk'],
    names('VRANDMEMBER nokey 3', ''),
    ...points('E', '1 1 a, 0 1 b, 0 0 c, 0 -1 d, -1 -1 e'),
    ...Object.entries({ 1: 'a b c d e', 0.5: 'a b c', 0.2: 'a b', 0.001: 'a' }).map(
      ([epsilon, all]) => names(`VSIM E VALUES 2 1 1 EPSILON ${epsilon}`, all),
    ),
    ...['1 1 1 a', '-1 -1 -1 b', '0 1 0 c'].map(
      (point, i) => `VADD F VALUES 3 ${point} SETATTR '{"year":${1950 + i}}'`,
    ),
    names(`VSIM F VALUES 3 0 0 0 FILTER '.year > 1950'`, 'b c'),
    ...[
      '{"age":25,"name":"Alice","active":true,"scores":[85,90,95]}',
      '{"age":30,"name":"Bob","active":false,"scores":[70,75,80]}',
      '{"age":"35","name":"Charlie","scores":[60,65,70]}',
      '',
      'invalid json',
      '{"word":"caf\\u00e9","none":null,"inner":{}}',
    ].map((text, i) => `VADD G VALUES 2 1 ${i} ${i + 1} SETATTR '${text}'`),
    inG('.age > 25', '2 3'),
    inG('.age in [25, 35]', '1 3'),
    inG('!(.age == 25)', '2 3'),
    inG('.age ** 2 > 900', '3'),
    inG('.scores', '1 2 3'),
    inG('.active', '1'),
    inG('.missing_field == "value"', ''),
    inG('"lic" in .name', '1'),
    inG('.name > "Bob"', '3'),
    inG('!!.active', '1'),
    inG('75 in .scores', '2'),
    inG('.age -1 - -2 * 3 == 30 or .age % 4 / 2 <= 1 and 2 ** 3 ** 2 >= 512', '1 2'),
    inG('.word == "café" and .none == null and .none != 0', '6'),
    inG('1 or .inner', ''),
    inG('.constructor', ''),
    near('.x =='),
    near('(.x'),
    near('.x)'),
    near('.x @ 1', '@ 1'),
    near('.x = 1', ' 1'),
    near('[1 2]', '2]'),
    ...'fig apple grape apricot banana date cherry elderberry'
      .split(' ')
      .map((name) => `VADD V VALUES 1 1 ${name}`),
    names('VRANGE V [apple [grape 5', 'apple apricot banana cherry date'),
    names('VRANGE V - + 0', ''),
    names('VRANGE V [cherry [cherry 10', 'cherry'),
    names('VRANGE V [grape [apple 10', ''),
    names('VRANGE V [app [apr 10', 'apple'),
    names('VRANGE V (fig +', 'grape'),
    names('VRANGE V - (apricot -1', 'apple'),
    fails('VRANGE V + -', "'-' can only be used as first argument, '+' only as second"),
    fails('VRANGE V apple +', 'invalid start range format'),
    fails('VRANGE V - [', 'invalid end range format'),
    fails('VRANGE V - + x', 'invalid COUNT value'),
    ...['VADD V', 'VADD V VALUES 1 1', 'VCARD', 'VLINKS V fig x'].map((line) =>
      fails(line, `wrong number of arguments for '${line.split(' ')[0]}' command`),
    ),
    yes('VISMEMBER V fig'),
    no('VISMEMBER nokey fig'),
  ],
  vectorSetCommands,
);

describeModuleType({
  type: 'vectorset',
  category: 'vectorset',
  build: ['1 2 3 a', '3 -1 0 b', `0 5 1 c SETATTR '{"n":1}'`].map(
    (rest) => `VADD k REDUCE 2 VALUES 3 ${rest}`,
  ),
  changes: ['VADD k REDUCE 2 VALUES 3 7 1 1 a', `VSETATTR k a '{"n":2}'`, 'VREM k b'],
  reads: [
    'VCARD k',
    'VDIM k',
    'VEMB k a RAW',
    'VGETATTR k a',
    'VISMEMBER k b',
    'VRANGE k - + 9',
    'VSIM k VALUES 3 1 1 0 WITHSCORES COUNT 5 FILTER .n>0',
  ],
});

const opened = new Opened();
const start = opened.starter({ 'enable-debug-command': 'yes' });

describe('the DUMP payload of a vector set', () => {
  const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');
  const head = (size: number) => `0781bde72da2bb1eb400 0202 020${size} 025000 0200`;
  const VECTOR = '05080000803f00000000';
  /** A node in the oldest format, which does not store the longest link. */
  const node = (name: string, uid: number, links: number[], level = 0) => {
    const numbers = [5 + links.length, uid, level, links.length, 32, ...links];
    return `0501${name} ${VECTOR} ${Buffer.from(numbers.flatMap((n) => [2, n])).toString('hex')} 02803f800000`;
  };
  /** @param value without version and checksum */
  const load = async (client: RespClient, value: Buffer) => {
    await say(client, 'DEBUG SET-SKIP-CHECKSUM-VALIDATION 1');
    return showReply(
      await client.send('RESTORE', 'k', 0, Buffer.concat([value, hex('0b'.padEnd(20, '0'))])),
    );
  };

  test('has the layout of Redis', async () => {
    const client = await start();
    await say(client, 'VADD k VALUES 2 1 0 x NOQUANT');
    const { bytes } = (await client.send('DUMP', 'k')) as { bytes: Buffer };
    expect(bytes.subarray(0, -10)).toEqual(
      hex(`${head(1)} 050178 ${VECTOR} 0206 0201 028001000000 0200 0220 0200 02803f800000 00`),
    );
  });

  test('is rejected unless its graph is consistent', async () => {
    const client = await start();
    const restore = (nodes: string) => load(client, hex(`${head(2)}${nodes} 00`));
    const faults = {
      'an id twice': node('78', 1, []) + node('79', 1, []),
      'id 0': node('78', 0, []) + node('79', 1, []),
      'level 32': node('78', 1, [], 32) + node('79', 2, []),
      'a name twice': node('78', 1, []) + node('78', 2, []),
      'no link back': node('78', 1, [2]) + node('79', 2, []),
      'only a link back': node('78', 1, []) + node('79', 2, [1]),
      'a link twice': node('78', 1, [2, 2]) + node('79', 2, [1]),
      'a link to itself': node('78', 1, [1]) + node('79', 2, []),
      'a link to nobody': node('78', 1, [3]) + node('79', 2, []),
    };
    for (const [fault, nodes] of Object.entries(faults))
      expect(await restore(nodes), fault).toBe('-ERR Bad data format');
    expect(await restore(node('78', 1, [2]) + node('79', 2, [1]))).toBe('+OK');
    expect(await say(client, 'VLINKS k x')).toBe('[["y"]]');
  });

  // Redis 8.8 wrote it, and gave these answers: 12 elements with attributes, REDUCE 3 of 4, M 4.
  test('loads as Redis wrote it', async () => {
    const client = await start();
    const payload = readFileSync(new URL('./files/reduced.dump', import.meta.url));
    expect(await load(client, payload.subarray(0, -10))).toBe('+OK');
    expect(await say(client, 'VSIM k VALUES 4 1 2 3 4 WITHSCORES COUNT 2 FILTER .i>3')).toBe(
      '["e5" "0.651404619216919" "e9" "0.636893093585968"]',
    );
    expect(await say(client, 'VLINKS k e0')).toBe('[["e1" "e2" "e4"]]');
  });
});

describe('a bigger vector set', () => {
  const fill = async (size: number, m: number, text = '') => {
    const client = await start();
    const below = seeded(1);
    await client.pipeline(
      Array.from({ length: size }, (_, i) => {
        const vector = `${below(99) - 49} ${below(99) - 49} ${below(99) - 49}`;
        return `VADD k VALUES 3 ${vector} ${i} NOQUANT EF 16 M ${m} SETATTR {"i":${i},"text":"${text}"}`.split(
          ' ',
        );
      }),
    );
    return client;
  };
  const found = async (client: RespClient, line: string) =>
    (await say(client, line)).match(/\d+/g) ?? [];

  test.each([8, 100])(
    'with M %i is searched through its graph, also as a copy and after a load',
    async (m) => {
      const client = await fill(150, m);
      for (const line of ['VREM k 5', 'COPY k copy', 'DEBUG RELOAD'])
        expect(await say(client, line)).toMatch(/^[:+]/);
      for (const query of ['ELE 1', 'ELE 2 FILTER .i%9==0'])
        expect(await say(client, `VSIM copy ${query} EF 12`)).toBe(
          await say(client, `VSIM k ${query} TRUTH`),
        );
      const rare = 'VSIM k ELE 2 EF 12 FILTER .i%15==0';
      expect(await found(client, rare)).toHaveLength(10);
      expect((await found(client, `${rare} FILTER-EF 1`)).length).toBeLessThan(10);
    },
  );

  test('may change while it is searched', async () => {
    const client = await fill(150, 4, 'x'.repeat(20_000));
    const other = await opened.client({ port: (client.stream as Socket).remotePort! });
    const search = found(
      client,
      `VSIM k VALUES 3 1 1 1 COUNT 999 FILTER .i%2==0${'+0'.repeat(500)}`,
    );
    for (let i = 0; i < 20; i++) await other.send('VREM', 'k', i);
    expect((await search).filter((name) => Number(name) >= 20)).toHaveLength(65);
  });
});

describe('a filter', () => {
  test('may be nested deeply, within its limits', () => {
    expect(new Filter(`${'!('.repeat(1300)}.a${')'.repeat(1300)}`).accepts('{"a":1}')).toBe(true);
    expect(() => new Filter(`[${'1,'.repeat(5000)}]`)).toThrow(ReplyError);
    expect(() => new Filter('1'.repeat(70_000))).toThrow(ReplyError);
    expect(() => new Filter('.a').accepts(`{"a":"${'x'.repeat(300_000)}"}`)).toThrow(ReplyError);
  });

  test('of arbitrary text either evaluates or fails with a ReplyError', () => {
    const below = seeded(2);
    const parts = '.a .b 1 -2 e " \' "x" \\ ( ) [ ] , ! - ** in == < and null . \xff'.split(' ');
    let answers = 0;
    for (let round = 0; round < 3000; round++) {
      const text = Array.from({ length: below(6) }, () => parts[below(parts.length)]).join('');
      try {
        new Filter(text).accepts('{"a":[1,[2]],"b":"x"}');
        answers++;
      } catch (error) {
        expect(error, text).toBeInstanceOf(ReplyError);
      }
    }
    expect(answers).toBeGreaterThan(100);
  });
});

test('node-redis works with vector sets', async () => {
  const redis = opened.keep(await createClient({ url: (await opened.server()).url }).connect());
  expect(await redis.vAdd('k', [1, 0], 'a', { SETATTR: { n: 1 } })).toBe(true);
  await redis.vAdd('k', [0, 1], 'b');
  expect(await redis.vSimWithScores('k', 'a')).toEqual({ a: 1, b: 0.5 });
  expect(await redis.vGetAttr('k', 'a')).toEqual({ n: 1 });
  expect(await redis.vInfo('k')).toMatchObject({ size: 2, 'quant-type': 'int8' });
});
