/**
 * The endpoints for a time series. Timestamps and durations are strings of digits, in the series'
 * own unit.
 */
import type { Reply } from '../../../server/network/link.js';
import type { SeriesSample } from '../../contract/modules.js';
import type { ReplyOf } from '../../contract/routes.js';
import { HttpError } from '../../http.js';
import { named, shownShort } from '../../shown.js';
import type { ApiRequest, Query } from '../endpoint.js';
import { fieldsOf, readerOf } from './reader.js';

const MAX_POINTS = 1000;
const LATEST_SHOWN = 10;
/** The aggregators that hide a bucket's extremes, and have the same scale. */
const BANDED = ['avg', 'twa', 'first', 'last'];
const MINUTE = 60_000n;
const HOUR = 60n * MINUTE;
const DAY = 24n * HOUR;
/** The round bucket durations from one second on, in ms. */
const ROUND_MS = [
  ...[1n, 2n, 5n, 10n, 15n, 30n].flatMap((n) => [n * 1000n, n * MINUTE]),
  ...[1n, 2n, 3n, 6n, 12n].map((n) => n * HOUR),
  ...[1n, 2n, 7n, 30n].map((n) => n * DAY),
].sort((a, b) => Number(a - b));

/** A series' settings, labels, compaction rules and latest samples. */
export async function timeSeries(
  request: ApiRequest<'time-series'>,
): Promise<ReplyOf<'time-series'>> {
  const read = readerOf(request);
  const info = fieldsOf(await read('TS.INFO'));
  const source = info['sourceKey'] as Buffer | null;
  return {
    samples: String(info['totalSamples']),
    last: String(info['lastTimestamp']),
    retention: String(info['retentionTime']),
    duplicatePolicy: String(info['duplicatePolicy'] ?? 'default'),
    labels: (info['labels'] as Buffer[][]).map((label) => label.map(shownShort)),
    source: source && named(source),
    rules: (info['rules'] as Buffer[][]).map(([destination, bucket, aggregator, alignment]) => ({
      destination: named(destination!),
      bucket: String(bucket),
      aggregator: String(aggregator).toLowerCase(),
      alignment: String(alignment ?? 0),
    })),
    latest: samplesOf(await read('TS.REVRANGE', '-', '+', 'COUNT', LATEST_SHOWN)),
  };
}

/**
 * The points of a chart, which always cover the whole range from `from` to `to`. They are the raw
 * samples, or the buckets of `aggregator` and `bucket`. If that gives more than MAX_POINTS, a wider
 * bucket is used, and the reply has `isDownsampled`. `perSecond` is the number of timestamp units in
 * a second, if known, and makes the automatic bucket a round duration.
 */
export async function timeSeriesRange(
  request: ApiRequest<'time-series-range'>,
): Promise<ReplyOf<'time-series-range'>> {
  const { query } = request;
  const read = readerOf(request);
  const range = [query.get('from') || '-', query.get('to') || '+'];
  const wanted = query.get('aggregator') || undefined;
  const aggregator = wanted ?? 'avg';
  const points = async (bucket?: bigint, by = aggregator) => {
    const aggregation = bucket === undefined ? [] : ['AGGREGATION', by, bucket];
    return samplesOf(await read('TS.RANGE', ...range, 'COUNT', MAX_POINTS + 1, ...aggregation));
  };
  const bandOf = async (bucket?: bigint) =>
    bucket !== undefined && BANDED.includes(aggregator)
      ? { min: await points(bucket, 'min'), max: await points(bucket, 'max') }
      : undefined;
  const bucket = positive(query, 'bucket');
  const exact = await points(bucket);
  const isAutomatic = wanted !== undefined && bucket === undefined && exact.length > 0;
  if (exact.length <= MAX_POINTS && !isAutomatic) {
    const aggregation = bucket === undefined ? null : { aggregator, bucket: String(bucket) };
    return { points: exact, aggregation, isDownsampled: false, band: await bandOf(bucket) };
  }
  const [last = exact.at(-1)!] = samplesOf(await read('TS.REVRANGE', ...range, 'COUNT', 1));
  const span = BigInt(last[0]) - BigInt(exact[0]![0]);
  // An automatic bucket should hold several samples even if there are few.
  const buckets = exact.length > MAX_POINTS ? MAX_POINTS - 2 : Math.ceil(exact.length / 10);
  const wider = roundUp(span / BigInt(buckets) + 1n, positive(query, 'perSecond'));
  // Samples that were appended meanwhile must not push the end of the chart beyond COUNT.
  range[1] = last[0];
  return {
    points: await points(wider),
    aggregation: { aggregator, bucket: String(wider) },
    isDownsampled: !isAutomatic,
    band: await bandOf(wider),
  };
}

function samplesOf(reply: Reply): SeriesSample[] {
  return (reply as Buffer[][]).map(([time, value]) => [String(time), String(value)]);
}

function positive<Name extends string>(
  query: Query<Name>,
  name: NoInfer<Name>,
): bigint | undefined {
  const text = query.get(name);
  if (!text) return undefined;
  if (!/^[1-9]\d{0,18}$/.test(text))
    throw new HttpError(400, `${name} must be a positive integer.`);
  return BigInt(text);
}

/** Rounds up to a round duration, or else to 1, 2 or 5 times a power of ten. */
function roundUp(least: bigint, perSecond: bigint | undefined): bigint {
  const durations = perSecond && least > perSecond ? ROUND_MS : [];
  const power = 10n ** BigInt(String(least).length - 1);
  const steps = [
    ...durations.map((ms) => (ms * perSecond!) / 1000n),
    ...[1n, 2n, 5n, 10n].map((n) => n * power),
  ];
  return steps.find((step) => step >= least)!;
}
