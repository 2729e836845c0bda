/** The query form of an index, and its results, a page at a time. */
import type {
  DocumentField,
  SchemaField,
  SearchPage,
  SearchRequest,
} from '../../contract/search.js';
import { ask, bar, bytesElement, el, fullNameElement, input, table, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { COMPONENT_TYPES, encodeVector } from '../modules/typed-vector.js';
import { integer, keyLink, note, pagedRegion, select, submitButton } from '../parts.js';

/**
 * @param index base64url
 * @param initial a query to run at once
 */
export function queryPanel(
  index: string,
  { failed }: Viewer,
  initial: string | null,
  onQuery: (query: string) => void,
) {
  const text = input({ name: 'query', value: initial ?? '', placeholder: '*' });
  const sort = input({ name: 'sort', size: 10, placeholder: 'relevance' });
  const order = select([
    ['ASC', 'Ascending'],
    ['DESC', 'Descending'],
  ]);
  const vector = input({ name: 'vector' });
  const vectorRow = el('label', { class: 'wide query-vector', hidden: true });
  const vectorHint = el('span');
  const pages = pagedRegion(failed, 'Results');
  let vectorFields: SchemaField[] = [];

  const run = () => {
    const [query, numbers] = [text.value.trim(), vector.value];
    const sorting: Pick<SearchRequest, 'sort' | 'order'> = {
      sort: sort.value.trim().replace(/^@/, ''),
      order: order.value,
    };
    onQuery(query);
    pages.show(async (cursor) => {
      const blob = queryVector(query, numbers, vectorFields);
      const page = await ask('search', { index, query, cursor, vector: blob, ...sorting });
      return { content: results(page, vectorFields), next: page.next };
    });
  };
  const setSchema = (fields: SchemaField[]) => {
    vectorFields = fields.filter(({ type }) => type === 'VECTOR');
    vectorRow.hidden = vectorFields.length === 0;
    vectorHint.textContent = `$vector, for a query such as *=>[KNN 10 @${vectorFields[0]?.name} $vector]`;
  };

  vectorRow.append(vectorHint, vector);
  const form = bar(
    run,
    el('label', { class: 'wide' }, 'Query (dialect 2)', text),
    el('label', {}, 'Sort by', sort),
    el('label', {}, 'Order', order),
    submitButton('Search'),
    vectorRow,
  );
  form.role = 'search';
  if (initial === null)
    pages.element.append(
      note(
        'Examples: shoes, @price:[10 50], @color:{red | blue}. An empty query matches all documents.',
      ),
    );
  else run();
  return { element: el('section', { class: 'panel below' }, form, pages.element), setSchema };
}

/**
 * Encodes the typed vector for the field that the query compares it with.
 * @returns base64url; empty if the query does not use `$vector`
 */
function queryVector(query: string, numbers: string, fields: SchemaField[]): string {
  const name = /@([^\s:@]+)[^@]*\$vector\b/.exec(query)?.[1];
  const field = fields.find((one) => one.name === name);
  if (field === undefined) return '';
  const { data_type: type, dim } = Object.fromEntries(field.options);
  if (!Object.hasOwn(COMPONENT_TYPES, type))
    throw new Error(`The web UI cannot encode a vector of type ${type}.`);
  return encodeVector(numbers, Number(dim), type);
}

function results({ documents, ms, offset, total }: SearchPage, vectorFields: SchemaField[]) {
  const entry = ({ bytes, name, value }: DocumentField) => {
    const isVector = vectorFields.some(({ identifier }) => identifier === name);
    const shown =
      isVector || value === null
        ? el('span', { class: 'note' }, `${isVector ? 'vector' : 'binary'}, ${format.bytes(bytes)}`)
        : bytesElement(value);
    return el(
      'div',
      {},
      name !== '$' && el('span', { class: 'note' }, fullNameElement(name), ': '),
      shown,
    );
  };
  const rows = documents.map((one) => [
    keyLink('0', one),
    el(
      'div',
      {},
      ...one.fields.map(entry),
      one.moreFields > 0 && note(`${integer(one.moreFields)} more fields`),
    ),
  ]);
  const range = `${integer(offset + 1)}–${integer(offset + rows.length)}`;
  return [
    rows.length > 0 && note(`Results ${range} of ${integer(total)}, in ${format.usec(ms * 1000)}.`),
    table(
      [
        ['Key', ''],
        ['Fields', ''],
      ],
      rows,
      offset === 0 ? 'No document matches.' : 'There are no more results.',
    ),
  ];
}
