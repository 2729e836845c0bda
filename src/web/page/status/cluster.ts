/**
 * The overview's cluster panel: nodes, slots and failures, from CLUSTER NODES and CLUSTER EXPLAIN.
 */
import type { ClusterFacts } from '../../contract/status.js';
import { el, table } from '../dom.js';

const SHOWN_RANGES = 6;
const SLOTS = 16384;
/** Hues in degrees. Stepping by the golden angle keeps any number of neighbours distinct. */
const FIRST_HUE = 250;
const HUE_STEP = 137.5;
/** The state shown for each node flag. The first match wins. */
const STATES = [
  ['fail', 'failed (FAIL)'],
  ['fail?', 'not responding (PFAIL)'],
  ['handshake', 'handshake'],
  ['noaddr', 'no address'],
];

/** @returns null outside cluster mode */
export function cluster(facts: ClusterFacts | null): HTMLElement | null {
  if (facts === null) return null;
  const nodes = facts.nodes.trimEnd().split('\n').map(parseNode);
  const byId = new Map(nodes.map((node) => [node.id, node]));
  /** Sort key: masters by first slot, each followed by its replicas. */
  const place = (node: (typeof nodes)[0]) => {
    const master = byId.get(node.masterId);
    return Number.parseInt((master ?? node).ranges[0] ?? String(SLOTS), 10) + (master ? 0.5 : 0);
  };
  nodes.sort((a, b) => place(a) - place(b));
  const owners = nodes.filter(({ ranges }) => ranges.length > 0);
  /** A marker in a master's colour. */
  const mark = (id: string) => {
    const element = el('i', {
      class: byId.get(id)?.flags.includes('fail') ? 'owner failed' : 'owner',
    });
    element.style.setProperty(
      '--hue',
      String(FIRST_HUE + HUE_STEP * owners.findIndex((node) => node.id === id)),
    );
    return element;
  };
  const pieces = owners.flatMap(({ address, id, ranges }) =>
    ranges.map((range) => {
      const [from = 0, to = from] = range.split('-').map(Number);
      const piece = Object.assign(mark(id), { title: `${range}: ${address}` });
      Object.assign(piece.style, {
        left: `${(100 * from) / SLOTS}%`,
        width: `${(100 * (to - from + 1)) / SLOTS}%`,
      });
      return piece;
    }),
  );
  const rows = nodes.map(({ address, flags, id, masterId, ranges }) => [
    el(
      'span',
      {},
      ranges.length > 0 && mark(id),
      flags.includes('myself') ? `${address} (this node)` : address,
    ),
    masterId === '-' ? 'master' : `replica of ${byId.get(masterId)?.address ?? masterId}`,
    STATES.find(([flag = '']) => flags.includes(flag))?.[1] ?? 'online',
    ranges.slice(0, SHOWN_RANGES).join(', ') + (ranges.length > SHOWN_RANGES ? ' …' : ''),
  ]);
  return el(
    'section',
    { class: 'panel below' },
    el('h2', {}, 'Cluster'),
    // The other sentences are problems, which the doctor's findings have above.
    ...facts.explanation.slice(0, 1).map((summary) => el('p', {}, summary)),
    el(
      'div',
      { class: 'slots', role: 'img', 'aria-label': 'All slots, in the colours of their masters' },
      ...pieces,
    ),
    table(
      [
        ['Node', ''],
        ['Role', ''],
        ['State', ''],
        ['Slots', ''],
      ],
      rows,
      '',
    ),
  );
}

function parseNode(line: string) {
  const [id = '', address = '', flags = '', masterId = '', ...rest] = line.split(' ');
  const ranges = rest.slice(4).filter((word) => !word.startsWith('['));
  return { id, address: address.replace(/@.*/, ''), flags: flags.split(','), masterId, ranges };
}
