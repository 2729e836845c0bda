/** Timestamps around 2^53 and 2^63: compares the commands with a naive model that uses bigints. */
import { expect, test } from 'vitest';
import { AGGREGATORS, ENCODINGS } from '../../../src/server/config/types/timeseries.js';
import { Opened } from '../../support/opened.js';
import { say } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';

type Point = readonly [time: bigint, value: number];
type Row = readonly [time: bigint, ...values: number[]];
interface Grid {
  readonly bucket: bigint;
  readonly align: bigint;
}

const opened = new Opened();
const MAX = 2n ** 63n - 1n;
const CENTERS = [20n, 2n ** 53n, 2n ** 54n, 1_766_725_200_999_999_744n, MAX - 20n];
const BUCKETS = [1n, 7n, 10n ** 9n, 2n ** 53n - 1n, 2n ** 53n + 1n, 2n ** 62n + 3n, MAX];
const max = (a: bigint, b: bigint) => (a > b ? a : b);
const min = (a: bigint, b: bigint) => (a < b ? a : b);
const sorted = (model: Map<bigint, number>): Point[] =>
  [...model].sort(([a], [b]) => Number(a - b));
const sum = (points: Point[]) => points.reduce((total, [, value]) => total + value, 0);
const startOf = ({ bucket, align }: Grid, time: bigint) =>
  time - ((((time - align) % bucket) + bucket) % bucket);
const between = (points: Point[], from: bigint, to: bigint) =>
  points.filter(([time]) => time >= from && time <= to);

/** The mean of the line through all points, over the part of `from` to `to` that it covers. */
function weighted(points: Point[], inside: Point[], from: bigint, to: bigint): number {
  const at = (a: Point, b: Point, time: bigint): Point => [
    time,
    a[1] + (Number(time - a[0]) * (b[1] - a[1])) / Number(b[0] - a[0]),
  ];
  const before = points.findLast(([time]) => time < from);
  const after = points.find(([time]) => time > (inside.at(-1)?.[0] ?? from));
  if (inside.length === 0)
    return before && after ? (at(before, after, from)[1] + at(before, after, to)[1]) / 2 : NaN;
  const line = [...inside];
  if (before) line.unshift(at(before, inside[0], from));
  if (after) line.push(at(inside.at(-1)!, after, to));
  const width = Number(line.at(-1)![0] - line[0][0]);
  const areas = line.slice(1).map(([t, v], i) => (Number(t - line[i][0]) * (v + line[i][1])) / 2);
  return width === 0 ? inside[0][1] : areas.reduce((a, b) => a + b) / width;
}

/** The starts of the buckets that a query reports, in reading order. */
function startsOf(points: Point[], grid: Grid, [from, to]: bigint[], step: bigint, empty: boolean) {
  const starts = [...new Set(between(points, from, to).map(([time]) => startOf(grid, time)))];
  if (!empty) return step > 0n ? starts : starts.toReversed();
  const first = points.some(([time]) => time < from) ? startOf(grid, from) : starts[0];
  const last = points.some(([time]) => time > to) ? startOf(grid, to) : starts.at(-1);
  if (first === undefined || last === undefined) return [];
  return Array.from({ length: 50 }, (_, i) => (step > 0n ? first : last) + BigInt(i) * step).filter(
    (start) => start >= first && start <= last,
  );
}

async function start(options = {}) {
  const server = await opened.server({ 'enable-debug-command': 'yes', ...options });
  const call = (line: string, ...more: Buffer[]) =>
    server.callWith({ bigints: true }, ...(line.split(' ') as [string]), ...more) as unknown;
  const rows = (reply: unknown) =>
    (reply as [bigint, ...unknown[]][]).map(([time, ...rest]) => [
      time,
      ...rest.flat().map(Number),
    ]);
  return { server, call, rows };
}

type Started = Awaited<ReturnType<typeof start>>;
type Below = (n: number) => number;

