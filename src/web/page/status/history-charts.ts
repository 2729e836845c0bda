/** The overview's charts of the last few minutes. They are created once, and updated in place. */
import type { HistorySample } from '../../contract/status.js';
import { Chart } from '../charts.js';
import { el } from '../dom.js';
import * as format from '../format.js';

interface Metric {
  title: string;
  /** The start of the chart's description for screen readers. */
  label: string;
  /** The names in the legend, by the field of a sample. */
  series: { [Field in keyof HistorySample]?: string };
  format: (value: number) => string;
  /** Whether a Sentinel lacks it. */
  needsKeys?: boolean;
}

const HEIGHT = 130;
const MIN_SPAN_MS = 30_000;
const wholeBytes = (value: number) => format.bytes(Math.round(value));

const METRICS: Metric[] = [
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

/** @returns a function that updates the charts, and returns their element */
export function historyCharts(isSentinel: boolean): (history: HistorySample[]) => HTMLElement {
  const panels = METRICS.filter(({ needsKeys }) => !(needsKeys && isSentinel)).map(panel);
  const element = el('div', { class: 'panels below' }, ...panels.map(({ section }) => section));
  return (history) => {
    for (const { update } of panels) update(history);
    return element;
  };
}

function panel({ format: text, label, series, title }: Metric) {
  const fields = Object.keys(series) as (keyof HistorySample)[];
  let times: number[] = [];
  let top = 1;
  const chart = new Chart({
    names: Object.values(series),
    height: HEIGHT,
    minSpan: MIN_SPAN_MS,
    format: text,
    describe: (index) => new Date(times[index] ?? 0).toLocaleTimeString(),
    top: () => top,
  });
  const update = (history: HistorySample[]) => {
    const values = fields.map((field) => history.map((sample) => sample[field]));
    const last = values[0]?.at(-1) ?? null;
    const now = last === null ? 'no value' : text(last);
    times = history.map(({ time }) => Math.round(time));
    top = niceTop(Math.max(0, ...values.flat().map((value) => value ?? 0)), text === wholeBytes);
    chart.show(`${label}: now ${now}, scale up to ${text(top)}`, times, values);
  };
  return { section: el('section', { class: 'panel' }, el('h2', {}, title), chart), update };
}

/** Rounds the axis maximum up to 1, 2 or 5 times a power of ten, or to a power of two for bytes. */
function niceTop(value: number, isBytes: boolean) {
  if (isBytes) return 2 ** Math.ceil(Math.log2(Math.max(2, value)));
  if (value <= 0) return 1;
  const unit = 10 ** Math.floor(Math.log10(value));
  for (const step of [1, 2, 5]) if (value <= step * unit) return step * unit;
  return 10 * unit;
}
