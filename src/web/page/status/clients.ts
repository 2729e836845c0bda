/** The Clients tab: this server's CLIENT LIST, without the web UI's own connections. */
import { ask, el, table, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { poll } from './poll.js';

const REFRESH_MS = 3000;

export function showClients(main: HTMLElement, viewer: Viewer) {
  const load = () => ask('clients');
  const title = viewer.mode === 'cluster' ? 'Clients of this node' : 'Clients';
  poll(main, viewer, { what: 'the clients', everyMs: REFRESH_MS, load }, (clients) => {
    const rows = clients.filter((client) => client['lib-name'] !== 'respd-web').map(cellsOf);
    const list = table(
      [
        ['ID', 'number'],
        ['Address', ''],
        ['Name', ''],
        ['User', ''],
        ['Database', ''],
        ['Last command', ''],
        ['Idle', 'number'],
        ['Age', 'number'],
        ['Memory', 'number'],
        ['Library', ''],
      ],
      rows,
      'There are no clients.',
    );
    const heading = el('h2', {}, `${title}: ${rows.length}`);
    main.replaceChildren(el('section', { class: 'panel listing' }, heading, list));
  });
}

function cellsOf(client: Record<string, string>) {
  const field = (name: string) => client[name] ?? '';
  return [
    ...['id', 'addr', 'name', 'user'].map(field),
    `db${field('db')}`,
    field('cmd'),
    format.duration(Number(field('idle'))),
    format.duration(Number(field('age'))),
    format.bytes(Number(field('tot-mem'))),
    `${field('lib-name')} ${field('lib-ver')}`,
  ];
}
