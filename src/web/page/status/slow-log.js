/** The Slow log tab: the newest entries of this server's SLOWLOG. */
import { ask, bytesElement, el, table } from '../dom.js';
import * as format from '../format.js';
import { poll } from './poll.js';

const REFRESH_MS = 3000;

/**
 * @typedef {object} Entry
 * @property {number} time in Unix seconds
 * @property {number} usec
 * @property {(string | { hex: string })[]} command
 * @property {string} address
 * @property {string} name
 */

/**
 * @param {HTMLElement} main
 * @param {import('../dom.js').Viewer} viewer
 */
export function showSlowLog(main, viewer) {
  /** @type {() => Promise<Entry[]>} */
  const load = () => ask('slowlog');
  const title = viewer.mode === 'cluster' ? 'Slow log of this node' : 'Slow log';
  poll(main, viewer, { what: 'the slow log', everyMs: REFRESH_MS, load }, (entries) => {
    const rows = entries.map(({ address, command, name, time, usec }) => [
      format.usec(usec),
      el('span', {}, ...command.flatMap((arg) => [bytesElement(arg), ' '])),
      new Date(time * 1000).toLocaleString(),
      `${address} ${name}`,
    ]);
    const list = table(
      [
        ['Duration', 'number'],
        ['Command', 'bytes'],
        ['Time', ''],
        ['Client', ''],
      ],
      rows,
      'The slow log is empty.',
    );
    main.replaceChildren(el('section', { class: 'panel listing' }, el('h2', {}, title), list));
  });
}
