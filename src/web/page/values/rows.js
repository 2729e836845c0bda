/** The cells and buttons of a table of elements. Open and Edit expand a row below the element's. */
import { bytesElement, el } from '../dom.js';
import * as format from '../format.js';
import { region } from '../parts.js';
import { contentView } from './content.js';
import { editor } from './editor.js';
import { act, button, errorLine, focusFirstField, ttlForm } from './forms.js';

/**
 * @typedef {import('./forms.js').Editing} Editing
 * @typedef {import('./editor.js').Ref} Ref
 * @typedef {{ size: number, start?: import('./forms.js').Shown, isCut: boolean }} Preview
 */

const GZIP_HEX = '1f8b08';

/**
 * The start of a value, with a button that opens it if there is more to see.
 * @param {Editing} editing
 * @param {Ref} ref
 * @param {Preview} preview
 */
export function previewCell(editing, ref, { isCut, size, start }) {
  const isGzip = typeof start === 'object' && start.hex.startsWith(GZIP_HEX);
  const json = format.json(start);
  const text = json === undefined ? bytesElement(start ?? '') : el('pre', {}, json);
  if (start === '') text.append(el('span', { class: 'note' }, '(empty)'));
  if (!isCut && !isGzip) return text;
  text.classList.add('cut');
  const open = linkButton(`Open ${isGzip ? 'gzip ' : ''}(${format.bytes(size)})`, () =>
    expand(editing, open, async (close) => [
      await contentView(editing, ref, false),
      button('Close', close),
    ]),
  );
  return el('div', {}, start !== undefined && text, open);
}

/**
 * The Edit and Delete buttons of a row.
 * @param {Editing} editing
 * @param {{ ref: Ref, version?: string | number }} row
 * @param {string} noun what the row is, such as "field"
 */
export function rowActions(editing, { ref, version }, noun) {
  /** @param {string | null} ttlSeconds */
  const expire = async (ttlSeconds) => {
    await act(editing, 'expire-field', { ref, ttlSeconds });
    editing.onChanged();
  };
  const edit = linkButton('Edit', () =>
    expand(editing, edit, async (close) => [await editor(editing, ref, close)]),
  );
  const ttl = linkButton('TTL', () =>
    expand(editing, ttl, async (close) => {
      const form = ttlForm(editing.failed, 'Field TTL (seconds)', expire);
      form.lastChild?.before(button('Cancel', close));
      return [form];
    }),
  );
  const { attempt, element: error } = errorLine(editing.failed);
  const remove = linkButton('Delete', async () => {
    if (!confirm(`Delete this ${noun}?`)) return;
    await attempt(async () => {
      await act(editing, 'delete-value', { ref, version });
      editing.onChanged();
    });
    if (error.textContent)
      expand(editing, remove, async (close) => [error, button('Close', close)]);
  });
  remove.classList.add('error');
  const buttons = [ref.type !== 'stream' && edit, ref.type === 'hash' && ttl, remove];
  return el('div', { class: 'row-actions' }, ...buttons);
}

/**
 * @param {string} text
 * @param {() => unknown} onclick
 */
export function linkButton(text, onclick) {
  return button(text, onclick, { class: 'inline' });
}

/**
 * Shows content below the row of `opener`, in place of what was there.
 * @param {Editing} editing
 * @param {HTMLElement} opener
 * @param {(close: () => void) => Promise<Node[]>} load
 */
async function expand({ failed }, opener, load) {
  const row = opener.closest('tr');
  if (row === null) return;
  if (row.nextElementSibling?.classList.contains('expanded')) row.nextElementSibling.remove();
  const { element, show } = region(failed);
  const below = el('tr', { class: 'expanded' }, el('td', { colSpan: row.cells.length }, element));
  row.after(below);
  await show(() =>
    load(() => {
      below.remove();
      opener.focus();
    }),
  );
  below.scrollIntoView({ block: 'nearest' });
  focusFirstField(below);
}
