/**
 * The Search tab: the indexes, and the details and query form of one. The URL holds the index, in
 * base64url, and the query: `#search?index=…&query=…`.
 */
import type { IndexListing } from '../../contract/search.js';
import { ask, bar, el, input, nameElement, type Viewer } from '../dom.js';
import { base64url, note, region, submitButton } from '../parts.js';
import { indexDetails } from './index-details.js';
import { queryPanel } from './query.js';

export function showSearch(main: HTMLElement, viewer: Viewer) {
  const place = new URLSearchParams(location.hash.split('?')[1]);
  const list = region(viewer.failed, { class: 'indexes' });
  const name = input({ name: 'index', required: true });
  const scope = el('div');
  const detail = el('div', { class: 'index' });

  const remember = (field: string, value: string) => {
    place.set(field, value);
    history.replaceState(null, '', `#search?${place}`);
  };
  const markChosen = () => {
    for (const button of list.element.querySelectorAll('button'))
      button.ariaCurrent = button.value === place.get('index') ? 'true' : null;
  };
  /** @param index base64url */
  const open = (index: string) => {
    const query = queryPanel(index, viewer, place.get('query'), (text) => remember('query', text));
    detail.replaceChildren(indexDetails(index, viewer, query.setSchema), query.element);
    markChosen();
  };
  const choose = (index: string) => {
    place.delete('query');
    remember('index', index);
    open(index);
  };

  main.replaceChildren(
    scope,
    el(
      'div',
      { class: 'search' },
      el(
        'section',
        { class: 'panel' },
        el('h2', {}, 'Indexes'),
        list.element,
        bar(
          () => choose(base64url(name.value)),
          el('label', { class: 'wide' }, 'Index name or alias', name),
          submitButton('Open'),
        ),
      ),
      detail,
    ),
  );
  const chosen = place.get('index');
  if (chosen !== null) open(chosen);
  list
    .show(async () => {
      const listing = await ask('search-indexes');
      if (viewer.mode === 'cluster') scope.replaceChildren(scopeNote(listing));
      const [first] = listing.indexes ?? [];
      if (first !== undefined && !place.has('index') && !viewer.signal.aborted) choose(first.key);
      return [indexList(listing, choose)];
    })
    .then(markChosen);
}

function indexList({ indexes }: IndexListing, choose: (index: string) => void) {
  if (indexes === null)
    return note('This user may not list the indexes (FT._LIST). Type the name of one.');
  if (indexes.length === 0) return note('There are no search indexes. FT.CREATE creates one.');
  const list = el('ul');
  for (const { key, name } of indexes) {
    const props = { type: 'button', class: 'key', value: key, onclick: () => choose(key) };
    list.append(el('li', { class: 'leaf' }, el('button', props, nameElement(name))));
  }
  return list;
}

function scopeNote({ allowsPartialResults, scope }: IndexListing) {
  const warning = (text: string) => el('p', { class: 'scope' }, el('strong', {}, text));
  if (scope === 'node')
    return warning(
      'Indexes, counts and results cover only this node, because cluster-query-scope is node.',
    );
  if (allowsPartialResults)
    return warning(
      'Counts and results leave out any shard that does not answer, because cluster-query-partial-results is yes.',
    );
  return el('p', { class: 'note scope' }, 'Indexes, counts and results cover the whole cluster.');
}
