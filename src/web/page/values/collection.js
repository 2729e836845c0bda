/** The view of a hash, list, set, sorted set or stream: a paged table, and a form to add an element. */
import { ask, el, table } from '../dom.js';
import * as format from '../format.js';
import { integer, note, select } from '../parts.js';
import { elementFields } from './element-fields.js';
import { act, button, checkbox, form, labelled } from './forms.js';
import { pages } from './pages.js';
import { previewCell, rowActions } from './rows.js';

/**
 * @typedef {import('./forms.js').Editing} Editing
 * @typedef {import('./rows.js').Preview} Preview
 * @typedef {object} Row a row of /api/elements, which has only the properties of its type
 * @property {import('./editor.js').Ref} ref
 * @property {Preview} name
 * @property {Preview} value
 * @property {number} index
 * @property {number} [ttlMs]
 * @property {string} score
 * @property {[longitude: number, latitude: number]} [position]
 * @property {string} id
 * @property {Preview[]} fields
 * @property {number} fieldCount
 * @typedef {{ rows?: Row[], next: string, averageBytes: number, note?: string, geo?: string }} Page
 * @typedef {[title: string, kind: '' | 'number', cell: (row: Row) => string | Node]} Column
 */

/** @type {Record<string, string>} */
export const ELEMENT_NOUNS = {
  hash: 'field',
  list: 'element',
  set: 'member',
  zset: 'member',
  stream: 'entry',
};

/** @type {Record<string, Record<string, string>>} */
const ORDERS = {
  zset: { desc: 'Highest score first', asc: 'Lowest score first' },
  stream: { desc: 'Newest first', asc: 'Oldest first' },
};

/**
 * @param {Editing} panel
 * @param {string} type
 */
export async function collectionView(panel, type) {
  const { db, failed, key, mayWrite } = panel;
  const noun = String(ELEMENT_NOUNS[type]);
  const onChanged = () => {
    panel.onChanged();
    view.reload();
  };
  const editing = { ...panel, onChanged };
  const order = ORDERS[type] && select(Object.entries(ORDERS[type]));
  order?.addEventListener('change', () => view.showFirst());
  const tools = el('div', { class: 'bar' }, order && labelled('Order', order));
  const geo = geoSwitch(() => view.reload());
  let force = {};
  const loadAnyway = () => {
    force = { force: 1 };
    view.reload();
  };
  const view = pages(failed, 'Elements', async (cursor) => {
    /** @type {Page} */
    const page = await ask('elements', {
      db,
      key,
      type,
      cursor,
      order: order?.value ?? '',
      ...force,
    });
    const { averageBytes, next, rows } = page;
    if (rows === undefined) {
      const text = `The average ${noun} takes ${format.bytes(averageBytes)}. Reading one can delay other clients.`;
      return { content: [note(text), button('Load anyway', loadAnyway)], next: '' };
    }
    if (type === 'zset') geo.offer(tools, page);
    const columns = columnsOf(editing, type, rows, geo.isOn());
    if (mayWrite) columns.push(['Actions', 'number', (row) => rowActions(editing, row, noun)]);
    const body = table(
      columns.map(([title, kind]) => [title, kind]),
      rows.map((row) => columns.map(([, , cell]) => cell(row))),
      'This page is empty.',
    );
    body.classList.add('elements');
    return { content: [page.note !== undefined && note(page.note), body], next };
  });
  await view.showFirst();
  return [order && tools, view.element, mayWrite && addForm(editing, type, noun)];
}

/**
 * The checkbox for a sorted set's coordinates. The first page decides its initial state.
 * @param {() => void} onChange
 */
function geoSwitch(onChange) {
  /** @type {boolean | undefined} */
  let isOn;
  /** @type {(tools: HTMLElement, page: Page) => void} */
  const offer = (tools, { geo, rows = [] }) => {
    if (isOn !== undefined) return;
    isOn = geo === 'yes';
    if (!rows.some((row) => row.position)) return;
    const hint = 'These scores may be GEO positions or Unix times in microseconds.';
    const box = checkbox('GEO coordinates', isOn, (checked) => {
      isOn = checked;
      onChange();
    });
    tools.append(box, ...(geo === 'ambiguous' ? [note(hint)] : []));
  };
  return { offer, isOn: () => isOn === true };
}

/**
 * @param {Editing} editing
 * @param {string} type
 * @param {Row[]} rows
 * @param {boolean} isGeo
 * @returns {Column[]}
 */
function columnsOf(editing, type, rows, isGeo) {
  /** @type {(title: string) => Column} */
  const value = (title) => [title, '', (row) => previewCell(editing, row.ref, row.value)];
  /** @type {Column} */
  const score = ['Score', 'number', (row) => row.score];
  /** @type {(title: string, axis: 0 | 1) => Column} */
  const degrees = (title, axis) => [
    title,
    'number',
    (row) => row.position?.[axis].toFixed(6) ?? '–',
  ];
  switch (type) {
    case 'hash': {
      /** @type {Column} */
      const ttl = ['TTL', 'number', (row) => format.ttl(row.ttlMs ?? -1)];
      return [
        ['Field', '', (row) => previewCell(editing, { ...row.ref, part: 'name' }, row.name)],
        value('Value'),
        ...(rows.some((row) => (row.ttlMs ?? -1) >= 0) ? [ttl] : []),
      ];
    }
    case 'list':
      return [['Index', '', (row) => String(row.index)], value('Value')];
    case 'zset':
      return isGeo
        ? [value('Member'), degrees('Longitude', 0), degrees('Latitude', 1)]
        : [['Rank', '', (row) => String(row.index + 1)], value('Member'), score];
    case 'stream':
      return [
        ['ID', '', idCell],
        ['Fields', '', (row) => entryCell(editing, row)],
      ];
    default:
      return [value('Member')];
  }
}

/** An entry's ID, and the time in it unless the ID is too low to be one. @param {Row} row */
function idCell({ id }) {
  const date = new Date(Number.parseInt(id, 10));
  const isTime = date.getUTCFullYear() >= 2000 && date.getUTCFullYear() <= 9999;
  const time = isTime && date.toISOString().replace('T', ' ').replace('Z', ' UTC');
  return el('div', { class: 'entry-id' }, el('code', {}, id), time && el('small', {}, time));
}

/**
 * @param {Editing} editing
 * @param {Row} row
 */
function entryCell(editing, { fieldCount, fields, ref }) {
  const items = fields.map((preview, position) =>
    el(position % 2 === 0 ? 'dt' : 'dd', {}, previewCell(editing, { ...ref, position }, preview)),
  );
  const hidden = fieldCount - fields.length / 2;
  const more = hidden > 0 && note(`${integer(hidden)} more fields are not shown.`);
  return el('div', {}, el('dl', { class: 'entry' }, ...items), more);
}

/**
 * @param {Editing} editing
 * @param {string} type
 * @param {string} noun
 */
function addForm(editing, type, noun) {
  const { elements, read } = elementFields(type);
  const end = type === 'list' ? select(['tail', 'head']) : undefined;
  const add = async () => {
    await act(editing, 'add-element', { type, end: end?.value, ...read() });
    element.querySelector('form')?.reset();
    editing.onChanged();
  };
  const fields = [...elements, end && labelled('Push to', end)];
  const element = el(
    'div',
    {},
    el('h3', {}, `Add ${noun}`),
    form(editing.failed, 'Add', add, fields),
  );
  return element;
}
