/**
 * Line charts, drawn by uPlot. A chart is a custom element that creates its plot when it enters the
 * document and destroys it when it leaves, so a view has nothing to clean up. It follows its own
 * width and the theme. The library is loaded with the first chart.
 */
import type Plot from 'uplot';
import { el } from './dom.js';

interface ChartOptions {
  /** The names of one or two series. */
  names: readonly string[];
  /** Whether a minimum and a maximum follow the named series. The area between them is filled. */
  hasBand?: boolean;
  height: number;
  /** For the values in the legend and on the axis. */
  format: (value: number) => string;
  /** The time of a point, for the legend. */
  describe: (index: number) => string;
  /** For an x axis that is not Unix time in ms. */
  formatX?: (x: number) => string;
  /** The least range of the x axis, which ends at the last point. */
  minSpan?: number;
  /** Gives the y axis the range from 0 to this value. */
  top?: () => number;
  /** Receives the indexes of a dragged range. */
  onZoom?: (first: number, last: number) => void;
}

const LIBRARY = '/uplot/uplot.js';
const CURVES = ['--curve', '--curve-2'];
const BAND_EDGES = ['min', 'max'];
/** The opacity of the band, as the last digits of a hex color. */
const BAND_ALPHA = '55';
const FONT = '11px system-ui, sans-serif';
const CHARACTER_WIDTH = 6.5;
const AXIS_MARGIN = 14;
/** A shorter drag, in pixels, is a click. */
const MIN_DRAG = 5;
const DAY_MS = 86_400_000;
/** The labels of the time axis, by the least distance between ticks in ms. */
const TIME_LABELS = [
  [365 * DAY_MS, { year: 'numeric' }],
  [28 * DAY_MS, { year: 'numeric', month: 'short' }],
  [DAY_MS, { month: 'short', day: 'numeric' }],
  [DAY_MS / 8, { weekday: 'short', hour: '2-digit', minute: '2-digit' }],
  [60_000, { hour: '2-digit', minute: '2-digit' }],
  [1000, { hour: '2-digit', minute: '2-digit', second: '2-digit' }],
  [0, { minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3 }],
] as const;

export class Chart extends HTMLElement {
  readonly #options: ChartOptions;
  #area = el('div');
  #legend = el('p', { class: 'legend' });
  #data: (number | null)[][] = [];
  #plot: Plot | undefined;
  #size = new ResizeObserver(() => this.#plot?.setSize(this.#dimensions()));
  #theme = new MutationObserver(() => this.#plot?.redraw());

  constructor(options: ChartOptions) {
    super();
    this.#options = options;
  }

  /**
   * @param label a description for screen readers
   * @param times ascending
   * @param series null for a gap
   */
  show(label: string, times: number[], series: (number | null)[][]) {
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
    const library: { default: typeof Plot } | undefined = await import(LIBRARY).catch(
      () => undefined,
    );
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
    return this.#data as Plot.AlignedData;
  }

  #dimensions() {
    return { width: this.clientWidth, height: this.#options.height };
  }

  /** uPlot's own range would extend into the future for one point, and start in 1970 for none. */
  #timeRange(minSpan: number): [number, number] {
    const last = this.#data[0]?.at(-1) ?? Date.now();
    return [Math.min(this.#data[0]?.[0] ?? last, last - minSpan), last];
  }

  /** Names the series, with their values at the cursor. */
  #showLegend() {
    const { describe, format, hasBand, names } = this.#options;
    const index = this.#plot?.cursor.idx ?? -1;
    const entries = [...names, ...(hasBand ? BAND_EDGES : [])].map((name, i) => {
      const value = this.#data[i + 1]?.[index] ?? null;
      const text = value === null ? name : `${name}: ${format(value)}`;
      if (i >= names.length) return el('span', {}, el('b', { class: 'band' }, '■ '), text);
      return el('span', {}, el('b', { class: i === 0 ? '' : 'second' }, '━ '), text);
    });
    this.#legend.replaceChildren(...entries);
    if (this.#data[0]?.[index] !== undefined) this.#legend.append(el('span', {}, describe(index)));
  }

  #plotOptions(): Plot.Options {
    const { format, formatX, hasBand, minSpan, names, onZoom, top } = this.#options;
    const axis = {
      font: FONT,
      stroke: color('--soft'),
      ticks: { show: false },
      grid: { stroke: color('--line'), width: 1 },
    };
    const shade = () => color('--curve')() + BAND_ALPHA;
    const lengthOf = (labels: string[] | null) =>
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
        ...(hasBand ? BAND_EDGES.map(() => ({ stroke: shade, points: { size: 3 } })) : []),
      ],
      bands: hasBand ? [{ series: [names.length + 2, names.length + 1], fill: shade }] : [],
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

/** A canvas cannot use CSS variables, so each drawing reads their current values. */
function color(variable: string) {
  return () => getComputedStyle(document.documentElement).getPropertyValue(variable);
}

/** @param step the distance between ticks, in ms */
function timeLabel(step: number) {
  const parts = TIME_LABELS.find(([least]) => step >= least)?.[1];
  return (ms: number) =>
    new Date(Math.round(ms)).toLocaleString(undefined, { ...parts, hourCycle: 'h23' });
}
