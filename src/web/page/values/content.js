/** Shows one value in full, in parts if it is long: a string, an element or a JSON value. */
import { ask, bytesElement, el } from '../dom.js';
import * as format from '../format.js';
import { facts, integer, note } from '../parts.js';
import { editor } from './editor.js';
import { button, checkbox, errorLine, focusFirstField } from './forms.js';
import { pages } from './pages.js';

/**
 * @typedef {object} Content a reply of /api/content
 * @property {import('./forms.js').Shown} part
 * @property {number} from
 * @property {number} to
 * @property {number} size
 * @property {number} storedSize
 * @property {string} next
 * @property {boolean} canDownload
 * @property {boolean} isCompressed
 * @property {boolean} [isDecompressed]
 * @property {string} [note]
 * @property {string} [version] only if the stored bytes are shown whole
 * @property {number} [cardinality] only for a HyperLogLog
 */

/** How long the browser has to start a download. */
const DOWNLOAD_URL_MS = 60_000;

/**
 * @param {import('./forms.js').Editing} editing
 * @param {import('./editor.js').Ref} ref
 * @param {boolean} isEditable
 */
export async function contentView(editing, ref, isEditable) {
  const { db, failed, key } = editing;
  const query = { db, key, ref: JSON.stringify(ref) };
  const { attempt, element: error } = errorLine(failed);
  let isRaw = false;
  const edit = async () => {
    view.element.replaceChildren(await editor(editing, ref, view.reload));
    focusFirstField(view.element);
  };
  const view = pages(failed, 'Content', async (cursor) => {
    /** @type {Content} */
    const value = await ask('content', { ...query, cursor, ...(isRaw && { raw: 1 }) });
    const { cardinality, part, version } = value;
    const canEdit = isEditable && editing.mayWrite && version !== undefined;
    const tools = el(
      'div',
      { class: 'bar' },
      canEdit && cardinality === undefined && button('Edit', () => attempt(edit)),
      value.canDownload && button('Download', () => attempt(() => download(query, value))),
      value.isCompressed &&
        checkbox('Decompress', !isRaw, (checked) => {
          isRaw = !checked;
          view.showFirst();
        }),
    );
    const text =
      part === ''
        ? el('p', { class: 'empty' }, 'The value is empty.')
        : el('pre', { tabIndex: 0, class: 'content' }, bytesElement(format.json(part) ?? part));
    const shown =
      cardinality === undefined
        ? [text]
        : [
            facts(['HyperLogLog count (estimate)', integer(cardinality)]),
            el('details', {}, el('summary', {}, 'Stored bytes'), text),
          ];
    return { content: [...notesOn(value), ...shown, tools, error], next: value.next };
  });
  await view.showFirst();
  return view.element;
}

/** @param {Content} value */
function notesOn({ canDownload, from, isDecompressed, size, storedSize, to, ...value }) {
  const texts = [
    isDecompressed &&
      `Decompressed from gzip: ${format.bytes(storedSize)} stored, ${format.bytes(size)} decompressed.`,
    value.note,
    to - from < size && `Bytes ${integer(from + 1)} to ${integer(to)} of ${integer(size)}.`,
    !canDownload && 'A value over 16 MiB cannot be downloaded here.',
  ].filter(Boolean);
  return texts.length === 0 ? [] : [note(texts.join(' '))];
}

/**
 * Saves the stored bytes as a file.
 * @param {Record<string, string>} query
 * @param {Content} value
 */
async function download(query, { isCompressed }) {
  const href = URL.createObjectURL(await ask('download', query));
  el('a', { href, download: isCompressed ? 'value.gz' : 'value' }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_URL_MS);
}
