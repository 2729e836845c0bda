/**
 * Line charts, drawn by uPlot. A chart is a custom element that creates its plot when it enters the
 * document and destroys it when it leaves, so a view has nothing to clean up. It follows its own
 * width and the theme. The library is loaded with the first chart.
 */
import { el } from './dom.js';

/**
 * @typedef {import('uplot')} Plot
 * @typedef {object} ChartOptions
 * @property {readonly string[]} names those of one or two series
 * @property {number} height
 * @property {(value: number) => string} format for the values in the legend and on the axis
 * @property {(index: number) => string} describe the time of a point, for the legend
 * @property {(x: number) => string} [formatX] for an x axis that is not Unix time in ms
 * @property {number} [minSpan] the least range of the x axis, which ends at the last point
 * @property {() => number} [top] gives the y axis the range from 0 to this value
 * @property {(first: number, last: number) => void} [onZoom] receives the indexes of a dragged range
 */

const LIBRARY = '/uplot/uplot.js';
const CURVES = ['--curve', '--curve-2'];
const FONT = '11px system-ui, sans-serif';
const CHARACTER_WIDTH = 6.5;
const AXIS_MARGIN = 14;
/** A shorter drag, in pixels, is a click. */
const MIN_DRAG = 5;
const DAY_MS = 86_400_000;
/** The labels of the time axis, by the least distance between ticks in ms. */
const TIME_LABELS = /** @type {const} */ ([
  [365 * DAY_MS, { year: 'numeric' }],
  [28 * DAY_MS, { year: 'numeric', month: 'short' }],
  [DAY_MS, { month: 'short', day: 'numeric' }],
  [DAY_MS / 8, { weekday: 'short', hour: '2-digit', minute: '2-digit' }],
  [60_000, { hour: '2-digit', minute: '2-digit' }],
  [1000, { hour: '2-digit', minute: '2-digit', second: '2-digit' }],
  [0, { minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3 }],
]);

export class Chart extends HTMLElement {
  #options;
  #area = el('div');
  #legend = el('p', { class: 'legend' });
  /** @type {(number | null)[][]} */
  #data = [];
  /** @type {Plot | undefined} */
  #plot;
  #size = new ResizeObserver(() => this.#plot?.setSize(this.#dimensions()));
  #theme = new MutationObserver(() => this.#plot?.redraw());

  /** @param {ChartOptions} options */
  constructor(options) {
    super();
    this.#options = options;
  }

  /**
   * @param {string} label a description for screen readers
   * @param {number[]} times ascending
   * @param {(number | null)[][]} series null for a gap
   */
  show(label, times, series) {
    this.setAttribute('role', 'img');
    this.setAttribute('aria-label', label);
    this.#data = [times, ...series];
    this.#plot?.setData(this.#alignedData());
    this.#showLegend();
  }

  async connectedCallback() {
    if (this.#plot !== undefined) return;
    this.#area.style.height = `${this.#options.height}px`;
    this.replaceChildren(this.#area, this.#legend);
    /** @type {{ default: typeof import('uplot') } | undefined} */
    const library = await import(LIBRARY).catch(() => undefined);
    if (library === undefined) this.#area.replaceChildren('The chart library could not be loaded.');
    if (library === undefined || !this.isConnected || this.#plot !== undefined) return;
    this.#plot = new library.default(this.#plotOptions(), this.#alignedData(), this.#area);
    this.#size.observe(this);
    this.#theme.observe(document.documentElement, { attributeFilter: ['data-theme'] });
  }

  disconnectedCallback() {
    // An element that is only being moved is connected again by then, and keeps its plot.
    queueMicrotask(() => {
      if (this.isConnected) return;
      this.#size.disconnect();
      this.#theme.disconnect();
      this.#plot?.destroy();
      this.#plot = undefined;
    });
  }

  #alignedData() {
    return /** @type {import('uplot').AlignedData} */ (this.#data);
  }

  #dimensions() {
    return { width: this.clientWidth, height: this.#options.height };
  }

  /**
   * uPlot's own range would extend into the future for one point, and start in 1970 for none.
   * @param {number} minSpan
   * @returns {[number, number]}
   */
  #timeRange(minSpan) {
    const last = this.#data[0]?.at(-1) ?? Date.now();
    return [Math.min(this.#data[0]?.[0] ?? last, last - minSpan), last];
  }

  /** Names the series, with their values at the cursor. */
  #showLegend() {
    const { describe, format, names } = this.#options;
    const index = this.#plot?.cursor.idx ?? -1;
    const entries = names.map((name, i) => {
      const value = this.#data[i + 1]?.[index] ?? null;
      const text = value === null ? name : `${name}: ${format(value)}`;
      return el('span', {}, el('b', { class: i === 0 ? '' : 'second' }, '━ '), text);
    });
    this.#legend.replaceChildren(...entries);
    if (this.#data[0]?.[index] !== undefined) this.#legend.append(el('span', {}, describe(index)));
  }

  /** @returns {import('uplot').Options} */
  #plotOptions() {
    const { format, formatX, minSpan, names, onZoom, top } = this.#options;
    const axis = {
      font: FONT,
      stroke: color('--soft'),
      ticks: { show: false },
      grid: { stroke: color('--line'), width: 1 },
    };
    const lengthOf = (/** @type {string[] | null} */ labels) =>
      CHARACTER_WIDTH * Math.max(0, ...(labels ?? []).map((label) => label.length));
    return {
      ...this.#dimensions(),
      ms: 1,
      padding: [8, 24, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: onZoom !== undefined, setScale: false, dist: MIN_DRAG } },
      scales: {
        x: {
          time: formatX === undefined,
          ...(minSpan && { range: () => this.#timeRange(minSpan) }),
        },
        y: top ? { range: () => [0, top()] } : {},
      },
      series: [
        {},
        ...names.map((_, i) => {
          const stroke = color(CURVES[i] ?? '--ink');
          return { stroke, width: 1.6, points: { size: 4, fill: stroke } };
        }),
      ],
      axes: [
        {
          ...axis,
          size: 24,
          space: formatX ? 40 + lengthOf([formatX(this.#data[0]?.at(-1) ?? 0)]) : 80,
          values: (_plot, ticks, _axis, _space, step) => ticks.map(formatX ?? timeLabel(step)),
        },
        {
          ...axis,
          ...(top && { splits: () => [0, top() / 2, top()] }),
          size: (_plot, labels) => AXIS_MARGIN + lengthOf(labels),
          values: (_plot, ticks) => ticks.map(format),
        },
      ],
      hooks: {
        setCursor: [() => this.#showLegend()],
        setSelect: [
          (plot) => {
            const { left, width } = plot.select;
            if (width >= MIN_DRAG) onZoom?.(plot.posToIdx(left), plot.posToIdx(left + width));
          },
        ],
      },
    };
  }
}

customElements.define('line-chart', Chart);

/**
 * A canvas cannot use CSS variables, so each drawing reads their current values.
 * @param {string} variable
 */
function color(variable) {
  return () => getComputedStyle(document.documentElement).getPropertyValue(variable);
}

/** @param {number} step the distance between ticks, in ms */
function timeLabel(step) {
  const parts = TIME_LABELS.find(([least]) => step >= least)?.[1];
  return (/** @type {number} */ ms) =>
    new Date(Math.round(ms)).toLocaleString(undefined, { ...parts, hourCycle: 'h23' });
}
