/**
 * The view of a JSON document. It shows one value at a time: its text if that is small, and a table
 * of its members or elements, each of which leads one level down.
 */
import { ask, bar, el, input, nameElement, table } from '../dom.js';
import * as format from '../format.js';
import { integer, note, submitButton } from '../parts.js';
import { contentView } from './content.js';
import { act, button, form, labelled, textArea } from './forms.js';
import { pages } from './pages.js';
import { linkButton, previewCell, rowActions } from './rows.js';

/**
 * @typedef {import('./forms.js').Editing} Editing
 * @typedef {string | number} Step a member name or an array index
 * @typedef {{ kind: string, size: number, length?: number, ref: import('./editor.js').Ref }} JsonValue
 * @typedef {JsonValue & { step: Step, value: import('./rows.js').Preview, version: string | number }} Child
 * @typedef {JsonValue & { rows?: Child[], next?: string, canForce?: boolean }} Page a reply of /api/json
 */

/** A larger value is serialized only on request. */
const TEXT_MAX_BYTES = 128 * 1024;
/** A container's text is indented, so its preview is kept to this many characters on one line. */
const SUMMARY_CHARACTERS = 80;

/** @param {Editing} panel */
export async function jsonView(panel) {
  const trail = el('div', { class: 'json-path', role: 'group', 'aria-label': 'JSON path' });
  /** @type {Step[]} */
  let path = [];
  let force = {};
  const onChanged = () => {
    panel.onChanged();
    view.reload();
  };
  const editing = { ...panel, onChanged };
  /** @param {Step[]} target */
  const show = (target) => {
    [path, force] = [target, {}];
    const steps = ['$', ...path.map((step) => (typeof step === 'number' ? `[${step}]` : step))];
    const links = steps.map((step, i) => stepButton(step, () => go(path.slice(0, i))));
    trail.replaceChildren(el('span', { class: 'note' }, 'Path'), ...links);
    return view.showFirst();
  };
  /** @param {Step[]} target */
  const go = (target) => {
    view.element.focus({ preventScroll: true });
    show(target);
  };
  const listAnyway = () => {
    force = { force: 1 };
    view.reload();
  };
  const view = pages(panel.failed, 'JSON value', async (cursor) => {
    const { db, key } = panel;
    const at = path;
    /** @type {Page} */
    const page = await ask('json', { db, key, path: JSON.stringify(at), cursor, ...force });
    const { kind, length, next = '', rows } = page;
    const text = cursor === '' && (await textOf(editing, page));
    if (length === undefined) return { content: [text], next };
    const open = (/** @type {Step} */ step) => go([...at, step]);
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

/**
 * @param {Editing} editing
 * @param {JsonValue} value
 */
async function textOf(editing, { ref, size }) {
  if (size <= TEXT_MAX_BYTES) return contentView(editing, ref, true);
  const load = async () => offer.replaceWith(await contentView(editing, ref, true));
  const offer = note(`This value takes ${format.bytes(size)}. `, linkButton('Show as text', load));
  return offer;
}

/**
 * @param {Editing} editing
 * @param {string} kind
 * @param {Child[]} rows
 * @param {(step: Step) => void} open
 */
function childTable(editing, kind, rows, open) {
  const noun = kind === 'array' ? 'element' : 'member';
  const cells = rows.map((row) => [
    stepButton(String(row.step), () => open(row.step)),
    row.length === undefined ? previewCell(editing, row.ref, row.value) : summaryOf(row),
    ...(editing.mayWrite ? [rowActions(editing, row, noun)] : []),
  ]);
  /** @type {[string, '' | 'number'][]} */
  const columns = [
    [kind === 'array' ? 'Index' : 'Name', ''],
    ['Value', ''],
  ];
  if (editing.mayWrite) columns.push(['Actions', 'number']);
  const element = table(columns, cells, `This ${kind} is empty.`);
  element.classList.add('elements');
  return element;
}

/** @param {Child} container */
function summaryOf({ kind, length = 0, size, value: { start } }) {
  if (typeof start !== 'string')
    return el('span', { class: 'note' }, `${kind} of ${integer(length)}, ${format.bytes(size)}`);
  const isLong = start.length > SUMMARY_CHARACTERS;
  return el('code', {}, isLong ? `${start.slice(0, SUMMARY_CHARACTERS)}…` : start);
}

/**
 * @param {string} text
 * @param {() => void} onclick
 */
function stepButton(text, onclick) {
  return el('button', { type: 'button', class: 'inline', onclick }, nameElement(text));
}

/**
 * @param {string} kind
 * @param {(step: Step) => void} open
 */
function goToForm(kind, open) {
  const isArray = kind === 'array';
  const step = input(isArray ? { type: 'number', min: 0, required: true } : {});
  return bar(
    () => open(isArray ? step.valueAsNumber : step.value),
    labelled(isArray ? 'Go to index' : 'Go to member', step),
    submitButton('Go'),
  );
}

/**
 * @param {Editing} editing
 * @param {JsonValue} container
 */
function addForm(editing, { kind, ref }) {
  const name = kind === 'object' ? input({ required: true }) : undefined;
  const value = textArea();
  const add = async () => {
    await act(editing, 'add-json', { ref, field: name?.value, value: value.value });
    editing.onChanged();
  };
  const fields = [name && labelled('New member', name), labelled('New JSON value', value)];
  return form(editing.failed, name ? 'Add' : 'Append', add, fields);
}
