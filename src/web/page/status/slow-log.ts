/** The Slow log tab: the newest entries of SLOWLOG, in a cluster from all nodes. */
import { ask, el, fullNameElement, table, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { problemLines } from '../parts.js';
import { poll } from './poll.js';

const REFRESH_MS = 3000;

export function showSlowLog(main: HTMLElement, viewer: Viewer) {
  const load = () => ask('cluster-slowlog');
  const isCluster = viewer.mode === 'cluster';
  const title = isCluster ? 'Slow log of all nodes' : 'Slow log';
  poll(
    main,
    viewer,
    { what: 'the slow log', everyMs: REFRESH_MS, load },
    ({ entries, problems }) => {
      const rows = entries.map(({ address, command, name, node, time, usec }) => [
        format.usec(usec),
        el('span', {}, ...command.flatMap((arg) => [fullNameElement(arg), ' '])),
        ...(isCluster ? [node] : []),
        new Date(time * 1000).toLocaleString(),
        `${address} ${name}`,
      ]);
      const list = table(
        [
          ['Duration', 'number'],
          ['Command', 'bytes'],
          ...(isCluster ? [['Node', ''] as const] : []),
          ['Time', ''],
          ['Client', ''],
        ],
        rows,
        problems.length > 0
          ? 'The slow logs of the other nodes are empty.'
          : 'The slow log is empty.',
      );
      main.replaceChildren(
        el(
          'section',
          { class: 'panel listing' },
          el('h2', {}, title),
          ...problemLines(problems),
          list,
        ),
      );
    },
  );
}
