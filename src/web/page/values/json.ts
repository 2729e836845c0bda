/**
 * The view of a JSON document. It shows one value at a time: its text if that is small, and a table
 * of its members or elements, each of which leads one level down.
 */
import type { Flag } from '../../contract/common.js';
import type { JsonChild, JsonPath, JsonValue } from '../../contract/values.js';
import { act, ask, bar, el, input, nameElement, table } from '../dom.js';
import * as format from '../format.js';
import { integer, note, submitButton } from '../parts.js';
import { contentView } from './content.js';
import { button, type Editing, form, labelled, textArea } from './forms.js';
import { pages } from './pages.js';
import { linkButton, previewCell, rowActions } from './rows.js';

/** A member name or an array index. */
type Step = JsonPath[number];

/** A larger value is serialized only on request. */
const TEXT_MAX_BYTES = 128 * 1024;
/** A container's text is indented, so its preview is kept to this many characters on one line. */
const SUMMARY_CHARACTERS = 80;

export async function jsonView(panel: Editing) {
  const trail = el('div', { class: 'json-path', role: 'group', 'aria-label': 'JSON path' });
  let path: Step[] = [];
  let force: Flag | undefined;
  const onChanged = () => {
    panel.onChanged();
    view.reload();
  };
  const editing = { ...panel, onChanged };
  const show = (target: Step[]) => {
    [path, force] = [target, undefined];
    const steps = ['$', ...path.map((step) => (typeof step === 'number' ? `[${step}]` : step))];
    const links = steps.map((step, i) => stepButton(step, () => go(path.slice(0, i))));
    trail.replaceChildren(el('span', { class: 'note' }, 'Path'), ...links);
    return view.showFirst();
  };
  const go = (target: Step[]) => {
    view.element.focus({ preventScroll: true });
    show(target);
  };
  const listAnyway = () => {
    force = 1;
    view.reload();
  };
  const view = pages(panel.failed, 'JSON value', async (cursor) => {
    const { db, key } = panel;
    const at = path;
    const page = await ask('json', { db, key, path: JSON.stringify(at), cursor, force });
    const { kind, length, next = '', rows } = page;
    const text = cursor === '' && (await textOf(editing, page));
    if (length === undefined) return { content: [text], next };
    const open = (step: Step) => go([...at, step]);
    const content = [
      text,
      el('h3', {}, `${kind === 'array' ? 'Elements' : 'Members'} (${integer(length)})`),
      (rows === undefined || rows.length < length) && goToForm(kind, open),
      rows ? childTable(editing, kind, rows, open) : note('Listing this many members is slow.'),
      page.canForce === true && el('p', {}, button('List anyway', listAnyway)),
      panel.mayWrite && addForm(editing, page),
    ];
    return { content, next };
  });
  await show([]);
  return [trail, view.element];
}

async function textOf(editing: Editing, { ref, size }: JsonValue) {
  const place = { 'data-place': `text ${JSON.stringify(ref.path)}` };
  if (size <= TEXT_MAX_BYTES) return el('div', place, await contentView(editing, ref, true));
  const load = async () =>
    offer.replaceWith(
      el('div', { ...place, 'data-hold': '' }, await contentView(editing, ref, true)),
    );
  const offer = note(`This value takes ${format.bytes(size)}. `, linkButton('Show as text', load));
  return offer;
}

function childTable(editing: Editing, kind: string, rows: JsonChild[], open: (step: Step) => void) {
  const noun = kind === 'array' ? 'element' : 'member';
  const cells = rows.map((row) => [
    stepButton(String(row.step), () => open(row.step)),
    row.length === undefined ? previewCell(editing, row.ref, row.value) : summaryOf(row),
    ...(editing.mayWrite ? [rowActions(editing, row, noun)] : []),
  ]);
  const columns: [string, '' | 'number'][] = [
    [kind === 'array' ? 'Index' : 'Name', ''],
    ['Value', ''],
  ];
  if (editing.mayWrite) columns.push(['Actions', 'number']);
  const element = table(columns, cells, `This ${kind} is empty.`);
  element.classList.add('elements');
  return element;
}

function summaryOf({ kind, length = 0, size, value: { start } }: JsonChild) {
  if (typeof start !== 'string')
    return el('span', { class: 'note' }, `${kind} of ${integer(length)}, ${format.bytes(size)}`);
  const isLong = start.length > SUMMARY_CHARACTERS;
  return el('code', {}, isLong ? `${start.slice(0, SUMMARY_CHARACTERS)}…` : start);
}

function stepButton(text: string, onclick: () => void) {
  return el('button', { type: 'button', class: 'inline', onclick }, nameElement(text));
}

function goToForm(kind: string, open: (step: Step) => void) {
  const isArray = kind === 'array';
  const step = input(isArray ? { type: 'number', min: 0, required: true } : {});
  return bar(
    () => open(isArray ? step.valueAsNumber : step.value),
    labelled(isArray ? 'Go to index' : 'Go to member', step),
    submitButton('Go'),
  );
}

function addForm(editing: Editing, { kind, ref }: JsonValue) {
  const { db, key } = editing;
  const name = kind === 'object' ? input({ required: true }) : undefined;
  const value = textArea();
  const add = async () => {
    await act('add-json', { db, key, ref, field: name?.value, value: value.value });
    editing.onChanged();
  };
  const fields = [name && labelled('New member', name), labelled('New JSON value', value)];
  const element = form(editing.failed, name ? 'Add' : 'Append', add, fields);
  element.dataset['place'] = `add ${JSON.stringify(ref.path)}`;
  return element;
}
