/** The overview's figure for the keys of the whole cluster. It asks every master, so it is polled less often. */
import { ask, el } from '../dom.js';
import * as format from '../format.js';
import { poll } from './poll.js';

const REFRESH_MS = 5000;

/**
 * @param {import('../dom.js').Viewer} viewer
 * @returns {HTMLElement} which updates itself until the view is left
 */
export function clusterKeys(viewer) {
  const value = el('dd');
  /** @type {() => Promise<{ keys: number | null, problems: string[] }>} */
  const load = () =>
    ask('cluster-keys').catch((error) => ({ keys: null, problems: [error.message] }));
  poll(value, viewer, { what: 'the key count', everyMs: REFRESH_MS, load }, ({ keys, problems }) =>
    value.replaceChildren(
      keys === null ? '–' : format.count(keys),
      el('small', {}, problems.join(' ') || 'on all masters'),
    ),
  );
  return el('div', {}, el('dt', {}, 'Keys in the cluster'), value);
}
