/** The view of a time series: its settings, chart, labels, compaction rules and latest samples. */
import type { SeriesInfo } from '../../contract/modules.js';
import { ask, el, fullNameElement, table } from '../dom.js';
import { type Chosen, facts, integer, keyLink, LIVE, region, select } from '../parts.js';
import { seriesChart } from './series-chart.js';
import { durationText, guessUnit, timeText, UNITS } from './time-unit.js';

export async function timeSeriesView(chosen: Chosen) {
  const read = () => ask('time-series', { db: chosen.db, key: chosen.key });
  const series = await read();
  const unit = select(Object.entries(UNITS).map(([name, perSecond]) => [String(perSecond), name]));
  unit.value = String(series.samples === '0' ? UNITS.Milliseconds : guessUnit(BigInt(series.last)));
  const [summary, chart] = [el('div'), el('div')];
  const tables = region(chosen.failed, LIVE);
  const show = () => {
    const perSecond = BigInt(unit.value);
    chart.replaceChildren();
    return tables.show(async (isLatest) => {
      const now = await read();
      if (!isLatest()) return [];
      summary.replaceChildren(settings(now, perSecond));
      if (now.samples !== '0' && !chart.hasChildNodes())
        chart.append(...seriesChart(chosen, perSecond));
      return details(chosen, now, perSecond);
    });
  };
  unit.addEventListener('change', show);
  await show();
  return [
    el('div', { class: 'series-head' }, summary, el('label', {}, 'Timestamps', unit)),
    chart,
    tables.element,
  ];
}

function settings({ duplicatePolicy, retention, samples }: SeriesInfo, unit: bigint) {
  return facts(
    ['Samples', integer(samples)],
    ['Retention', retention === '0' ? 'unlimited' : durationText(BigInt(retention), unit)],
    ['Duplicate policy', duplicatePolicy],
  );
}

function details({ db }: Chosen, { labels, latest, rules, source }: SeriesInfo, unit: bigint) {
  return [
    el('h3', {}, 'Labels'),
    table(
      [
        ['Label', ''],
        ['Value', ''],
      ],
      labels.map((label) => label.map(fullNameElement)),
      'The series has no labels.',
    ),
    el('h3', {}, 'Compaction rules'),
    ...(source ? [el('p', {}, 'This series is a compaction of ', keyLink(db, source), '.')] : []),
    table(
      [
        ['Destination', ''],
        ['Aggregation', ''],
        ['Bucket', 'number'],
        ['Alignment', 'number'],
      ],
      rules.map(({ aggregator, alignment, bucket, destination }) => [
        keyLink(db, destination),
        aggregator,
        durationText(BigInt(bucket), unit),
        alignment,
      ]),
      'The series is not the source of a rule.',
    ),
    el('h3', {}, 'Latest samples'),
    table(
      [
        ...(unit === 0n ? [] : [['Local time', ''] as const]),
        ['Timestamp', ''],
        ['Value', 'number'],
      ],
      latest.map(([time, value]) => [
        ...(unit === 0n ? [] : [timeText(BigInt(time), unit)]),
        time,
        // In RESP2, 0.25 arrives as 2.5E-1.
        value.includes('E') ? String(Number(value)) : value,
      ]),
      'The series has no samples.',
    ),
  ];
}
