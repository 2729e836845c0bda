/** Compares chunks and their queries with a simple model. */
import { expect, test } from 'vitest';
import { atOnce } from '../../../src/datastructs/work.js';
import type { ModuleWriter } from '../../../src/keyspace/module/module-value.js';
import { queryRows } from '../../../src/modules/timeseries/commands/query.js';
import { parseRange } from '../../../src/modules/timeseries/commands/range-options.js';
import { Budget } from '../../../src/modules/timeseries/commands/rows.js';
import { type Direction, Scan } from '../../../src/modules/timeseries/commands/scan.js';
import { sorted } from '../../../src/modules/timeseries/commands/steps.js';
import { CompressedChunk } from '../../../src/modules/timeseries/compressed-chunk.js';
import { Timeline } from '../../../src/modules/timeseries/timeline.js';
import { Args } from '../../../src/resp/args.js';
import { ENCODINGS, type Encoding } from '../../../src/server/config/types/timeseries.js';
import { seeded } from '../../support/seeded.js';

function timelineOf(encoding: Encoding, chunkBytes: number, retentionMs = 0): Timeline {
  return new Timeline({
    encoding,
    chunkBytes,
    retentionMs,
    duplicatePolicy: 'last',
    ignoreMs: 0,
    ignoreDifference: 0,
  });
}

function query(
  timeline: Timeline,
  line: string,
  direction: Direction = 1,
  betweenSteps = () => {},
): number[][] {
  const range = parseRange(Args.from(line.split(' ')), 0, direction);
  const steps = queryRows(new Scan(timeline, range), range, new Budget());
  let step = steps.next();
  for (; !step.done; step = steps.next()) betweenSteps();
  const rows = step.value;
  return Array.from({ length: rows.length }, (_, row) =>
    Array.from({ length: rows.width }, (_, i) => rows.get(row, i)),
  );
}

test.each(ENCODINGS)('%s chunks match a Map model', (encoding) => {
  const below = seeded(1);
  for (let round = 0; round < 20; round++) {
    const timeline = timelineOf(encoding, 48 + 8 * below(12));
    const model = new Map<number, number>();
    for (let i = 0; i < 200; i++) {
      const last = Math.max(Number(timeline.lastTime), 0);
      const earlier = Math.floor((last * below(100)) / 100);
      const time = [last, last + 1, last + 2 ** below(8 + 2 * round), earlier][below(4)];
      const value = [
        Number.NaN,
        -0,
        below(9),
        below(999) / 7,
        1 + 2 ** -below(53),
        -(2 ** (below(2000) - 1000)),
      ][below(6)];
      timeline.set(time, value);
      model.set(time, value);
      if (below(30) > 0) continue;
      const gone = [...model.keys()].filter(
        (one) => one >= earlier && one <= time && model.delete(one),
      );
      expect(timeline.delete(earlier, time)).toBe(gone.length);
    }
    expect(query(timeline, '- +')).toEqual([...model].sort(([a], [b]) => a - b));
    expect(timeline.memoryBytes).toBe(timeline.copy().memoryBytes);
  }
});

test.each([
  [1, 500, 48],
  [7, 500, 48],
  [7, 2, 4096],
])(
  'buckets are right to the last digit while the series changes: divisor %i, %i ms, %i bytes',
  (divisor, bucketMs, bytes) => {
    const below = seeded(2);
    const values = Array.from({ length: 2000 }, () => below(1000) / divisor);
    for (const direction of [1, -1] as const) {
      const timeline = timelineOf('compressed', bytes);
      for (const [time, value] of values.entries()) timeline.set(time, value);
      const inOrder = <T>(list: T[]) => (direction > 0 ? list : list.toReversed());
      const wanted = Array.from({ length: values.length / bucketMs }, (_, i) => {
        const own = values.slice(i * bucketMs, (i + 1) * bucketMs);
        return [
          i * bucketMs,
          inOrder(own).reduce((a, b) => a + b),
          Math.max(...own),
          own[0],
          own.at(-1),
        ];
      });
      const change = () => timeline.set(below(1900), -1);
      expect(
        query(timeline, `- + AGGREGATION sum,max,first,last ${bucketMs}`, direction, change),
      ).toEqual(inOrder(wanted));
    }
  },
);

test.each([
  [2840, (i: number) => i],
  [16_378, () => 1],
])('a chunk takes %i samples, as in Redis', (count, valueAt) => {
  const timeline = timelineOf('compressed', 4096);
  for (let i = 0; timeline.chunks.length < 2; i++) timeline.set(1000 * i, valueAt(i));
  expect(timeline.chunks[0].count).toBe(count);
});

test('retention frees whole chunks', () => {
  const timeline = timelineOf('uncompressed', 160, 20);
  for (let i = 0; i < 1000; i++) timeline.set(i, i);
  expect(timeline.chunks).toHaveLength(4);
  expect(query(timeline, '- + COUNT 1')).toEqual([[979, 979]]);
});

test.each(ENCODINGS)(
  'a query of %s chunks sees none of the writes between its steps',
  (encoding) => {
    const below = seeded(1);
    for (let round = 0; round < 8; round++) {
      const timeline = timelineOf(encoding, 128);
      for (let time = 0; time < 1200; time += 2) timeline.set(time, time);
      const line = ['- +', '101 1195 AGGREGATION twa 4'][round % 2];
      const expected = query(timeline, line);
      const write = () => {
        if (below(2)) timeline.delete(timeline.chunks.at(-1)!.firstTime, 9999);
        timeline.set(Math.max(0, Number(timeline.lastTime)) + below(2), -1);
        timeline.set(100, -1);
      };
      expect(query(timeline, line, 1, write)).toEqual(expected);
    }
  },
);

test('a chunk that is encoded at once has the bits of one that is appended to', () => {
  const below = seeded(3);
  const saved = (chunk: CompressedChunk) => {
    const parts: unknown[] = [chunk.nans];
    const string = (bytes: Buffer) => parts.push(bytes.toString('hex'));
    chunk.save({ unsigned: (n: number) => parts.push(n), string } as unknown as ModuleWriter);
    return parts;
  };
  for (let round = 0; round < 300; round++) {
    const [whole, appended] = [new CompressedChunk(48, 0), new CompressedChunk(48, 0)];
    const samples: number[] = [];
    for (let left = 64 + below(200), time = 0; left > 0; left--) {
      time += below(2) === 0 ? 1 : 2 ** below(1 + (round % 44)) + below(3);
      const values = [7, below(9), below(999) / 7, 1 + 2 ** -below(53), -0, Number.NaN, -1 / 3];
      samples.push(time, values[below(1 + (round % 7))]);
      while (!appended.append(time, samples.at(-1)!)) appended.sizeBytes += 32;
    }
    whole.fill(Float64Array.from(samples));
    expect(saved(whole)).toEqual(saved(appended));
    for (const chunk of [whole, appended]) chunk.replaceLast(0.1);
    expect(saved(whole)).toEqual(saved(appended));
  }
});

test.each([0, 1, 2, 7, 9000])('%i keys are sorted without duplicates', (length) => {
  const below = seeded(4);
  const keys = Array.from({ length }, (_, i) => `k${i < length / 2 ? i : below(length)}`);
  expect(atOnce(sorted(keys))).toEqual([...new Set(keys)].sort());
});
