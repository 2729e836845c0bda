/** The nodes of a cluster, their slots, and who fails: CLUSTER NODES and EXPLAIN, as a part of the overview. */
import { el, table } from './dom.js';

const SHOWN_RANGES = 6;
/** What a flag says of a node's state; the first that it has counts. */
const STATES = [
  ['fail', 'has failed'],
  ['fail?', 'does not answer'],
  ['handshake', 'is being met'],
  ['noaddr', 'has no address'],
];

/**
 * @param {{ nodes: string, explanation: string[] } | null} facts
 * @returns {HTMLElement | null} null: this server is no node of a cluster
 */
export function cluster(facts) {
  if (facts === null) return null;
  const nodes = facts.nodes.trimEnd().split('\n').map(parseNode);
  const byId = new Map(nodes.map((node) => [node.id, node]));
  /** Masters by their first slot, each with its replicas behind it. @param {typeof nodes[0]} node */
  const place = (node) => {
    const master = byId.get(node.masterId);
    return Number.parseInt((master ?? node).ranges[0] ?? '16384', 10) + (master ? 0.5 : 0);
  };
  const rows = nodes
    .sort((a, b) => place(a) - place(b))
    .map(({ address, flags, masterId, ranges }) => [
      flags.includes('myself') ? `${address} (this one)` : address,
      masterId === '-' ? 'master' : `replica of ${byId.get(masterId)?.address ?? masterId}`,
      STATES.find(([flag = '']) => flags.includes(flag))?.[1] ?? 'answers',
      ranges.slice(0, SHOWN_RANGES).join(', ') + (ranges.length > SHOWN_RANGES ? ' …' : ''),
    ]);
  return el(
    'section',
    { class: 'panel below' },
    el('h2', {}, 'Cluster'),
    ...facts.explanation.map((sentence) => el('p', {}, sentence)),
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

/** @param {string} line */
function parseNode(line) {
  const [id = '', address = '', flags = '', masterId = '', ...rest] = line.split(' ');
  const ranges = rest.slice(4).filter((word) => !word.startsWith('['));
  return { id, address: address.replace(/@.*/, ''), flags: flags.split(','), masterId, ranges };
}
