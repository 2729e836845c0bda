/** The view of a hash, list, set, sorted set or stream: a paged table, and a form to add an element. */
import type { Flag } from '../../contract/common.js';
import type { ElementPage, ElementRow, StreamRow } from '../../contract/values.js';
import { act, el, table } from '../dom.js';
import * as format from '../format.js';
import { integer, note, select } from '../parts.js';
import { utcText, withDates } from './dates.js';
import { elementFields } from './element-fields.js';
import { finder } from './find.js';
import { button, checkbox, type Editing, form, labelled } from './forms.js';
import { pages } from './pages.js';
import { previewCell, rowActions } from './rows.js';

type Column = [title: string, kind: '' | 'number', cells: (string | Node)[]];

export const ELEMENT_NOUNS: Record<string, string> = {
  hash: 'field',
  list: 'element',
  set: 'member',
  zset: 'member',
  stream: 'entry',
};

const ORDERS: Record<string, Record<string, string>> = {
  zset: { desc: 'Highest score first', asc: 'Lowest score first' },
  stream: { desc: 'Newest first', asc: 'Oldest first' },
};

export async function collectionView(panel: Editing, type: string) {
  const { db, failed, key, mayWrite } = panel;
  const noun = String(ELEMENT_NOUNS[type]);
  const onChanged = () => {
    panel.onChanged();
    view.reload();
  };
  const editing = { ...panel, onChanged };
  const order = ORDERS[type] && select(Object.entries(ORDERS[type]));
  order?.addEventListener('change', () => view.showFirst());
  const { element: tools, read } = finder(() => view.showFirst());
  if (order) tools.append(labelled('Order', order));
  const geo = geoSwitch(() => view.reload());
  let force: Flag | undefined;
  const loadAnyway = () => {
    force = 1;
    view.reload();
  };
  const view = pages(failed, 'Elements', async (cursor) => {
    const page = await read({
      db,
      key,
      type,
      cursor,
      order: order?.value ?? '',
      force,
    });
    if (page.rows === undefined) {
      const text = `The average ${noun} takes ${format.bytes(page.averageBytes)}. Reading one can delay other clients.`;
      return { content: [note(text), button('Load anyway', loadAnyway)], next: '' };
    }
    const { next, rows } = page;
    if (type === 'zset') geo.offer(tools, page);
    const columns = columnsOf(editing, type, rows, geo.isOn());
    if (mayWrite)
      columns.push(['Actions', 'number', rows.map((row) => rowActions(editing, row, noun))]);
    const body = table(
      columns.map(([title, kind]) => [title, kind]),
      rows.map((_, i) => columns.map(([, , cells]) => cells[i])),
      'This page is empty.',
    );
    body.classList.add('elements');
    return { content: [page.note !== undefined && note(page.note), body], next };
  });
  await view.showFirst();
  return [tools, view.element, mayWrite && addForm(editing, type, noun)];
}

/** The checkbox for a sorted set's coordinates. The first page decides its initial state. */
function geoSwitch(onChange: () => void) {
  let isOn: boolean | undefined;
  const offer = (tools: HTMLElement, { geo, rows }: ElementPage): void => {
    if (isOn !== undefined) return;
    isOn = geo === 'yes';
    if (!rowsOf('zset', rows).some((row) => row.position)) return;
    const hint = 'These scores may be GEO positions or Unix times in microseconds.';
    const box = checkbox('GEO coordinates', isOn, (checked) => {
      isOn = checked;
      onChange();
    });
    tools.append(box, ...(geo === 'ambiguous' ? [note(hint)] : []));
  };
  return { offer, isOn: () => isOn === true };
}

/** The rows of a page, all of which have the key's type. */
function rowsOf<Type extends ElementRow['ref']['type']>(type: Type, rows: ElementRow[]) {
  return rows.filter(
    (row): row is Extract<ElementRow, { ref: { type: Type } }> => row.ref.type === type,
  );
}

function columnsOf(editing: Editing, type: string, all: ElementRow[], isGeo: boolean): Column[] {
  const value = (title: string, rows: Exclude<ElementRow, StreamRow>[]): Column => [
    title,
    '',
    rows.map((row) => previewCell(editing, row.ref, row.value)),
  ];
  switch (type) {
    case 'hash': {
      const rows = rowsOf(type, all);
      return [
        [
          'Field',
          '',
          rows.map((row) => previewCell(editing, { ...row.ref, part: 'name' }, row.name)),
        ],
        value('Value', rows),
        ...ttlColumns(rows),
      ];
    }
    case 'list': {
      const rows = rowsOf(type, all);
      return [['Index', '', rows.map((row) => String(row.index))], value('Value', rows)];
    }
    case 'zset': {
      const rows = rowsOf(type, all);
      const scores = rows.map((row) => el('span', {}, ...withDates(row.score)));
      const score: Column = ['Score', 'number', scores];
      const degrees = (title: string, axis: 0 | 1): Column => [
        title,
        'number',
        rows.map((row) => row.position?.[axis].toFixed(6) ?? '–'),
      ];
      return isGeo
        ? [value('Member', rows), degrees('Longitude', 0), degrees('Latitude', 1)]
        : [['Rank', '', rows.map((row) => String(row.index + 1))], value('Member', rows), score];
    }
    case 'stream': {
      const rows = rowsOf(type, all);
      return [
        ['ID', '', rows.map(idCell)],
        ['Fields', '', rows.map((row) => entryCell(editing, row))],
      ];
    }
    default:
      return [value('Member', rowsOf('set', all)), ...ttlColumns(rowsOf('set', all))];
  }
}

/** No column, unless a row has a TTL. */
function ttlColumns(rows: { ttlMs: number | undefined }[]): Column[] {
  const ttls = rows.map((row) => row.ttlMs ?? -1);
  return ttls.some((ms) => ms >= 0) ? [['TTL', 'number', ttls.map((ms) => format.ttl(ms))]] : [];
}

/** An entry's ID, and the time in it unless the ID is too low to be one. */
function idCell({ id }: StreamRow) {
  const date = new Date(Number.parseInt(id, 10));
  const isTime = date.getUTCFullYear() >= 2000 && date.getUTCFullYear() <= 9999;
  const time = isTime && utcText(date);
  return el('div', { class: 'entry-id' }, el('code', {}, id), time && el('small', {}, time));
}

function entryCell(editing: Editing, { fieldCount, fields, ref }: StreamRow) {
  const items = fields.map((preview, position) =>
    el(position % 2 === 0 ? 'dt' : 'dd', {}, previewCell(editing, { ...ref, position }, preview)),
  );
  const hidden = fieldCount - fields.length / 2;
  const more = hidden > 0 && note(`${integer(hidden)} more fields are not shown.`);
  return el('div', {}, el('dl', { class: 'entry' }, ...items), more);
}

function addForm(editing: Editing, type: string, noun: string) {
  const { db, key } = editing;
  const { elements, read } = elementFields(type);
  const end = type === 'list' ? select(['tail', 'head']) : undefined;
  const add = async () => {
    await act('add-element', { db, key, type, end: end?.value, ...read() });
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
