/** The Nodes tab: one row for each node of the cluster, whether it answers or not. */
import type { NodeFigures, NodeStatus } from '../../contract/status.js';
import { ask, el, table, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { compareNames } from '../names.js';
import { integer, problemLines } from '../parts.js';
import { poll } from './poll.js';

const REFRESH_MS = 3000;

/** The columns, by title. `before` is from the previous poll. */
const FIGURES: Record<string, (now: NodeFigures, before: NodeFigures | undefined) => string> = {
  Memory: ({ maxBytes, usedBytes }) =>
    format.bytes(usedBytes) + (maxBytes > 0 ? ` of ${format.bytes(maxBytes)}` : ''),
  Keys: ({ keys }) => integer(keys),
  'Commands/s': ({ commandsPerSecond }) => format.count(commandsPerSecond),
  CPU: (now, before) => format.percent(cpuShare(now, before)),
  Clients: ({ clients }) => integer(clients),
  Lag: ({ lagBytes }) => (lagBytes === undefined ? '–' : format.bytes(lagBytes)),
};

export function showNodes(main: HTMLElement, viewer: Viewer) {
  const load = () => ask('nodes');
  let before = new Map<string, NodeStatus>();
  poll(main, viewer, { what: 'the nodes', everyMs: REFRESH_MS, load }, ({ nodes }) => {
    const byId = new Map(nodes.map((node) => [node.id, node]));
    const masterOf = (node: NodeStatus) => byId.get(node.masterId ?? '')?.address;
    /** Each master is followed by its replicas. */
    const place = (node: NodeStatus) => `${masterOf(node) ?? ''} ${node.address}`.trim();
    nodes.sort((a, b) => compareNames(place(a), place(b)));
    const rows = nodes.map((node) => [
      nameCell(node, masterOf(node)),
      stateCell(node),
      ...Object.values(FIGURES).map((text) =>
        node.figures ? text(node.figures, before.get(node.id)?.figures) : '–',
      ),
    ]);
    before = byId;
    const figures = Object.keys(FIGURES).map((title) => [title, 'number'] as const);
    main.replaceChildren(
      el(
        'section',
        { class: 'panel listing nodes' },
        el('h2', {}, 'Nodes'),
        ...problemLines(nodes.flatMap(({ problem }) => problem ?? [])),
        table([['Node', ''], ['State', ''], ...figures], rows, ''),
      ),
    );
  });
}

function nameCell(
  { address, isLocal, isReplica, slotCount }: NodeStatus,
  master = 'an unknown node',
) {
  return el(
    'div',
    { class: isReplica ? 'replica' : '' },
    isLocal ? `${address} (this node)` : address,
    el('small', {}, isReplica ? `replica of ${master}` : `master, ${integer(slotCount)} slots`),
  );
}

function stateCell({ figures }: NodeStatus) {
  if (figures === undefined) return el('span', { class: 'error' }, 'unavailable');
  if (figures.link === 'down') return el('span', { class: 'error' }, 'link down');
  return figures.link === 'syncing' ? 'full sync' : 'online';
}

/** @returns null at first, and after a restart */
function cpuShare(now: NodeFigures, before = now) {
  const seconds = now.timeSeconds - before.timeSeconds;
  const used = now.cpuSeconds - before.cpuSeconds;
  return seconds > 0 && used >= 0 ? used / seconds : null;
}