const pick = <T>(below: Below, list: readonly T[]) => list[below(list.length)];
const someTime = (below: Below, centers = CENTERS) => pick(below, centers) + BigInt(below(41) - 20);

function checkQuery({ call, rows }: Started, points: Point[], below: Below): void {
  const range = [someTime(below), someTime(below)].sort((a, b) => Number(a - b));
  const [from, to] = range;
  const rev = pick(below, ['', 'REV']);
  const inOrder = <T>(list: T[]) => (rev ? list.toReversed() : list);
  const inRange = inOrder(between(points, from, to));
  const ask = (options: string) => rows(call(`TS.${rev}RANGE k ${from} ${to}${options}`));
  expect(ask('')).toEqual(inRange);
  const times = Array.from({ length: 40 }, () => someTime(below));
  expect(ask(` FILTER_BY_TS ${times.join(' ')}`)).toEqual(
    inRange.filter(([time]) => times.includes(time)),
  );
  expect(rows(call(`TS.N${rev}RANGE 2 k k ${from} ${to}`))).toEqual(
    inRange.map(([time, value]) => [time, value, value]),
  );
  expect(rows(call(`TS.READ k ${from}`))).toEqual(between(points, from, MAX));

  const grid = { bucket: pick(below, BUCKETS), align: someTime(below) };
  const empty = below(2) === 0;
  const half = BigInt(below(3));
  const wanted = startsOf(points, grid, range, rev ? -grid.bucket : grid.bucket, empty)
    .slice(0, 50)
    .map((start): Row => {
      const [low, end] = [max(start, from), start + grid.bucket];
      const inside = between(points, low, min(end - 1n, to));
      const twa = weighted(points, inside, low, min(end, to));
      const time = max(start, 0n) + (half * grid.bucket) / 2n;
      return [
        time,
        sum(inside),
        inside[0]?.[1] ?? NaN,
        Number.isNaN(twa) ? twa : expect.closeTo(twa, 6),
      ];
    });
  const options = (aggregators: string) =>
    ` COUNT 50 ALIGN ${grid.align} AGGREGATION ${aggregators} ${grid.bucket} BUCKETTIMESTAMP ${'-~+'[Number(half)]}${empty ? ' EMPTY' : ''}`;
  if (wanted.some(([time]) => time > MAX)) {
    expect(() => ask(options('sum'))).toThrow('BUCKETTIMESTAMP gives');
    return;
  }
  expect(ask(options('sum,first,twa')), options('')).toEqual(wanted);
  const [[, , grouped]] = call(
    `TS.M${rev}RANGE ${from} ${to}${options('sum')} FILTER a=b GROUPBY a REDUCE max`,
  ) as unknown[][];
  expect(rows(grouped)).toEqual(wanted.map((row) => row.slice(0, 2)));
}

function write({ call }: Started, model: Map<bigint, number>, time: bigint, below: Below): void {
  const value = below(100);
  const [lastTime, lastValue] = sorted(model).at(-1) ?? [0n, 0];
  const kind = below(12);
  if (kind === 0) {
    const to = min(time + pick(below, [0n, 9n, 2n ** 53n]), MAX);
    const gone = between(sorted(model), time, to).filter(([one]) => model.delete(one));
    expect(call(`TS.DEL k ${time} ${to}`)).toBe(BigInt(gone.length));
  } else if (kind < 4 && time >= lastTime) {
    expect(call(`TS.INCRBY k ${value} TIMESTAMP ${time}`)).toBe(time);
    model.set(time, lastValue + value);
  } else {
    expect([call(`TS.${kind % 2 ? 'M' : ''}ADD k ${time} ${value}`)].flat()).toEqual([time]);
    model.set(time, (model.get(time) ?? 0) + value);
  }
}

