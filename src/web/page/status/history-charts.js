/** The overview's charts of the last few minutes. They are created once, and updated in place. */
import { Chart } from '../charts.js';
import { el } from '../dom.js';
import * as format from '../format.js';

/**
 * @typedef {{ time: number } & Record<string, number | null>} Moment
 * @typedef {object} Metric
 * @property {string} title
 * @property {string} label the start of the chart's description for screen readers
 * @property {Record<string, string>} series the names in the legend, by the field of a Moment
 * @property {(value: number) => string} format
 * @property {boolean} [needsKeys] whether a Sentinel lacks it
 */

const HEIGHT = 130;
const MIN_SPAN_MS = 30_000;
const wholeBytes = (/** @type {number} */ value) => format.bytes(Math.round(value));

/** @type {Metric[]} */
const METRICS = [
  {
    title: 'Throughput',
    label: 'Commands per second',
    series: { commandsPerSecond: 'commands per second' },
    format: format.count,
  },
  {
    title: 'Latency',
    label: 'Mean latency',
    series: { usecPerCommand: 'mean time per command' },
    format: format.usec,
  },
  {
    title: 'Memory',
    label: 'Memory',
    series: { usedBytes: 'used', residentBytes: 'resident' },
    needsKeys: true,
    format: wholeBytes,
  },
  {
    title: 'Hit rate',
    label: 'Hit rate',
    series: { hitRate: 'keyspace hits' },
    needsKeys: true,
    format: format.percent,
  },
  {
    title: 'Network',
    label: 'Bytes per second',
    series: { inBytesPerSecond: 'in per second', outBytesPerSecond: 'out per second' },
    format: wholeBytes,
  },
  {
    title: 'Clients',
    label: 'Connected clients',
    series: { clients: 'connected' },
    format: format.count,
  },
];

/**
 * @param {boolean} isSentinel
 * @returns {(history: Moment[]) => HTMLElement} updates the charts, and returns their element
 */
export function historyCharts(isSentinel) {
  const panels = METRICS.filter(({ needsKeys }) => !(needsKeys && isSentinel)).map(panel);
  const element = el('div', { class: 'panels below' }, ...panels.map(({ section }) => section));
  return (history) => {
    for (const { update } of panels) update(history);
    return element;
  };
}

/** @param {Metric} metric */
function panel({ format: text, label, series, title }) {
  /** @type {number[]} */
  let times = [];
  let top = 1;
  const chart = new Chart({
    names: Object.values(series),
    height: HEIGHT,
    minSpan: MIN_SPAN_MS,
    format: text,
    describe: (index) => new Date(times[index] ?? 0).toLocaleTimeString(),
    top: () => top,
  });
  const update = (/** @type {Moment[]} */ history) => {
    const values = Object.keys(series).map((name) => history.map((moment) => moment[name] ?? null));
    const last = values[0]?.at(-1) ?? null;
    const now = last === null ? 'no value' : text(last);
    times = history.map(({ time }) => Math.round(time));
    top = niceTop(Math.max(0, ...values.flat().map((value) => value ?? 0)), text === wholeBytes);
    chart.show(`${label}: now ${now}, scale up to ${text(top)}`, times, values);
  };
  return { section: el('section', { class: 'panel' }, el('h2', {}, title), chart), update };
}

/**
 * Rounds the axis maximum up to 1, 2 or 5 times a power of ten, or to a power of two for bytes.
 * @param {number} value
 * @param {boolean} isBytes
 */
function niceTop(value, isBytes) {
  if (isBytes) return 2 ** Math.ceil(Math.log2(Math.max(2, value)));
  if (value <= 0) return 1;
  const unit = 10 ** Math.floor(Math.log10(value));
  for (const step of [1, 2, 5]) if (value <= step * unit) return step * unit;
  return 10 * unit;
}
