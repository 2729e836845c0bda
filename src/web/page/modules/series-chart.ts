/** The chart of a time series, with the controls for its range and aggregation. */
import type { SeriesRange, SeriesRangeRequest, SeriesSample } from '../../contract/modules.js';
import { Chart } from '../charts.js';
import { ask, bar, el, input } from '../dom.js';
import { type Chosen, integer, LIVE, note, region, select, submitButton } from '../parts.js';
import { durationText, isDate, parseDuration, parseTime, timeText } from './time-unit.js';

const HEIGHT = 240;
/** A shorter range is labeled with the time since its first point. */
const MIN_DATE_SPAN_MS = 10n;
const AGGREGATORS = 'avg min max sum count first last range std.p std.s var.p var.s twa'.split(' ');
/** The presets end at the latest sample, so that they also work for old data. In seconds. */
const PRESETS = {
  '5 min': 300n,
  '1 h': 3600n,
  '24 h': 86_400n,
  '7 d': 604_800n,
  '30 d': 2_592_000n,
};

/** @param unit the timestamp units in a second */
export function seriesChart({ db, failed, key }: Chosen, unit: bigint) {
  const from = input({ placeholder: 'first sample', class: 'time' });
  const to = input({ placeholder: 'last sample', class: 'time' });
  const aggregator = select([['', 'none'], ...AGGREGATORS]);
  const bucket = input({ placeholder: 'automatic', size: 8, disabled: true });
  const result = region(failed, LIVE);
  /** The exact timestamps behind the texts that were filled in: a local time can be ambiguous. */
  const filledIn = new Map<string, bigint | undefined>();

  const timeIn = ({ value }: HTMLInputElement) =>
    value.trim() && (filledIn.get(value) ?? parseTime(value.trim(), unit));
  const readForm = (): SeriesRangeRequest => {
    const [start, end] = [timeIn(from), timeIn(to)];
    if (start !== '' && end !== '' && start > end) throw new Error('From is later than To.');
    const size = bucket.disabled ? '' : bucket.value.trim();
    return {
      db,
      key,
      from: String(start),
      to: String(end),
      aggregator: aggregator.value,
      bucket: size && String(parseDuration(size, unit)),
      perSecond: unit === 0n ? '' : String(unit),
    };
  };
  const load = async (request: SeriesRangeRequest) => {
    const range = await ask('time-series-range', request);
    if (range.points.length === 0)
      return [el('p', { class: 'empty' }, 'There are no samples in this range.')];
    return plot(range, unit, zoom);
  };
  const draw = () => {
    // A refresh repeats the request, and ignores what has been typed since.
    let request: SeriesRangeRequest | undefined;
    result.show(async () => {
      request ??= readForm();
      return load(request);
    });
  };
  const zoom = (start?: bigint, end?: bigint): void => {
    from.value = start === undefined ? '' : timeText(start, unit);
    to.value = end === undefined ? '' : timeText(end, unit);
    filledIn.set(from.value, start).set(to.value, end);
    draw();
  };
  const showLatest = (seconds: bigint) =>
    result.show(async (isLatest) => {
      const start = BigInt((await ask('time-series', { db, key })).last) - seconds * unit;
      if (isLatest()) zoom(start > 0n ? start : undefined);
      return [];
    });
  aggregator.addEventListener('change', () => {
    bucket.disabled = aggregator.value === '';
    draw();
  });

  draw();
  return [
    presetBar(unit, () => zoom(), showLatest),
    bar(
      draw,
      el('label', {}, 'From', from),
      el('label', {}, 'To', to),
      el('label', {}, 'Aggregation', aggregator),
      el('label', {}, 'Bucket', bucket),
      submitButton('Apply'),
    ),
    result.element,
  ];
}

function presetBar(unit: bigint, showAll: () => void, showLatest: (seconds: bigint) => void) {
  const presets = Object.entries(unit === 0n ? {} : PRESETS).map(([text, seconds]) =>
    el('button', { type: 'button', onclick: () => showLatest(seconds) }, text),
  );
  return el(
    'div',
    { class: 'bar presets', role: 'group', 'aria-label': 'Range' },
    el('button', { type: 'button', onclick: showAll }, 'All'),
    ...presets,
    presets.length > 0 && el('span', { class: 'note' }, 'up to the last sample'),
  );
}

function plot(
  { aggregation, band, isDownsampled, points }: SeriesRange,
  unit: bigint,
  zoom: (start: bigint, end: bigint) => void,
) {
  const times = points.map(([time]) => BigInt(time));
  const valuesOf = (samples: SeriesSample[]) => {
    const byTime = new Map(samples);
    const numbers = points.map(([time]) => Number(byTime.get(time)));
    return numbers.map((value) => (Number.isFinite(value) ? value : null));
  };
  const values = valuesOf(points);
  const edges = band ? [band.min, band.max].map(valuesOf) : [];
  const at = (index: number) => times.at(index) ?? 0n;
  const bucket = BigInt(aggregation?.bucket ?? 1);
  const name = aggregation
    ? `${aggregation.aggregator} per ${durationText(bucket, unit)}`
    : 'value';
  const { xs, ...axis } = timeAxis(times, unit);
  const chart = new Chart({
    names: [name],
    hasBand: band !== undefined,
    height: HEIGHT,
    format: (value) => String(Number(value.toPrecision(12))),
    describe: (index) => timeText(at(index), unit),
    onZoom: (first, last) => zoom(at(first), at(last) + bucket - 1n),
    ...axis,
  });
  const noun = `${aggregation ? 'bucket' : 'sample'}${points.length === 1 ? '' : 's'}`;
  const count = `${integer(points.length)} ${noun}`;
  const span = `from ${timeText(at(0), unit)} to ${timeText(at(-1), unit)}`;
  chart.show(`Time series: ${count} ${span}`, xs, [values, ...edges]);
  const gaps = values.filter((value) => value === null).length;
  return [
    chart,
    isDownsampled &&
      note(el('strong', {}, `Downsampled to ${name}: the range has too many points.`)),
    note(
      `${count} ${span}. `,
      gaps > 0 ? `Gaps for NaN or infinite values: ${integer(gaps)}. ` : '',
      'Drag across the chart to zoom in.',
    ),
  ];
}

/** The x coordinates, as Unix time in ms where possible. Otherwise they come with their own labels. */
function timeAxis(
  times: bigint[],
  unit: bigint,
): { xs: number[]; formatX?: (x: number) => string } {
  const [first = 0n, last = 0n] = [times[0], times.at(-1)];
  const hasDates = isDate(last, unit);
  if (hasDates && (first === last || (last - first) * 1000n >= MIN_DATE_SPAN_MS * unit))
    return { xs: times.map((time) => (Number(time) * 1000) / Number(unit)) };
  // Distances from the first timestamp stay exact where the timestamps themselves would be rounded.
  const origin = hasDates || last > Number.MAX_SAFE_INTEGER ? first : 0n;
  const label = (x: bigint) => (hasDates ? `+${durationText(x, unit)}` : String(origin + x));
  return {
    xs: times.map((time) => Number(time - origin)),
    formatX: (x) => (Number.isInteger(x) ? label(BigInt(x)) : ''),
  };
}