test.each(ENCODINGS)('%s series match the model', async (encoding) => {
  const below = seeded(3);
  const started = await start({ dir: opened.folder() });
  const { server, call, rows } = started;
  const client = await opened.client(server);
  for (const bucket of BUCKETS) {
    const grid = { bucket, align: someTime(below) };
    call('FLUSHALL');
    call(`TS.CREATE k ENCODING ${encoding} CHUNK_SIZE 64 DUPLICATE_POLICY SUM LABELS a b`);
    call('TS.CREATE d');
    call(`TS.CREATERULE k d AGGREGATION sum ${bucket} ${grid.align}`);
    const model = new Map<bigint, number>();
    for (let i = 0; i < 100; i++) {
      // The centers come into use one by one, so that many writes are appends.
      write(started, model, someTime(below, CENTERS.slice(0, 1 + i / 20)), below);
      if (i % 25 === 12) {
        const digest = await say(client, 'DEBUG DIGEST');
        expect(await say(client, 'DEBUG RELOAD')).toBe('+OK');
        expect(await say(client, 'DEBUG DIGEST')).toBe(digest);
      }
      if (i % 5 === 4) checkQuery(started, sorted(model), below);
    }
    const points = sorted(model);
    const buckets = startsOf(points, grid, [0n, MAX], bucket, false).map((start) => [
      max(start, 0n),
      sum(between(points, start, start + bucket - 1n)),
    ]);
    expect(rows(call('TS.RANGE d - + LATEST'))).toEqual(buckets);
    call('RESTORE c 0', server.callWith({ buffers: true }, 'DUMP', 'k') as Buffer);
    call(`TS.ALTER c RETENTION ${bucket}`);
    const [last] = points.at(-1)!;
    const kept = between(points, last - bucket, MAX);
    expect(rows(call('TS.RANGE c - +'))).toEqual(kept);
    const info = call('TS.INFO c') as unknown[];
    expect([info[1], info[5], info[7], info[9]]).toEqual([
      BigInt(kept.length),
      kept[0][0],
      last,
      bucket,
    ]);
  }
});

test.each(AGGREGATORS)('a rule for %s gives the same values wherever time starts', async (name) => {
  const { server, call, rows } = await start({ dir: opened.folder() });
  const origins = [0n, 2n ** 53n - 45n, MAX - 99n];
  const add = (times: bigint[]) => {
    for (const origin of origins)
      for (const time of times)
        call(`TS.ADD k${origin} ${origin + time} ${time === 71n ? 'nan' : (time * time) % 17n}`);
  };
  for (const origin of origins) {
    call(`TS.CREATE k${origin}`);
    call(`TS.CREATE d${origin}`);
    call(`TS.CREATERULE k${origin} d${origin} AGGREGATION ${name} 20 ${origin}`);
  }
  add([1n, 8n, 23n, 41n, 44n, 46n]);
  expect(await say(await opened.client(server), 'DEBUG RELOAD')).toBe('+OK');
  add([52n, 70n, 71n, 99n, 30n, 83n]);
  const [small, ...wide] = origins.map((origin) =>
    rows(call(`TS.RANGE d${origin} - + LATEST`)).map(([time, value]) => [
      BigInt(time) - origin,
      value,
    ]),
  );
  expect(small.length).toBeGreaterThan(1);
  expect(wide).toEqual([small, small]);
});

test('the AOF keeps wide defaults, rules and timestamps', async () => {
  const wide = 2n ** 53n + 1n;
  const options = { dir: opened.folder(), appendonly: true };
  const first = await start({
    ...options,
    'ts-retention-policy': `${MAX - 1n}`,
    'ts-ignore-max-time-diff': `${wide}`,
    'ts-duplicate-policy': 'last',
    'ts-compaction-policy': `twa:${wide}m:${MAX}m:${wide + 2n}m`,
  });
  expect(first.call('TS.ADD k 2 1')).toBe(2n);
  expect(first.call(`TS.MADD k ${wide + 2n} 1 k ${wide + 3n} 1`)).toEqual([2n, wide + 3n]);
  first.call(`TS.INCRBY k 1 TIMESTAMP ${MAX}`);
  const lines = [
    'TS.INFO k',
    `TS.INFO k_TWA_${wide}_${wide + 2n}`,
    'TS.MRANGE - + LATEST FILTER aggregation=TWA',
  ];
  const replies = lines.map((line) => first.call(line));
  expect(replies[0]).toEqual(expect.arrayContaining([MAX, MAX - 1n, wide]));
  expect(() => first.call(`CONFIG SET ts-compaction-policy max:${MAX}s:0`)).toThrow('rules like');
  await first.server.close();
  const second = await start(options);
  expect(lines.map((line) => second.call(line))).toEqual(replies);
});

