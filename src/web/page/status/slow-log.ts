/** The Slow log tab: the newest entries of this server's SLOWLOG. */
import { ask, bytesElement, el, table, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { poll } from './poll.js';

const REFRESH_MS = 3000;

export function showSlowLog(main: HTMLElement, viewer: Viewer) {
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
