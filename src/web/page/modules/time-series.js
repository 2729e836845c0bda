/** The view of a time series: its settings, chart, labels, compaction rules and latest samples. */
import { ask, bytesElement, el, table } from '../dom.js';
import { facts, integer, keyLink, select } from '../parts.js';
import { seriesChart } from './series-chart.js';
import { durationText, guessUnit, timeText, UNITS } from './time-unit.js';

/**
 * @typedef {import('../parts.js').Chosen} Chosen
 * @typedef {import('../parts.js').Named} Named
 * @typedef {object} Series a reply of /api/time-series
 * @property {string} samples
 * @property {string} last
 * @property {string} retention
 * @property {string} duplicatePolicy
 * @property {import('../parts.js').Shown[][]} labels
 * @property {Named | null} source
 * @property {{ destination: Named, bucket: string, aggregator: string, alignment: string }[]} rules
 * @property {import('./series-chart.js').Sample[]} latest
 */

/** @param {Chosen} chosen */
export async function timeSeriesView(chosen) {
  /** @type {Series} */
  const series = await ask('time-series', { db: chosen.db, key: chosen.key });
  const unit = select(Object.entries(UNITS).map(([name, perSecond]) => [String(perSecond), name]));
  unit.value = String(series.samples === '0' ? UNITS.Milliseconds : guessUnit(BigInt(series.last)));
  const [summary, body] = [el('div'), el('div')];
  const show = () => {
    const perSecond = BigInt(unit.value);
    summary.replaceChildren(settings(series, perSecond));
    body.replaceChildren(
      ...(series.samples === '0' ? [] : seriesChart(chosen, perSecond)),
      ...details(chosen, series, perSecond),
    );
  };
  unit.addEventListener('change', show);
  show();
  return [el('div', { class: 'series-head' }, summary, el('label', {}, 'Timestamps', unit)), body];
}

/**
 * @param {Series} series
 * @param {bigint} unit
 */
function settings({ duplicatePolicy, retention, samples }, unit) {
  return facts(
    ['Samples', integer(samples)],
    ['Retention', retention === '0' ? 'unlimited' : durationText(BigInt(retention), unit)],
    ['Duplicate policy', duplicatePolicy],
  );
}

/**
 * @param {Chosen} chosen
 * @param {Series} series
 * @param {bigint} unit
 */
function details({ db }, { labels, latest, rules, source }, unit) {
  return [
    el('h3', {}, 'Labels'),
    table(
      [
        ['Label', ''],
        ['Value', ''],
      ],
      labels.map((label) => label.map(bytesElement)),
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
        ...(unit === 0n ? [] : [/** @type {const} */ (['Local time', ''])]),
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