test.each([
  [MAX - 1n, `[[:${MAX} +2]]`],
  [MAX, '[]'],
])('a TS.READ that blocks after %s keeps its cursor', async (last, reply) => {
  const { server, call } = await start();
  call(`TS.ADD k ${last} 1`);
  const answer = say(await opened.client(server), 'TS.READ k $ BLOCK 0 1');
  await expect.poll(() => call('INFO clients'), { interval: 5 }).toContain('blocked_clients:1');
  const client = await opened.client(server);
  await say(client, `TS.ADD k ${MAX} 2 ON_DUPLICATE LAST`);
  await say(client, 'DEL k');
  expect(await answer).toBe(reply);
});

/** A DUMP payload without a checksum, of a series with one chunk and the value 0 throughout. */
function payloadOf(encoding: string, times: bigint[]): Buffer {
  const hex = (n: bigint | number, bytes: number) => n.toString(16).padStart(2 * bytes, '0');
  const numbers = (...all: (bigint | number)[]) => all.map((n) => `0281${hex(n, 8)}`).join('');
  const data = Buffer.alloc(128);
  const last = times.at(-1)!;
  let head = numbers(times[0], times.length, data.length);
  if (encoding === 'compressed') {
    // Each later sample is six ones, 64 bits of delta of delta, and a zero for the same value.
    const steps = times.map((time, i) => time - (times[i - 1] ?? time));
    const bits = steps
      .slice(1)
      .map((step, i) => 63n | (BigInt.asUintN(64, step - steps[i]) << 6n))
      .reduceRight((all, one) => (all << 71n) | one);
    Buffer.from(hex(bits, data.length), 'hex').reverse().copy(data);
    head = numbers(128, times.length, 71 * (times.length - 1), 0, times[0], last, 0, 0, 32, 32);
  } else for (const [i, time] of times.entries()) data.writeBigUInt64LE(time, 16 * i);
  const zero = `04${hex(0, 8)}`;
  const parts = [
    '07814d20c1f9360f1009 05016b',
    numbers(0, 128, encoding === 'compressed' ? 2 : 1, last),
    zero + numbers(times.length, 1, 0, 0) + zero + numbers(0, 0, 1),
    `${head} 054080 ${data.toString('hex')} 00 0900 ${hex(0, 8)}`,
  ];
  return Buffer.from(parts.join('').replaceAll(' ', ''), 'hex');
}

test.each(ENCODINGS)(
  'a %s chunk that spans multiples of 2^53, as in Redis, loads',
  async (encoding) => {
    const { server, call, rows } = await start();
    await say(await opened.client(server), 'DEBUG SET-SKIP-CHECKSUM-VALIDATION 1');
    const times = [1n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 53n + 1n, 2n ** 62n + 1n, MAX - 1n, MAX];
    call('RESTORE k 0', payloadOf(encoding, times));
    expect(rows(call('TS.RANGE k - +'))).toEqual(times.map((time) => [time, 0]));
    const beyond = payloadOf(encoding, [1n, MAX + 1n, MAX]);
    expect(() => call('RESTORE l 0', beyond)).toThrow('Bad data');
    // RedisTimeSeries can write a timestamp twice.
    call('RESTORE l 0', payloadOf(encoding, [1n, MAX, MAX]));
    expect(rows(call('TS.RANGE l - +'))).toEqual([1n, MAX].map((time) => [time, 0]));
  },
);
