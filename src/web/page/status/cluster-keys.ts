/** The overview's figure for the keys of the whole cluster. It asks every master, so it is polled less often. */
import type { ClusterKeys } from '../../contract/status.js';
import { ask, el, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { poll } from './poll.js';

const REFRESH_MS = 5000;

/** @returns an element that updates itself until the view is left */
export function clusterKeys(viewer: Viewer): HTMLElement {
  const value = el('dd');
  const load = () =>
    ask('cluster-keys').catch((error): ClusterKeys => ({ keys: null, problems: [error.message] }));
  poll(value, viewer, { what: 'the key count', everyMs: REFRESH_MS, load }, ({ keys, problems }) =>
    value.replaceChildren(
      keys === null ? '–' : format.count(keys),
      el('small', {}, problems.join(' ') || 'on all masters'),
    ),
  );
  return el('div', {}, el('dt', {}, 'Keys in the cluster'), value);
}
