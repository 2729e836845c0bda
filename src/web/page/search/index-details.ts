/** An index's definition, progress and failures. The panel refreshes while the index is being built. */
import type { IndexInfo, SchemaField } from '../../contract/search.js';
import { ask, bytesElement, el, fullNameElement, nameElement, table, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { facts, integer, keyLink, region } from '../parts.js';

const REFRESH_MS = 500;

/** @param index base64url */
export function indexDetails(
  index: string,
  { failed }: Viewer,
  onSchema: (fields: SchemaField[]) => void,
) {
  const { element, show } = region(failed, {
    class: 'panel',
    role: 'region',
    'aria-label': 'Index details',
  });
  const load = async () => {
    const info = await ask('search-index', { index });
    if (info.isIndexing) setTimeout(() => element.isConnected && show(load), REFRESH_MS);
    onSchema(info.fields);
    return content(info);
  };
  show(load);
  return element;
}

function content(info: IndexInfo) {
  const { filter, lastFailure, prefixes, progress } = info;
  const building = el(
    'span',
    {},
    el('progress', { value: progress, 'aria-label': 'Indexing progress' }),
    ` ${format.percent(progress)}`,
  );
  const coversAll = prefixes.length === 0 || prefixes.includes('');
  const prefixList = el('span', {}, ...prefixes.flatMap((one) => [nameElement(one), ' ']));
  return [
    el('h2', {}, nameElement(info.name)),
    facts(
      ['Documents', integer(info.documents)],
      ['Indexing', info.isIndexing ? building : 'complete'],
      ['Failures', integer(info.failures)],
      ['Key type', info.keyType],
      ['Prefixes', coversAll ? 'all keys' : prefixList],
      ['Memory', format.bytes(info.bytes)],
    ),
    filter !== null && el('p', {}, 'Filter: ', bytesElement(filter)),
    lastFailure !== null &&
      el(
        'p',
        {},
        el('span', { class: 'error' }, 'Last failure: '),
        keyLink('0', lastFailure),
        ' – ',
        bytesElement(lastFailure.error),
      ),
    el('h3', {}, 'Schema'),
    table(
      [
        ['Field', ''],
        ['Type', ''],
        ['Options', ''],
      ],
      info.fields.map(({ identifier, name, options, type }) => [
        JSON.stringify(identifier) === JSON.stringify(name)
          ? fullNameElement(name)
          : el('span', {}, fullNameElement(identifier), ' AS ', fullNameElement(name)),
        type,
        el('code', {}, options.map(optionText).join(', ')),
      ]),
      'The index has no fields.',
    ),
  ];
}

/** @param option its name, and its value unless it is a flag */
function optionText([name = '', value]: string[]) {
  if (value === undefined) return name;
  return `${name.toUpperCase()} ${/^[\w.]+$/.test(value) ? value : JSON.stringify(value)}`;
}
