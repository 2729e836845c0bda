/** The overview's curve of the estimated hit rate by memory size, from INFO's hit_ratio fields. */
import type { Info } from '../../contract/status.js';
import { Chart } from '../charts.js';
import { el } from '../dom.js';
import * as format from '../format.js';
import { note } from '../parts.js';

const HEIGHT = 180;

/** @returns a function that updates the chart, and returns its panel while the estimation is on */
export function hitRatioCurve(): (info: Info) => HTMLElement | null {
  let sizes: string[] = [];
  const chart = new Chart({
    names: ['estimated hit rate under LRU'],
    height: HEIGHT,
    format: format.percent,
    formatX: (factor) => `${factor}×`,
    describe: (index) => `with ${sizes[index]}`,
    top: () => 1,
  });
  const panel = (...content: HTMLElement[]) =>
    el('section', { class: 'panel below' }, el('h2', {}, 'Hit rate by memory size'), ...content);
  return ({ stats = {} }) => {
    const status = stats.hit_ratio_status;
    if (status === undefined) return null;
    if (status !== 'ok')
      return panel(note(`No estimate yet: the sample has ${status.replaceAll('-', ' ')}.`));
    const points = Object.entries(stats).filter(([name]) => name.startsWith('hit_ratio_point'));
    const column = (name: string) =>
      points.map(([, text]) => Number(new RegExp(`${name}=([^,]+)`).exec(String(text))?.[1]));
    const factors = column('factor');
    const ratios = column('ratio');
    sizes = column('bytes').map(format.bytes);
    const summary = ratios
      .map((ratio, i) => `${format.percent(ratio)} with ${sizes[i]} (${factors[i]}×)`)
      .filter((_, i) => i % 2 === 0)
      .join(', ');
    chart.show('Estimated hit rate by memory size', factors, [ratios]);
    if (stats.hit_ratio_reliable !== '0') return panel(chart, note(summary));
    const counted = format.percent(Number(stats.hit_ratio_counted));
    const doubt = `This estimate is unreliable: at its own size, the server has counted ${counted}.`;
    return panel(chart, note(summary), note(doubt));
  };
}
