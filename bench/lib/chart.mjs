/** Draws ratios as an SVG bar chart, with a line at 1. It has its own background, so it suits light and dark pages. */

const WIDTH = 720;
const LABEL_WIDTH = 290;
const VALUE_WIDTH = 56;
const ROW_HEIGHT = 28;
const BAR_HEIGHT = 18;
const TOP = 60;
const BETTER = '#2b7bba';
const WORSE = '#d9822b';

/**
 * @param {string} title
 * @param {string} baseline the label of the line at 1
 * @param {[label: string, ratio: number][]} bars
 */
export function ratioChart(title, baseline, bars) {
  const height = TOP + bars.length * ROW_HEIGHT + 8;
  const unit = (WIDTH - LABEL_WIDTH - VALUE_WIDTH) / Math.max(1, ...bars.map(([, ratio]) => ratio));
  const xOf = (/** @type {number} */ ratio) => Math.round(LABEL_WIDTH + ratio * unit);
  const rows = bars.flatMap(([label, ratio], i) => {
    const y = TOP + i * ROW_HEIGHT;
    const size = `width="${xOf(ratio) - LABEL_WIDTH}" height="${BAR_HEIGHT}"`;
    return [
      `<text x="${LABEL_WIDTH - 10}" y="${y + 14}" text-anchor="end">${label}</text>`,
      `<rect x="${LABEL_WIDTH}" y="${y}" ${size} fill="${ratio > 1 ? WORSE : BETTER}"/>`,
      `<text x="${xOf(Math.max(ratio, 1)) + 8}" y="${y + 14}">${ratio.toFixed(2)}</text>`,
    ];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" font-family="sans-serif" font-size="13" fill="#222">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    `<text x="16" y="24" font-size="15" font-weight="bold">${title}</text>`,
    ...rows,
    `<path d="M${xOf(1)} ${TOP - 8}V${height - 10}" stroke="#222" stroke-dasharray="3"/>`,
    `<text x="${xOf(1)}" y="${TOP - 13}" text-anchor="middle">${baseline}</text>`,
    '</svg>\n',
  ].join('\n');
}
