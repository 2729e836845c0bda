/** Formats results as Markdown, and describes the machine that produced them. */
import { readFileSync } from 'node:fs';
import { cpus, platform, release } from 'node:os';
import { redisVersion } from './servers.mjs';

/** The environment of a run, needed to compare its results with others. */
export function machine() {
  const cores = cpus();
  return {
    date: new Date().toISOString().slice(0, 16).replace('T', ' '),
    cpu: cores[0]?.model.trim() ?? 'unknown',
    cores: cores.length,
    system: `${platform()} ${release()}`,
    respd: JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')).version,
    node: process.version,
    redis: redisVersion(),
  };
}

/** @param {ReturnType<typeof machine>} m */
export function machineLine(m) {
  return `${m.date} UTC; ${m.cpu}, ${m.cores} cores, ${m.system}; respd ${m.respd} on Node ${m.node}; ${m.redis}`;
}

/** The same as a sentence of the manual. @param {ReturnType<typeof machine>} m */
export function measuredOn(m) {
  return `Measured on ${m.date.slice(0, 10)}: respd ${m.respd} on Node.js ${m.node.slice(1)}, ${m.redis}, ${m.cores} cores (${m.cpu}).`;
}

/**
 * A Markdown table, its columns aligned for reading as plain text: the first left, others right.
 * @param {string[]} head
 * @param {string[][]} rows
 */
export function table(head, rows) {
  const widths = head.map((title, i) => Math.max(title.length, ...rows.map((r) => r[i].length), 3));
  /** @param {string[]} cells */
  const line = (cells) => `| ${cells.map((cell, i) => pad(cell, widths[i], i)).join(' | ')} |`;
  const rule = widths.map((width, i) =>
    i === 0 ? '-'.repeat(width) : `${'-'.repeat(width - 1)}:`,
  );
  return [line(head), line(rule), ...rows.map(line)].join('\n');
}

/** @param {string} cell @param {number} width @param {number} column */
function pad(cell, width, column) {
  return column === 0 ? cell.padEnd(width) : cell.padStart(width);
}

/** @param {number[]} values */
export function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

/** @param {number} value */
export function thousands(value) {
  return Math.round(value).toLocaleString('en-US');
}

/**
 * Formats a figure for a table, with `!` if it misses its goal.
 * @param {number} figure
 * @param {number} goal
 */
export function marked(figure, goal) {
  return `${figure.toFixed(2)}${misses(figure, goal) ? ' !' : ''}`;
}

/** Whether a figure, as it is printed, is above its goal. @param {number} figure @param {number} goal */
export function misses(figure, goal) {
  return Number(figure.toFixed(2)) > goal;
}
