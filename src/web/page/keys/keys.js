/** The key browser. The URL holds the search and the selected key: `#keys?match=user:*&key=…`. */
import { ask, bar, databaseField, el, input } from '../dom.js';
import { showValue } from '../values/value.js';
import { keyTree } from './key-tree.js';

const TYPES = ['', 'string', 'list', 'set', 'hash', 'zset', 'stream', 'ReJSON-RL'];
/** A search continues until it has found this many more keys, or the scan is complete. */
const ENOUGH = 1000;

/**
 * @param {HTMLElement} main
 * @param {import('../dom.js').Viewer} viewer
 */
export function showKeys(main, viewer) {
  const place = new URLSearchParams(location.hash.split('?')[1]);
  const database = databaseField(place.get('db') ?? '0');
  const pattern = input({ value: place.get('match') ?? '*', name: 'match' });
  const options = TYPES.map((value) =>
    el('option', { value, selected: value === place.get('type') }, value || 'any'),
  );
  const type = /** @type {HTMLSelectElement} */ (el('select', { name: 'type' }, ...options));
  const list = el('section', { class: 'panel' });
  const detail = el('section', { class: 'panel value', 'aria-label': 'The chosen key' });

  /** @param {Record<string, string>} changes */
  const remember = (changes) => {
    for (const [name, value] of Object.entries(changes)) place.set(name, value);
    history.replaceState(null, '', `#keys?${place}`);
  };
  /** @param {string} key base64url */
  const choose = async (key) => {
    remember({ key });
    await showValue(detail, { db: place.get('db') ?? '0', key, ...viewer, onGone: findAnew });
    if (detail.offsetTop > list.offsetTop) detail.scrollIntoView();
  };
  const find = () => {
    const filter = { db: database.value, match: pattern.value, type: type.value };
    remember(filter);
    detail.replaceChildren(el('p', { class: 'empty' }, 'Choose a key to see its value.'));
    search(
      list,
      filter,
      { choose, chosen: () => place.get('key'), open: new Set() },
      viewer.failed,
    );
  };
  const findAnew = () => {
    place.delete('key');
    find();
  };

  const form = bar(
    findAnew,
    el('label', {}, 'Database', database),
    el('label', { class: 'wide' }, 'Name or pattern', pattern),
    el('label', {}, 'Type', type),
    el('button', { type: 'submit' }, 'Find'),
  );
  form.role = 'search';
  main.replaceChildren(form, el('div', { class: 'split' }, list, detail));
  find();
  const key = place.get('key');
  if (key !== null) choose(key);
}

/**
 * Runs a search, which stops when another one replaces it.
 * @param {HTMLElement} list
 * @param {{ db: string, match: string, type: string }} filter
 * @param {import('./key-tree.js').Choice} choice
 * @param {(error: unknown) => void} failed
 */
function search(list, filter, choice, failed) {
  const tree = el('div', { class: 'tree' });
  const state = el('p', { class: 'note', 'aria-live': 'polite' });
  const more = el('button', { type: 'button', onclick: () => resume().catch(failed) }, 'Find more');
  /** SCAN may return a key more than once. */
  const found = new Map();
  let cursor = '0';

  async function resume() {
    const enough = found.size + ENOUGH;
    more.hidden = true;
    do {
      state.textContent = `Searching: ${found.size} found so far.`;
      const page = await ask('keys', { ...filter, cursor });
      cursor = page.cursor;
      for (const key of page.keys) found.set(key.key, key);
      if (page.keys.length > 0) tree.replaceChildren(keyTree([...found.values()], choice));
    } while (cursor !== '0' && found.size < enough && tree.isConnected);
    more.hidden = cursor === '0';
    const count = `${found.size} found${more.hidden ? '' : ' so far'}.`;
    state.textContent =
      found.size > 0 ? count : 'No key found. In a pattern, * stands for any text.';
  }

  list.replaceChildren(tree, state, more);
  more.click();
}
