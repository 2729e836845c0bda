/** Stream features added in Redis 8. */
import { expect, test } from 'vitest';
import { describeReplies, type Row } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';
import { say } from '../../support/resp-client.js';

const READ = 'XREADGROUP GROUP g';
const FILLED = [
  ...[1, 2, 3, 4, 5, 6].map((n) => `XADD s ${n} f v`),
  'XGROUP CREATE s g 0',
  `${READ} c COUNT 4 STREAMS s >`,
];
/** A reply that has just these entries. */
const ids = (line: string, ...all: number[]): Row => [
  line,
  new RegExp(`^[^-]*${all.map((n) => `"${n}-0"[^-]*`).join('')}$`),
];

describeReplies('XDELEX, XACKDEL and trimming with ACKED and DELREF', [
  ...FILLED,
  ['XDELEX none IDS 2 1 2', '[:-1 :-1]'],
  ['XDELEX s IDS 2 1', /must match/],
  ['XDELEX s ACKED IDS 3 1 0-5 6', '[:2 :-1 :2]'],
  ['XDELEX s IDS 1 1', '[:1]'],
  ['XDELEX s DELREF IDS 1 2', '[:1]'],
  ids('XPENDING s g - + 9', 1, 3, 4),
  ['XACKDEL s none IDS 1 1', '[:-1]'],
  ['XACKDEL s g IDS 2 1 5', '[:1 :-1]'],
  'XGROUP CREATE s h 0',
  ['XACKDEL s g ACKED IDS 1 4', '[:2]'],
  'XGROUP DESTROY s h',
  ['XTRIM s MAXLEN 0 ACKED', ':1'],
  ids('XRANGE s - +', 3, 5, 6),
  'XADD s DELREF MAXLEN 2 7 f v',
  ['XPENDING s g - + 9', '[]'],
  'XGROUP DESTROY s g',
  ['XDELEX s ACKED IDS 1 6', '[:1]'],
]);

describeReplies('XNACK and XREADGROUP CLAIM', [
  ...FILLED,
  ['XNACK s g SILENT IDS 2 3 6', ':1'],
  ['XNACK s g FATAL IDS 1 2', ':1'],
  ['XNACK s g FAIL IDS 1 1 RETRYCOUNT 7', ':1'],
  [
    'XPENDING s g - + 3',
    '[["1-0" "" :-1 :7] ["2-0" "" :-1 :9223372036854775807] ["3-0" "" :-1 :0]]',
  ],
  ['XINFO STREAM s FULL', /"nacked-count"\D+3/],
  ids(`${READ} d CLAIM 9999999 COUNT 4 STREAMS s >`, 3, 2, 1, 5),
  ids(`${READ} e CLAIM 0 COUNT 2 STREAMS s >`, 4, 3),
  [`${READ} e CLAIM 9999999 STREAMS s >`, /\["6-0" \["f" "v"\] :0 :0\]/],
]);

describeReplies('MAXCOUNT and MAXSIZE across streams', [
  ...FILLED,
  'COPY s t',
  ids('XREAD COUNT 2 MAXCOUNT 3 STREAMS s t 0 4', 1, 2, 5),
  ids('XREAD MAXSIZE 1 STREAMS s t 0 0', 1),
  ['XREAD COUNT 2 MAXCOUNT 1 STREAMS s 0', /^-ERR MAXCOUNT/],
  ids(`${READ} d MAXCOUNT 3 STREAMS s t > >`, 5, 6, 5),
  ids(`${READ} d MAXSIZE 1 STREAMS s t 0 >`, 5),
  ids('XPENDING t g - + 9 d', 5),
]);

describeReplies('idempotent XADD (IDMP)', [
  ['XCFGSET s IDMP-MAXSIZE 2', '-ERR no such key'],
  'XADD s 9999999999999 f v',
  ['XCFGSET s IDMP-MAXSIZE 2', '+OK'],
  ['XADD s IDMP p m * f v', /-1"/],
  ['XADD s IDMP p m * g w', /-1"/],
  ['XADD s IDMP q m * f v', /-2"/],
  ['XADD s IDMPAUTO p * a 1 b 2', /-3"/],
  ['XADD s IDMPAUTO p * b 2 a 1', /-3"/],
  ['XIDMPRECORD s p n 9999999999999', '+OK'],
  ['XADD s IDMP p n * f v', /-0"/],
  ['XADD s IDMP p m * f v', /-4"/],
  ['XADD s IDMP p m 1 f v', /only with auto-generated/],
  ['XINFO STREAM s', /pids-tracked\D+2\D+3\D+5\D+3\D+groups/],
  'XCFGSET s IDMP-DURATION 5',
  ['XADD s IDMP p m * f v', /-5"/],
]);

const opened = new Opened();

test('a blocked XREADGROUP CLAIM gets an entry once it is idle long enough or released by XNACK', async () => {
  const client = await opened.start({ clock: 'manual' }, [
    ...FILLED,
    'XGROUP SETID s g $',
    'XACK s g 2 3 4',
  ]);
  const reader = await opened.client(client.server);
  for (const wake of [
    () => client.server.advance(500),
    () => say(client, 'XNACK s g FAIL IDS 1 1'),
  ]) {
    const answer = say(reader, `${READ} d BLOCK 0 CLAIM 500 STREAMS s >`);
    await expect.poll(() => say(client, 'CLIENT LIST'), { interval: 2 }).toContain('flags=b');
    await wake();
    expect(await answer).toContain('"1-0"');
  }
});

test('an IDMP ID expires after stream-idmp-duration', async () => {
  const add = 'XADD s IDMP p m * f v';
  const client = await opened.start({ clock: 'manual', startMs: 1000, 'stream-idmp-duration': 1 }, [
    add,
  ]);
  await client.server.advance(999);
  expect(await say(client, add)).toBe('"1000-0"');
  await client.server.advance(1);
  expect(await say(client, add)).toBe('"2000-0"');
});

test.each(['log', 'commands', 'dump'])(
  'IDMP, XNACK and XACKDEL state survives a restart: %s',
  async (form) => {
    const options = {
      dir: opened.folder(),
      appendonly: true,
      'aof-use-rdb-preamble': form === 'dump',
      'stream-idmp-duration': 9999,
    };
    const add = 'XADD s ACKED IDMPAUTO p MAXLEN 0 * f v';
    const first = await opened.start(options, [
      ...FILLED,
      'XNACK s g FAIL IDS 2 3 1',
      'XACK s g 2',
      'XACKDEL s g IDS 1 4',
      add,
    ]);
    const look = (client: typeof first) =>
      Promise.all([add, 'XRANGE s - +', 'XPENDING s g - + 9'].map((line) => say(client, line)));
    if (form !== 'log') await first.send('BGREWRITEAOF');
    await expect
      .poll(
        async () => String(((await first.send('INFO', 'persistence')) as { bytes: Buffer }).bytes),
        { timeout: 20_000 },
      )
      .not.toMatch(/aof_rewrite_(in_progress|scheduled):1/);
    const before = await look(first);
    await first.server.close();
    const second = await opened.start(options);
    expect(await look(second)).toEqual(before);
    expect(await say(second, `${READ} d CLAIM 1 COUNT 1 STREAMS s >`)).toContain('"3-0"');
  },
  30_000,
);

describeReplies('XREAD of the last entry', [
  ['XREAD STREAMS s +', 'null-array'],
  ...[1, 2, 3].map((n) => `XADD s ${n} f v`),
  'XDEL s 3',
  ['XREAD STREAMS s +', '[["s" [["2-0" ["f" "v"]]]]]', '{"s": [["2-0" ["f" "v"]]]}'],
]);
