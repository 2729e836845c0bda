/** The view of a vector set: its settings, a nearest-neighbor search, and its elements. */
import type { Neighbor, VectorElement, VectorSetInfo } from '../../contract/modules.js';
import { ask, bar, bytesElement, el, input, nameElement, table } from '../dom.js';
import {
  base64url,
  facts,
  integer,
  LIVE,
  note,
  pagedRegion,
  region,
  select,
  submitButton,
} from '../parts.js';
import type { Editing } from '../values/forms.js';
import { previewCell } from '../values/rows.js';
import { encodeVector } from './typed-vector.js';

export async function vectorSetView(chosen: Editing) {
  const { db, failed, key } = chosen;
  const info = await ask('vector-set', { db, key });
  const neighbors = neighborSearch(chosen, info.inputDimensions);
  const pages = pagedRegion(failed, 'Elements');
  await pages.show(async (cursor) => {
    const { elements, next } = await ask('vector-elements', { db, key, cursor });
    const rows = elements.map((one) => [
      neighbors.button(one),
      attributes(chosen, one),
      one.vector ? vectorElement(one.vector) : lazyVector(chosen, one),
    ]);
    const list = table(
      [
        ['Element', ''],
        ['Attributes', ''],
        ['Vector', ''],
      ],
      rows,
      'There are no more elements.',
    );
    return { content: [list], next };
  });
  const summary = region(failed, LIVE);
  await summary.show(async () => [settings(await ask('vector-set', { db, key }))]);
  return [
    summary.element,
    el('h3', {}, 'Nearest neighbors'),
    ...neighbors.content,
    el('h3', {}, 'Elements'),
    pages.element,
  ];
}

function settings(info: VectorSetInfo): HTMLElement {
  const reduced =
    info.inputDimensions === info.dimensions ? '' : `, reduced from ${info.inputDimensions}`;
  return facts(
    ['Elements', integer(info.size)],
    ['Dimensions', `${info.dimensions}${reduced}`],
    ['Quantization', info.quantization],
    ['HNSW M', String(info.m)],
    ['With attributes', integer(info.withAttributes)],
  );
}

/** @param dimensions those of a query vector */
function neighborSearch(chosen: Editing, dimensions: number) {
  const { db, failed, key } = chosen;
  const kind = select([
    ['element', 'Element'],
    ['vector', 'Vector'],
  ]);
  const target = input({ name: 'target' });
  const filter = input({ placeholder: '.year > 2000 and .genre == "drama"' });
  const count = input({ type: 'number', min: 1, max: 100, value: 10, required: true });
  const result = region(failed, { role: 'group', 'aria-label': 'Nearest neighbors' });
  /** The element that was clicked. Its name in the field may be truncated, or in hex. */
  let clicked = { text: '', element: '' };

  const load = async () => {
    const text = target.value;
    const subject =
      kind.value === 'vector'
        ? encodeVector(text, dimensions, 'FLOAT32')
        : text === clicked.text
          ? clicked.element
          : base64url(text);
    const { neighbors } = await ask('vector-neighbors', {
      db,
      key,
      element: kind.value === 'element' ? subject : undefined,
      vector: kind.value === 'vector' ? subject : undefined,
      count: count.value,
      filter: filter.value.trim(),
    });
    return neighborTable(chosen, neighbors, button);
  };
  const button = ({ element, name }: VectorElement) => {
    const onclick = () => {
      kind.value = 'element';
      target.value = typeof name === 'string' ? name : `0x${name.hex}`;
      clicked = { text: target.value, element };
      target.focus();
      result.show(load);
    };
    const props = { type: 'button', class: 'key', title: 'Find the nearest neighbors', onclick };
    return el('button', props, nameElement(name));
  };
  kind.addEventListener('change', () => {
    target.value = '';
    target.placeholder = kind.value === 'vector' ? `${dimensions} numbers` : '';
  });
  result.element.append(note('Click an element, or type an element or a vector.'));
  const form = bar(
    () => result.show(load),
    el('label', {}, 'Search by', kind),
    el('label', { class: 'wide' }, 'Element or vector', target),
    el('label', {}, 'Count', count),
    el('label', { class: 'wide' }, 'Filter (optional)', filter),
    submitButton('Find neighbors'),
  );
  return { button, content: [form, result.element] };
}

function neighborTable(
  chosen: Editing,
  neighbors: Neighbor[],
  button: (element: VectorElement) => Node,
) {
  const rows = neighbors.map((one) => [button(one), attributes(chosen, one), one.score.toFixed(4)]);
  const list = table(
    [
      ['Element', ''],
      ['Attributes', ''],
      ['Score', 'number'],
    ],
    rows,
    'The search found no element that passes the filter.',
  );
  return [
    list,
    note(
      'A score is 1 for the same direction, and 0 for the opposite one. In a large set, the search is approximate.',
    ),
  ];
}

function attributes(chosen: Editing, { attributes: json, element }: VectorElement) {
  if (json === null) return '–';
  // Short attributes stay on one line, so that a row is not mostly braces.
  return json.isCut
    ? previewCell(chosen, { type: 'vectorset', element }, json)
    : bytesElement(json.start ?? '');
}

function vectorElement(vector: number[]) {
  return el('code', {}, `[${vector.map((value) => Number(value.toPrecision(6))).join(', ')}]`);
}

/** A long vector, which is read when it is opened. */
function lazyVector({ db, failed, key }: Editing, { element }: VectorElement) {
  const content = region(failed, { class: 'vector' });
  const load = async () => {
    const { vector } = await ask('vector', { db, key, element });
    return [vector === null ? note('The element has been removed.') : vectorElement(vector)];
  };
  const details = el('details', {}, el('summary', {}, 'Show'), content.element);
  details.addEventListener('toggle', () => details.hasAttribute('open') && content.show(load));
  return details;
}
