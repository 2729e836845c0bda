/**
 * The key browser. The URL holds the search and the selected key: `#keys?match=user&key=…`. A
 * `prefix` (base64url) limits the search to one branch of the tree.
 */
import { ask, bar, databaseField, el, input, type Viewer } from '../dom.js';
import { decode, latin1Element, linkTo } from '../names.js';
import { region, select } from '../parts.js';
import { TYPE_NAMES } from '../types.js';
import { button } from '../values/forms.js';
import { newKeyButton } from '../values/new-key.js';
import { databaseButtons } from './databases.js';
import { deleteByPattern } from './delete-keys.js';
import { delimiterField } from './delimiter.js';
import { type Choice, type Filter, Level, leaf, leafLabel } from './key-tree.js';
import { Latest, type Owner } from './scan.js';
import { showExport, showImport } from './transfer.js';
import { showValue } from './value.js';

const HINT = 'user, or a pattern: user:*';

export function showKeys(main: HTMLElement, viewer: Viewer) {
  const place = new URLSearchParams(location.hash.split('?')[1]);
  const database = databaseField(place.get('db') ?? '0');
  const pattern = input({ value: place.get('match') ?? '', name: 'match', placeholder: HINT });
  const type = select([['', 'Any'], ...Object.entries(TYPE_NAMES)]);
  type.value = place.get('type') ?? '';
  const delimiter = delimiterField();
  const list = el('section', { class: 'panel tree', 'aria-label': 'Search results' });
  const detail = el('section', { class: 'panel value', 'aria-label': 'The chosen key' });
  const databases = region(viewer.failed, { class: 'bar note databases' });
  const searches = new Latest(viewer);
  const open = new Set<string>();

  const remember = (changes: Record<string, string>) => {
    for (const [name, value] of Object.entries(changes)) place.set(name, value);
    if (!viewer.signal.aborted) history.replaceState(null, '', `#keys?${place}`);
  };
  /** @param key base64url */
  const choose = async (key: string) => {
    remember({ key });
    await showValue(detail, {
      db: place.get('db') ?? '0',
      key,
      ...viewer,
      onGone: findAnew,
      onRenamed: showNew,
      onFacts: (facts) =>
        list.querySelector('[aria-current=true] + small')?.replaceChildren(leafLabel(facts)),
    });
    if (detail.offsetTop > list.offsetTop) detail.scrollIntoView();
  };
  const find = () => {
    remember({ db: database.value, match: pattern.value, type: type.value });
    detail.replaceChildren(el('p', { class: 'empty' }, 'Choose a key to see its value.'));
    const choice = { choose, chosen: () => place.get('key'), open, delimiter: delimiter.value };
    search(list, place, choice, searches.next());
    databases.show(() => databaseButtons(database.value, switchTo));
  };
  const switchTo = (db: string) => {
    database.value = db;
    findAnew();
  };
  const findAnew = () => {
    place.delete('key');
    find();
  };
  /** @param key base64url */
  const showNew = (key: string) => {
    find();
    choose(key);
  };

  const form = bar(
    findAnew,
    el('label', {}, 'Database', database),
    el('label', { class: 'wide' }, 'Name or pattern', pattern),
    el('label', {}, 'Type', type),
    el('label', {}, 'Delimiter', delimiter),
    el('button', { type: 'submit' }, 'Find'),
    viewer.mayWrite && newKeyButton(viewer, () => database.value, showNew),
    ...bulkButtons(main, viewer, place, findAnew),
  );
  form.role = 'search';
  main.replaceChildren(form, databases.element, el('div', { class: 'split' }, list, detail));
  find();
  const key = place.get('key');
  if (key !== null) choose(key);
}

/** @param reload runs the search in the form, which updates `place` */
function bulkButtons(
  main: HTMLElement,
  viewer: Viewer,
  place: URLSearchParams,
  reload: () => void,
) {
  const matches = () => {
    reload();
    return filterOf(place);
  };
  const writers = [
    button('Import…', () => showImport(main, matches().db, viewer, reload)),
    button('Delete matches…', () => deleteByPattern(main, matches(), viewer, reload)),
  ];
  return [
    button('Export matches…', () => showExport(main, matches(), viewer)),
    ...(viewer.mayWrite ? writers : []),
  ];
}

/** Input without `*`, `?` or `[` matches the names that contain it. */
function filterOf(place: URLSearchParams): Filter {
  const get = (name: string) => place.get(name) ?? '';
  const text = get('match') || '*';
  const match = /[*?[]/.test(text) ? text : `*${text.replaceAll('\\', '\\\\')}*`;
  return { db: get('db'), match, type: get('type'), prefix: get('prefix') };
}

/** Looks the input up as a name first, which needs no scan, and then shows the tree of all matches. */
async function search(list: HTMLElement, place: URLSearchParams, choice: Choice, owner: Owner) {
  const filter = filterOf(place);
  const text = place.get('match');
  list.replaceChildren();
  if (filter.prefix !== '') {
    const all = el('a', { href: linkTo('keys', { db: filter.db }) }, 'Show all keys');
    list.append(el('p', {}, 'Prefix ', latin1Element(decode(filter.prefix)), ' · ', all));
  }
  // The scan reports whatever makes this lookup fail.
  const lookup = text
    ? await ask('keys', { ...filter, match: text, exact: 1 }).catch(() => undefined)
    : undefined;
  if (owner.signal.aborted) return;
  const exact = lookup?.keys[0];
  if (exact !== undefined)
    list.append(el('h2', {}, 'Exact match'), el('ul', { class: 'exact' }, leaf(exact, choice)));
  list.append(new Level(owner, filter, choice, { exact: exact?.key }).element);
}
