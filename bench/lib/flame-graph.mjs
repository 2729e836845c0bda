/**
 * Renders a V8 CPU profile as a flame graph: each function is a box on top of its caller, as wide
 * as its time.
 */
import { basename } from 'node:path';

const WIDTH = 1400;
const ROW_HEIGHT = 18;
const LETTER_WIDTH = 7.3;

/** @typedef {{ name: string, own: number, total: number, height: number, children: Frame[] }} Frame */

/**
 * Builds the call tree of a profile, without idle time.
 * @param {import('node:inspector').Profiler.Profile} profile
 */
export function callTree({ nodes }) {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  /** @param {(typeof nodes)[number]} node @returns {Frame} */
  const frameOf = ({
    callFrame: { functionName, lineNumber, url },
    children: ids = [],
    hitCount: own = 0,
  }) => {
    const children = ids
      .flatMap((id) => byId.get(id) ?? [])
      .map(frameOf)
      .filter(({ name }) => name !== '(idle)');
    const place = url === '' ? '' : ` ${basename(url)}:${lineNumber + 1}`;
    const total = children.reduce((sum, child) => sum + child.total, own);
    const height = 1 + Math.max(0, ...children.map((child) => child.height));
    return { name: `${functionName || '(anonymous)'}${place}`, own, total, height, children };
  };
  return frameOf(nodes[0]);
}

/** @param {Frame} root @returns {string} SVG */
export function flameGraph(root) {
  const scale = WIDTH / root.total;
  const height = root.height * ROW_HEIGHT;
  const lines = [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" font-family="monospace" font-size="12">`,
  ];
  /** @param {Frame} frame @param {number} x @param {number} y */
  const draw = ({ children, name, own, total }, x, y) => {
    const width = total * scale;
    if (!(width >= 1)) return;
    // Frames with more self time are redder.
    const hue = Math.round(50 - (45 * own) / total);
    lines.push(
      `<g><title>${escaped(name)}: ${((100 * total) / root.total).toFixed(1)} %</title>`,
      `<rect x="${x}" y="${y}" width="${width}" height="${ROW_HEIGHT}" fill="hsl(${hue},90%,65%)" stroke="white"/>`,
      `<text x="${x + 2}" y="${y + 13}">${escaped(name.slice(0, width / LETTER_WIDTH))}</text></g>`,
    );
    let left = x;
    for (const child of children) {
      draw(child, left, y - ROW_HEIGHT);
      left += child.total * scale;
    }
  };
  draw(root, 0, height - ROW_HEIGHT);
  return `${lines.join('\n')}\n</svg>\n`;
}

/** @param {string} text */
function escaped(text) {
  return text.replace(/[&<>]/g, (c) => `&#${c.charCodeAt(0)};`);
}
