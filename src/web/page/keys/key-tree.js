/**
 * Shows keys as a tree, split at the colons in their names. A branch is rendered when it is opened.
 */
import { el, nameElement } from '../dom.js';
import * as format from '../format.js';

/**
 * @typedef {{ key: string, name: string | { hex: string }, type: string, ttlMs: number }} Key
 * @typedef {object} Choice
 * @property {(key: string) => void} choose
 * @property {() => string | null} chosen
 * @property {Set<string>} open prefixes whose branches are open
 */

/** Up to this many keys with a common prefix are listed without a branch. */
const FEW = 3;
const { compare } = new Intl.Collator(undefined, { numeric: true });

/**
 * @param {Key[]} keys with a common prefix of `from` characters
 * @param {Choice} choice
 * @returns {HTMLElement}
 */
export function keyTree(keys, choice, from = 0) {
  /** Keys by their next prefix; '' for those without one. @type {Map<string, Key[]>} */
  const groups = new Map();
  for (const key of keys.toSorted((a, b) => compare(textOf(a), textOf(b)))) {
    const prefix = textOf(key).slice(0, textOf(key).indexOf(':', from) + 1);
    if (!groups.has(prefix)) groups.set(prefix, []);
    groups.get(prefix)?.push(key);
  }
  const branches = el('ul');
  const leaves = new DocumentFragment();
  for (const [prefix, members] of groups) {
    if (prefix === '' || members.length <= FEW)
      for (const key of members) leaves.append(leaf(key, choice));
    else if (groups.size === 1) return keyTree(members, choice, prefix.length);
    else branches.append(branch(prefix, members, choice));
  }
  branches.append(leaves);
  return branches;
}

/**
 * @param {string} prefix
 * @param {Key[]} keys
 * @param {Choice} choice
 */
function branch(prefix, keys, choice) {
  const summary = el('summary', {}, nameElement(prefix), ' ', el('small', {}, String(keys.length)));
  const open = choice.open.has(prefix) || keys.some(({ key }) => key === choice.chosen());
  const details = el('details', { open }, summary);
  details.addEventListener('toggle', () => {
    choice.open[details.hasAttribute('open') ? 'add' : 'delete'](prefix);
    if (details.childElementCount === 1) details.append(keyTree(keys, choice, prefix.length));
  });
  return el('li', {}, details);
}

/**
 * @param {Key} key
 * @param {Choice} choice
 */
function leaf({ key, name, ttlMs, type }, choice) {
  const button = el(
    'button',
    { type: 'button', class: 'key', 'aria-current': key === choice.chosen() },
    nameElement(name),
  );
  button.addEventListener('click', () => {
    button.closest('.tree')?.querySelector('[aria-current=true]')?.removeAttribute('aria-current');
    button.setAttribute('aria-current', 'true');
    choice.choose(key);
  });
  return el(
    'li',
    { class: 'leaf' },
    button,
    el('small', {}, ttlMs === -1 ? type : `${type} · ${format.ttl(ttlMs)}`),
  );
}

/** @param {Key} key */
function textOf({ name }) {
  return typeof name === 'string' ? name : name.hex;
}
