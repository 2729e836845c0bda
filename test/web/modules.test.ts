import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createServer, type RespdServer } from '../../src/index.js';
import { Visitor } from './visitor.js';

let server: RespdServer;
let visitor: Visitor;

beforeAll(async () => {
  server = await createServer({ 'http-port': 'any' });
  visitor = new Visitor(server.httpPort!);
});
afterAll(() => server.close());

const encoded = (bytes: string | Buffer) => Buffer.from(bytes).toString('base64url');
const get = async (endpoint: string, key: string, more: Record<string, string> = {}) =>
  (await visitor.ask(`${endpoint}?${new URLSearchParams({ key: encoded(key), ...more })}`)).json;
const numbers = (count: number) => Array.from({ length: count }, (_, i) => i);

describe('the range of a time series', () => {
  const counts = async (more: Record<string, string>) => {
    const range = await get('time-series-range', 'series', { aggregator: 'count', ...more });
    const total = range.points.reduce((sum: number, [, n]: string[]) => sum + Number(n), 0);
    return { total, bucket: range.aggregation.bucket, isDownsampled: range.isDownsampled };
  };
  beforeAll(() => {
    server.call('TS.CREATE', 'series');
    server.call('TS.MADD', ...numbers(3000).flatMap((i) => ['series', 999 + i * 1000, i]));
  });

  it('has raw samples up to 1,000 points, and is downsampled beyond that', async () => {
    const raw = await get('time-series-range', 'series', { to: '999999' });
    expect(raw).toMatchObject({ aggregation: null, isDownsampled: false });
    expect(raw.points).toHaveLength(1000);
    expect(await get('time-series-range', 'series', { to: '1000999' })).toMatchObject({
      aggregation: { aggregator: 'avg', bucket: '2000' },
      isDownsampled: true,
    });
  });

  it('has the extremes of averaged buckets', async () => {
    const bandOf = async (more: Record<string, string>) =>
      (await get('time-series-range', 'series', more)).band;
    const { max, min } = await bandOf({});
    expect([min[1][1], max[1][1], max.at(-1)[1]]).toEqual(['5', '9', '2999']);
    expect(await bandOf({ aggregator: 'sum' })).toBeUndefined();
  });

  it('covers every sample, whatever the bucket', async () => {
    expect(await counts({ bucket: '7000' })).toEqual({
      total: 3000,
      bucket: '7000',
      isDownsampled: false,
    });
    expect(await counts({ bucket: '1' })).toEqual({
      total: 3000,
      bucket: '5000',
      isDownsampled: true,
    });
    expect(await counts({ perSecond: '10' })).toEqual({
      total: 3000,
      bucket: '6000',
      isDownsampled: false,
    });
  });

  it('rejects a malformed bucket or aggregator', async () => {
    expect((await get('time-series-range', 'series', { bucket: '1h' })).error).toMatch(/positive/);
    expect((await get('time-series-range', 'series', { aggregator: 'x' })).error).toMatch(
      /aggregation/i,
    );
  });
});

describe('the error rate of a filter', () => {
  const falsePositives = (command: string, key: string) => {
    const replies = server.call(command, key, ...numbers(10_000).map((i) => `absent${i}`));
    return (replies as number[]).filter(Boolean).length / 10_000;
  };

  it('is estimated for a Bloom filter that has scaled', async () => {
    server.call('BF.INSERT', 'bloom', 'CAPACITY', 500, 'ERROR', 0.1, 'ITEMS', ...numbers(3000));
    const filter = await get('bloom', 'bloom');
    expect(filter).toMatchObject({ filters: 3, capacity: 3500, configuredError: 0.1 });
    expect(filter.estimatedError / falsePositives('BF.MEXISTS', 'bloom')).toBeCloseTo(1, 0);
  });

  it('is the configured one for a non-scaling Bloom filter', async () => {
    server.call('BF.RESERVE', 'fixed', 0.001, 100, 'NONSCALING');
    expect(await get('bloom', 'fixed')).toMatchObject({ expansion: 0, configuredError: 0.001 });
  });

  it('is estimated for a cuckoo filter that has scaled', async () => {
    server.call('CF.RESERVE', 'cuckoo', 512, 'EXPANSION', 2);
    server.call('CF.INSERT', 'cuckoo', 'ITEMS', ...numbers(2500));
    const filter = await get('cuckoo', 'cuckoo');
    expect(filter).toMatchObject({ filters: 3, capacity: 3584 });
    expect(filter.estimatedError / falsePositives('CF.MEXISTS', 'cuckoo')).toBeCloseTo(1, 0);
  });
});

describe('large values', () => {
  it('lists a top-k with a large k only on request', async () => {
    server.call('TOPK.RESERVE', 'top', 1001);
    server.call('TOPK.ADD', 'top', 'a');
    expect((await get('top-k', 'top')).items).toBe(null);
    expect((await get('top-k', 'top', { force: '1' })).items).toEqual([{ item: 'a', count: 1 }]);
  });

  it('reads fewer array elements at a time if they are large', async () => {
    server.call('ARSET', 'array', 0, ...numbers(4).map(() => 'x'.repeat(600_000)));
    expect(await get('array', 'array')).toMatchObject({ count: '4', next: '2' });
  });
});

it('does not report an item as absent if the key is not a filter', async () => {
  server.call('SET', 'string', 'a');
  expect((await get('lookup', 'string', { item: 'a' })).error).toBe('This type has no lookup.');
  expect((await get('lookup', 'missing', { item: 'a' })).error).toBe('There is no such key.');
});

it('pages through binary elements of a vector set', async () => {
  const names = numbers(21).map((i) => Buffer.from([255, i]));
  for (const name of names) server.call('VADD', 'vectors', 'VALUES', 2, 1, name[1]!, name);
  const { next } = await get('vector-elements', 'vectors');
  const element = encoded(names[20]!);
  expect(await get('vector-elements', 'vectors', { cursor: next })).toMatchObject({
    elements: [{ element, name: { hex: 'ff14' } }],
    next: '',
  });
  expect((await get('vector-neighbors', 'vectors', { element })).neighbors).toHaveLength(10);
});

it('shows a series without samples', async () => {
  server.call('TS.CREATE', 'empty', 'LABELS', 'a', 'b');
  expect(await get('time-series', 'empty')).toMatchObject({
    samples: '0',
    labels: [['a', 'b']],
    latest: [],
  });
  expect((await get('time-series-range', 'empty', { aggregator: 'max' })).points).toEqual([]);
});
